#include "bindings/data/assignments/editor.hpp"

#include <algorithm>
#include <iterator>

#include "bindings/data/assignments/script.hpp"
#include "bindings/data/assignments/words.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::data::assignments {

namespace {

bool is_top_level(const Assignment& one) { return one.place.text == nullptr; }

std::string_view word_of(std::string_view text, const Assignment& one) {
  return text.substr(one.value_begin, one.value_end - one.value_begin);
}

ShellValue value_of(std::string_view text, const Assignment& one) {
  const auto word = word_of(text, one);
  auto literal = literal_value(word, one.is_exported);
  return literal ? ShellValue(*std::move(literal)) : ShellValue(ShellExpression{std::string(word)});
}

/// What an edit must keep: "NAME=word", with the place if it is not at the top level.
std::string kept_text(std::string_view text, const Assignment& one) {
  std::string kept = std::string(one.name) + "=" + std::string(word_of(text, one));
  if (one.is_exported) kept.insert(0, "export ");
  return is_top_level(one) ? kept : kept + " " + one.place.text;
}

/// Lines of texts only look like assignments, so a new value may have some.
bool is_kept(const Assignment& one) { return is_top_level(one) || one.place.effect != Effect::never; }

/// Throws unless the expression is one word: more would be a command.
void check_expression(const std::string& expression) {
  const std::string line = "X=" + expression + "\n";
  bool is_word = false;
  try {
    const Source source{.text = line, .file = {}};
    const Script script = read_script(source);
    is_word = !script.assignments.empty() && is_top_level(script.assignments.front()) &&
              script.assignments.front().value_end + 1 == line.size();
  } catch (const Error&) {
    // A quote without its end.
  }
  if (is_word) return;
  throw Error("data.unwritable", "the expression " + describe(Value(expression), 40) +
                                     " is not a single shell word; put it in double quotes");
}

std::string written(const ShellValue& value, std::string_view old_word) {
  if (const auto* computed = std::get_if<ShellExpression>(&value)) {
    check_expression(computed->expression);
    return computed->expression;
  }
  const auto& text = std::get<std::string>(value);
  if (!text.contains('\0')) return quoted(text, old_word);
  throw Error("data.unwritable",
              "the text " + describe(Value(text), 40) + " has a NUL byte, which a shell variable cannot hold");
}

/// True if the variable gets no characters; an expression may turn out to be empty, too.
bool may_be_empty(const ShellValue& value) {
  const auto* text = std::get_if<std::string>(&value);
  return text == nullptr || text->empty();
}

/// The first $NAME or ${NAME...} in the text that is not in a line with a comment alone.
std::size_t first_use(std::string_view text, const std::string& name) {
  for (std::size_t begin = 0; begin < text.size(); begin = next_line(text, begin)) {
    const auto line = text.substr(begin, next_line(text, begin) - begin);
    if (trimmed(line).starts_with('#')) continue;
    for (std::size_t at = line.find('$'); at != std::string_view::npos; at = line.find('$', at + 1)) {
      auto used = line.substr(at + 1);
      if (used.starts_with('{')) used.remove_prefix(std::min(used.find_first_not_of("{#!"), used.size()));
      if (used.substr(0, name_length(used)) == name) return begin + at;
    }
  }
  return std::string_view::npos;
}

/// True if the text exports every variable that it sets. Without any, those in its comments decide: hadoop-env.sh.
bool exports_all(const Script& script) {
  const auto& all = std::ranges::any_of(script.assignments, is_top_level) ? script.assignments : script.commented;
  return !all.empty() &&
         std::ranges::all_of(all, [](const Assignment& one) { return one.is_exported || !is_top_level(one); });
}

/// Where an assignment begins, with its `export`. Throws Error data.edit if its line has more than a comment beside it.
std::size_t begin_of_own_line(const Source& source, const Assignment& one, const char* advice) {
  const auto text = source.text;
  const std::size_t begin = text.find_first_not_of(" \t", line_start(text, one.begin));
  const auto before = trimmed(text.substr(begin, one.begin - begin));
  const auto behind = trimmed(text.substr(one.value_end, next_line(text, one.value_end) - one.value_end));
  if ((before.empty() || before == "export") && (behind.empty() || behind.starts_with('#'))) return begin;
  throw source.refusal(one.begin, std::string(one.name) + " shares its line with other commands; " + advice);
}

void check_name(const std::string& name) {
  if (!name.empty() && name_length(name) == name.size()) return;
  throw Error("usage.argument",
              "argument 1 \"name\": " + describe(Value(name)) +
                  ": a variable name consists of letters, digits and _, and must not begin with a digit");
}

}  // namespace

