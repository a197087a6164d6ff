#include <algorithm>
#include <array>
#include <utility>

#include "bindings/data/assignments/script_reader.hpp"
#include "bindings/data/limits.hpp"

namespace opshost::data::assignments {

namespace {

/// Commands whose arguments are names of variables that they set or delete.
constexpr std::array<std::string_view, 11> kSetters{"declare", "typeset", "local",     "readonly", "unset", "read",
                                                    "getopts", "mapfile", "readarray", "let",      "eval"};
/// POSIX keeps assignments in front of these commands; bash does not.
constexpr std::array<std::string_view, 12> kSpecial{":",   ".",     "eval",  "exec", "export", "readonly",
                                                    "set", "shift", "times", "trap", "unset",  "return"};

/// The names in front of "=" in a quoted word, which may be a text for `eval`.
std::vector<std::string_view> assigned_names(std::string_view text) {
  std::vector<std::string_view> names;
  for (std::size_t i = 0; i < text.size();) {
    const std::size_t length = name_length(text.substr(i));
    const auto behind = text.substr(i + length);
    const bool is_begin = i == 0 || std::string_view(" \t\n\"';&|({`").contains(text[i - 1]);
    if (length > 0 && is_begin && (behind.starts_with('=') || behind.starts_with("+="))) {
      names.push_back(text.substr(i, length));
    }
    i += std::max<std::size_t>(length, 1);
  }
  return names;
}

/// The variable that a line assigns, whatever is around the line; empty: none.
std::string_view assigned_name(std::string_view line) {
  constexpr std::string_view kExport = "export";
  const auto skip_blanks = [&] { line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size())); };
  skip_blanks();
  if (line.starts_with("export ") || line.starts_with("export\t")) line.remove_prefix(kExport.size());
  skip_blanks();
  const std::size_t length = name_length(line);
  return length < line.size() && line[length] == '=' ? line.substr(0, length) : std::string_view();
}

}  // namespace

void ScriptReader::run() {
  while (!is_done_) {
    words_.skip_blanks();
    if (words_.is_at_end()) break;
    const char c = words_.peek();
    if (c == '#') {
      check_interrupt();
      take_comment();
    } else if (c == '\n') {
      take_line_break();
    } else {
      count_part();
      note_begin();
      take_part(c);
    }
  }
  if (is_done_) return;
  if (part_ == Part::commands) fail(begin_ - 1, "this \"(\" is not closed; add the closing parenthesis");
  end_command(Connection::none);
  if (open_.empty()) return;
  const Compound& last = open_.back();
  fail(last.begin, "\"" + std::string(last.word) + "\" has no \"" + std::string(last.end) + "\"; add it");
}

void ScriptReader::count_part() {
  check_interrupt();
  if (++parts_ <= kMostParts) return;
  throw source_.error("data.limit", at(), "there are more than " + std::to_string(kMostParts) + " words");
}

void ScriptReader::take_part(char c) {
  if (is_pattern_next()) {
    take_pattern();
  } else if (std::string_view(";&|()").contains(c)) {
    take_operator(c);
  } else if ((c == '<' || c == '>') && words_.peek(1) != '(') {
    take_redirection();
  } else {
    take_word();
  }
}

// Comments, lines and operators.

void ScriptReader::take_comment() {
  const std::size_t begin = at();
  words_.skip_line();
  if (part_ != Part::script || !open_.empty()) return;
  auto comment = text_from(begin);
  comment.remove_prefix(std::min(comment.find_first_not_of('#'), comment.size()));
  if (assigned_name(comment).empty()) return;
  // Only a comment that is nothing but assignments would be one without its "#". It is a text of its own, so that
  // errors do not count the lines in front of it.
  const Source line{.text = comment, .file = {}};
  const std::size_t offset = at() - comment.size();
  try {
    ScriptReader reader(line, 0, 0, Part::comment);
    reader.run();
    const auto& found = reader.script().assignments;
    const auto is_plain = [](const Assignment& one) { return one.place.text == nullptr; };
    if (reader.script().first_command != std::string_view::npos || !std::all_of(found.begin(), found.end(), is_plain)) {
      return;
    }
    for (Assignment one : found) {
      one.begin += offset;
      one.value_begin += offset;
      one.value_end += offset;
      script_.commented.push_back(one);
    }
  } catch (const Error&) {
    // A sentence with "=" in it.
  }
}

void ScriptReader::take_line_break() {
  // A line that ends in an operator goes on.
  if (command_.is_begun || connection_ == Connection::none) end_command(Connection::none);
  words_.move_to(at() + 1);
  for (const HereDocument& document : std::exchange(documents_, {})) skip_document(document);
}

void ScriptReader::skip_document(const HereDocument& document) {
  const std::size_t begin = at();
  bool is_end = false;
  while (!words_.is_at_end() && !is_end) {
    const std::size_t line_begin = at();
    words_.skip_line();
    auto line = text_from(line_begin);
    if (document.has_tabs) line.remove_prefix(std::min(line.find_first_not_of('\t'), line.size()));
    is_end = line == document.end;
    words_.move_to(at() + 1);
  }
  note_lines(begin, at(), "is a line of a here-document");
}

void ScriptReader::take_operator(char c) {
  if (c == '(') return take_bracket();
  const std::size_t begin = at();
  words_.move_to(begin + 1);
  if (c == ')') return close_bracket(begin);
  if (c == '&' && words_.peek() == '>') return take_redirection();
  const bool is_double = words_.peek() == c;
  if (is_double || (c == '|' && words_.peek() == '&')) words_.move_to(begin + 2);
  if (c == ';') {
    const bool ends_clause = is_double || words_.peek() == '&';
    if (words_.peek() == '&') words_.move_to(at() + 1);
    end_command(Connection::none);
    if (ends_clause) expect_pattern(begin);
  } else if (is_double) {
    end_command(Connection::condition);
  } else {
    end_command(c == '|' ? Connection::pipe : Connection::background);
  }
}

void ScriptReader::take_redirection() {
  const auto rest = text_.substr(at());
  const bool is_document = rest.starts_with("<<") && !rest.starts_with("<<<");
  const bool has_tabs = rest.starts_with("<<-");
  command_.is_begun = true;
  words_.move_to(at() + std::min(rest.find_first_not_of("<>&|"), rest.size()));
  if (has_tabs) words_.move_to(at() + 1);
  words_.skip_blanks();
  const std::size_t begin = at();
  words_.skip_word();
  if (!is_document) return;
  const auto end = text_from(begin);
  documents_.push_back({.end = literal_value(end, false).value_or(std::string(end)), .has_tabs = has_tabs});
}

// Commands.

void ScriptReader::note_begin() {
  const bool is_inside = part_ != Part::script || !open_.empty() || !function_.empty();
  if (is_inside || command_.is_begun || connection_ != Connection::none) return;
  const std::size_t last = text_.substr(0, at()).find_last_not_of(" \t");
  if (last == std::string_view::npos || text_[last] == '\n') script_.lines.push_back(last + 1);
}

void ScriptReader::begin_command(std::string_view name, std::size_t begin) {
  if (!command_.is_begun) command_.begin = begin;
  command_.is_begun = true;
  command_.name = name;
  if (name != "export") script_.first_command = std::min(script_.first_command, command_.begin);
}

void ScriptReader::end_command(Connection next) {
  const bool is_top = open_.empty();
  const bool is_apart = connection_ == Connection::pipe || next == Connection::pipe;
  // In a list with "&" all commands run in the background.
  const bool is_in_background = is_top && next == Connection::background;
  Place place;
  if (!is_top) {
    place = open_.back().place;
  } else if (is_apart) {
    place = {.text = "is set in a pipeline", .effect = Effect::never};
  } else if (is_in_background) {
    place = {.text = "is set in the background", .effect = Effect::never};
  } else if (connection_ == Connection::condition) {
    place = {.text = "is set after && or ||"};
  }
  for (std::size_t i = is_in_background ? first_of_list_ : command_.first; i < script_.assignments.size(); ++i) {
    Place& known = script_.assignments[i].place;
    if (known.text == nullptr) known = place;
  }
  const bool is_alone = is_top && part_ == Part::script && connection_ == Connection::none && next == Connection::none;
  const bool ends_script =
      command_.name == "exit" || command_.name == "return" || (command_.name == "exec" && command_.has_arguments);
  if (is_alone && ends_script) is_done_ = true;
  const bool goes_on = next == Connection::condition || next == Connection::pipe;
  connection_ = goes_on ? next : Connection::none;
  command_ = {.first = script_.assignments.size()};
  if (is_top && !goes_on) first_of_list_ = command_.first;
}