struct Editor::Reading {
  Reading(std::string given, const std::string& file)
      : text(std::move(given)), source{.text = text, .file = file}, script(read_script(source)) {}
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;
  ~Reading() = default;

  [[nodiscard]] std::vector<std::string> kept() const {
    std::vector<std::string> kept;
    for (const Assignment& one : script.assignments) {
      if (is_kept(one)) kept.push_back(kept_text(text, one));
    }
    for (const Assignment& one : script.commented) kept.push_back("# " + kept_text(text, one));
    return kept;
  }
  /// The position in kept() of what stands at this offset.
  [[nodiscard]] std::ptrdiff_t position(std::size_t offset) const {
    return std::count_if(script.assignments.begin(), script.assignments.end(),
                         [&](const Assignment& one) { return is_kept(one) && one.begin < offset; });
  }

  /// Behind the last assignment in front of the first command. What comes later may be too late: the script may have
  /// started its program.
  [[nodiscard]] std::size_t place_of_new() const {
    if (script.first_command == std::string_view::npos) return text.size();
    const std::size_t line_of_command = line_start(text, script.first_command);
    const auto& all = script.assignments;
    const auto last = std::find_if(all.rbegin(), all.rend(), [&](const Assignment& one) {
      return is_top_level(one) && one.value_end < line_of_command;
    });
    return last == all.rend() ? line_of_command : next_line(text, last->value_end);
  }
  /// Where the first command or assignment begins that uses this variable; npos: none.
  [[nodiscard]] std::size_t line_that_uses(const std::string& name) const {
    const std::size_t use = first_use(text, name);
    const auto behind = std::upper_bound(script.lines.begin(), script.lines.end(), use);
    return use == std::string::npos || behind == script.lines.begin() ? std::string::npos : *std::prev(behind);
  }

  const std::string text;
  const Source source;
  const Script script;
};

Editor::Editor(std::string text, std::string file) : file_(std::move(file)) {
  refuse_wide_text(text, file_);
  if (text.starts_with(kUtf8Mark)) {
    throw document_error("data.syntax", file_, {},
                         "the text begins with a byte order mark, which the shell reads as part of the first word; "
                         "save it without one");
  }
  if (text.contains('\r') && !text.contains('\n')) {
    throw document_error("data.syntax", file_, {},
                         "the lines end with carriage returns alone, as on old Macs, so the shell reads only one line; "
                         "save the text with Unix line endings (LF)");
  }
  reading_ = std::make_unique<const Reading>(std::move(text), file_);
}

Editor::~Editor() = default;

std::string Editor::text() const { return reading_->text; }

const Assignment* Editor::find(const std::string& name, std::optional<bool> is_empty) const {
  const auto& all = reading_->script.assignments;
  const auto last = std::find_if(all.rbegin(), all.rend(),
                                 [&](const Assignment& one) { return one.name == name && is_top_level(one); });
  const Assignment* found = last == all.rend() ? nullptr : &*last;
  const bool has_empty_value =
      found != nullptr &&
      is_empty.value_or(word_of(reading_->text, *found).find_first_not_of("'\"") == std::string::npos);
  const auto may_change = [&](const Assignment& one) {
    if (one.name != name || is_top_level(one)) return false;
    const Effect effect = one.place.effect;
    return found == nullptr || effect == Effect::always || (effect == Effect::if_empty && has_empty_value) ||
           (effect == Effect::if_later && one.begin > found->begin);
  };
  const auto other = std::find_if(all.begin(), all.end(), may_change);
  if (other == all.end()) return found;
  const Place& place = other->place;
  if (place.is_before_words) {
    throw reading_->source.error("data.not_top_level", other->begin,
                                 name + " " + place.text + ": a shell runs " +
                                     describe(Value(std::string(place.name))) +
                                     " as a command, and systemd reads it as a part of the value; put the value in "
                                     "quotes, or start a script with a #! line");
  }
  const std::string command = place.name.empty() ? "" : " " + describe(Value(std::string(place.name)));
  throw reading_->source.error("data.not_top_level", other->begin,
                               name + " " + place.text + command + ", and only " + name +
                                   "=value at the top level can be read and changed; change it by hand");
}