void ScriptReader::take_word() {
  const std::size_t begin = at();
  if ((!command_.is_begun || command_.is_compound) && take_keyword(words_.peek_word())) return;
  const bool is_setter = std::ranges::contains(kSetters, command_.name);
  const bool may_assign = command_.name.empty() || command_.name == "export" || is_setter;
  if (may_assign && take_assignment()) return;
  words_.skip_word();
  note_inside(begin);
  const auto word = text_from(begin);
  const bool is_number = word.find_first_not_of("0123456789") == std::string_view::npos;
  const bool is_descriptor = is_number || (word.starts_with('{') && word.ends_with('}'));
  if (is_descriptor && (words_.peek() == '<' || words_.peek() == '>')) return;
  if (!command_.name.empty()) {
    note_argument(word);
    command_.has_arguments = true;
    return;
  }
  if (take_function(begin)) return;
  leave_to_command(word);
  begin_command(word, begin);
}

void ScriptReader::note_argument(std::string_view word) {
  const std::string_view command = command_.name;
  const bool is_name = name_length(word) == word.size();
  const bool is_setter = command == "export" || std::ranges::contains(kSetters, command);
  if (command == "let") {
    for (const std::string_view name : names_set_by_arithmetic(word)) note(name, place_by(command));
  } else if (is_setter && (!is_name || command == "eval")) {
    // export "NAME=value", eval 'NAME=value; ...'
    for (const std::string_view name : assigned_names(word)) note(name, place_by(command));
  } else if (command == "printf") {
    const bool is_option = !command_.has_arguments && word.starts_with("-v");
    const bool is_target = std::exchange(command_.expects_name, word == "-v" && is_option);
    if (is_target && is_name) note(word, place_by(command));
    if (is_option && word != "-v") note(word.substr(2), place_by(command));
  } else if ((command == "command" || command == "builtin") &&
             (word == "export" || std::ranges::contains(kSetters, word))) {
    command_.name = word;
    command_.is_wrapped = true;
  } else if (is_name && is_setter && command != "export") {
    note(word, place_by(command));
  }
}

bool ScriptReader::take_assignment() {
  const std::size_t begin = at();
  const std::size_t length = name_length(text_.substr(begin));
  const bool is_added = words_.peek(length) == '+' && words_.peek(length + 1) == '=';
  const bool is_element = words_.peek(length) == '[';
  if (length == 0 || (words_.peek(length) != '=' && !is_added && !is_element)) return false;
  const bool is_by_command = command_.is_wrapped || std::ranges::contains(kSetters, command_.name);
  Place place = is_by_command ? place_by(command_.name) : Place();
  words_.move_to(begin + length + (is_added ? 2 : is_element ? 0 : 1));
  const std::size_t value = at();
  const bool is_array = words_.peek() == '(';
  is_array ? words_.skip_group() : words_.skip_word();
  // The position stays at the end of the word: reading it again would double the time with each level of $( ).
  if (is_element && !text_from(value).contains("]=")) return false;
  if (command_.name.empty() && open_.empty()) place = place_before_semicolon();
  if (is_element || is_array) place = {.text = "is an array"};
  if (is_added) place = {.text = "is appended to with +="};
  if (!command_.is_begun) command_.begin = begin;
  command_.is_begun = true;
  script_.assignments.push_back({.name = text_.substr(begin, length),
                                 .begin = begin,
                                 .value_begin = value,
                                 .value_end = at(),
                                 .is_exported = command_.name == "export",
                                 .place = place});
  note_inside(begin);
  return true;
}