const Assignment* Editor::find_only(const std::string& name, std::optional<bool> is_empty) const {
  const Assignment* last = find(name, is_empty);
  if (last == nullptr) return nullptr;
  const auto& all = reading_->script.assignments;
  const auto first = std::find_if(all.begin(), all.end(),
                                  [&](const Assignment& one) { return one.name == name && is_top_level(one); });
  if (&*first == last) return last;
  const auto between = std::string_view(reading_->text).substr(first->value_end, last->value_end - first->value_end);
  const bool is_used = first_use(between, name) != std::string_view::npos;
  throw reading_->source.error(
      "data.duplicate_key", last->begin,
      name + " is already set above" + reading_->source.in_line(first->begin) +
          (is_used ? ", and $" + name + " uses that value, so both lines count; change the right one by hand"
                   : "; delete one of the two lines"));
}

std::optional<ShellValue> Editor::get(const std::string& name) const {
  check_name(name);
  const Assignment* found = find(name, std::nullopt);
  return found == nullptr ? std::nullopt : std::optional(value_of(reading_->text, *found));
}

void Editor::set(const std::string& name, const ShellValue& value, const AssignmentOptions& options) {
  check_name(name);
  const Assignment* known = find_only(name, may_be_empty(value));
  const auto& [text, source, script] = *reading_;
  if (known == nullptr) return add(name, written(value, ""), options.exported.value_or(exports_all(script)));
  const bool is_exported = options.exported.value_or(known->is_exported);
  const bool keeps_export = is_exported == known->is_exported;
  const auto old_word = word_of(text, *known);
  const auto* wanted = std::get_if<std::string>(&value);
  if (keeps_export && wanted != nullptr && literal_value(old_word, is_exported) == *wanted) return;
  const std::string word = written(value, old_word);
  const std::string line = (is_exported ? "export " : "") + name + "=" + word;
  auto expected = reading_->kept();
  expected[static_cast<std::size_t>(reading_->position(known->begin))] = line;
  const std::size_t begin =
      keeps_export ? known->value_begin : begin_of_own_line(source, *known, "change its export by hand");
  replace_if_right(with_cut(text, begin, known->value_end, keeps_export ? word : line), expected, known->begin);
}

void Editor::add(const std::string& name, const std::string& word, bool is_exported) {
  const std::string& text = reading_->text;
  const std::string line = (is_exported ? "export " : "") + name + "=" + word;
  const std::size_t place = std::min(reading_->place_of_new(), reading_->line_that_uses(name));
  auto expected = reading_->kept();
  expected.insert(expected.begin() + reading_->position(place), line);
  const bool is_last = place == text.size();
  replace_if_right(is_last ? with_line(text, line, "\n") : with_cut(text, place, place, line + "\n"), expected, place);
}

void Editor::erase(const std::string& name) {
  check_name(name);
  const Assignment* known = find_only(name, std::nullopt);
  if (known == nullptr) return;
  const auto& [text, source, script] = *reading_;
  const std::size_t begin = line_start(text, begin_of_own_line(source, *known, "delete it by hand"));
  const std::size_t end = next_line(text, known->value_end);
  auto expected = reading_->kept();
  expected.erase(expected.begin() + reading_->position(known->begin));
  replace_if_right(with_cut(text, begin, end, ""), expected, known->begin);
}

std::vector<ShellAssignment> Editor::list(const AssignmentListOptions& options) const {
  const auto& [text, source, script] = *reading_;
  std::vector<ShellAssignment> found;
  LineNumbers lines(text);
  for (const Assignment& one : options.commented ? script.commented : script.assignments) {
    // A shell does make the assignment of NAME=a;b.
    const bool is_before_semicolon = one.place.is_before_words && text[one.value_end] == ';';
    if (!is_top_level(one) && !is_before_semicolon) continue;
    found.push_back({.name = std::string(one.name),
                     .value = value_of(text, one),
                     .exported = one.is_exported,
                     .line = lines.of(one.begin)});
  }
  return found;
}

void Editor::replace_if_right(std::string text, const std::vector<std::string>& expected, std::size_t offset) {
  // With a carriage return in a value and no line break, the text would be taken for one of an old Mac.
  if (text.contains('\r') && !text.contains('\n')) text += '\n';
  std::unique_ptr<const Reading> changed;
  try {
    changed = std::make_unique<const Reading>(std::move(text), file_);
  } catch (const Error& error) {
    if (error.code() == "data.limit") throw;
  }
  if (!changed || changed->kept() != expected) {
    throw reading_->source.refusal(offset,
                                   "the change would alter other commands of the script too; change it by hand");
  }
  reading_ = std::move(changed);
}

}  // namespace opshost::data::assignments