/// URL=jdbc:sqlserver://db;databaseName=shop, but not PATH=/bin;export PATH.
Place ScriptReader::place_before_semicolon() const {
  const bool is_quoted = text_[at() - 1] == '"' || text_[at() - 1] == '\'';
  if (words_.peek() != ';' || is_quoted || text_.starts_with("#!")) return {};
  const auto word = WordScanner(source_, at() + 1, 0).peek_word();
  if (word.empty() || word == "export" || word.starts_with('#')) return {};
  return {.text = "has an unquoted semicolon", .name = word, .is_before_words = true};
}

/// Assignments in front of a command are only for that command. What was noted inside of words stays. But in a file
/// that systemd reads, which has no "#!" line, the command is the rest of a value with blanks: OPTS=-a -b.
void ScriptReader::leave_to_command(std::string_view command) {
  auto& all = script_.assignments;
  const auto first = all.begin() + static_cast<std::ptrdiff_t>(command_.first);
  if (!std::ranges::contains(kSpecial, command)) {
    const auto is_assignment = [](const Assignment& one) { return one.value_begin > one.begin + one.name.size(); };
    const bool may_be_value =
        open_.empty() && connection_ == Connection::none && (!text_.starts_with("#!") || command.starts_with('-'));
    const bool keeps_first = may_be_value && first != all.end() && is_assignment(*first);
    if (keeps_first) first->place = {.text = "has unquoted spaces", .name = command, .is_before_words = true};
    all.erase(std::remove_if(keeps_first ? first + 1 : first, all.end(), is_assignment), all.end());
    return;
  }
  for (auto one = first; one != all.end(); ++one) {
    if (one->place.text == nullptr) one->place = {.text = "is set in front of the command", .name = command};
  }
}

// What cannot be edited.

Place ScriptReader::place_by(std::string_view command) const {
  const bool is_in_function = !open_.empty() && open_.back().place.effect == Effect::always;
  const bool is_local = command == "local" || (is_in_function && (command == "declare" || command == "typeset"));
  if (!is_local && !open_.empty()) return open_.back().place;
  return {.text = "is set by the command", .name = command, .effect = is_local ? Effect::never : Effect::if_later};
}

void ScriptReader::note(std::string_view name, const Place& place) {
  count_part();
  const auto begin = static_cast<std::size_t>(name.data() - text_.data());
  const std::size_t end = begin + name.size();
  script_.assignments.push_back({.name = name, .begin = begin, .value_begin = end, .value_end = end, .place = place});
}

void ScriptReader::note_lines(std::size_t begin, std::size_t end, const char* where) {
  while (begin < end) {
    const std::size_t line_end = std::min(text_.find('\n', begin), end);
    const auto name = assigned_name(text_.substr(begin, line_end - begin));
    if (!name.empty()) note(name, {.text = where, .effect = Effect::never});
    begin = line_end + 1;
  }
}

void ScriptReader::note_inside(std::size_t begin) {
  const auto& defaults = words_.defaults();
  for (; known_defaults_ < defaults.size(); ++known_defaults_) {
    const Default& one = defaults[known_defaults_];
    if (one.is_arithmetic) {
      note(one.name, open_.empty() ? Place{.text = "is set in arithmetic"} : open_.back().place);
      continue;
    }
    note(one.name,
         {.text = "is set by an expansion with =", .effect = one.is_for_empty ? Effect::if_empty : Effect::never});
  }
  const auto word = text_from(begin);
  const std::size_t line_end = word.find('\n');
  if (line_end != std::string_view::npos) note_lines(begin + line_end + 1, at(), "is a line of a multi-line string");
}

std::size_t skip_commands(const Source& source, std::size_t at, std::size_t depth) {
  ScriptReader reader(source, at, depth, ScriptReader::Part::commands);
  reader.run();
  return reader.at();
}

Script read_script(const Source& source) {
  check_lines(source.text, source.file);
  ScriptReader reader(source, 0, 0, ScriptReader::Part::script);
  reader.run();
  return std::move(reader).take_script();
}

}  // namespace opshost::data::assignments
