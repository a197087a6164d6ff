#include "host/runtime/gate/words.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "host/runtime/base/command.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/secrets/command_patterns.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/size.hpp"
#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/base/time.hpp"
#include "host/runtime/journal/subject_host.hpp"

namespace opshost::gate {

namespace {

constexpr std::string_view kSelf = "self";
constexpr std::string_view kKind = "kind";

[[noreturn]] void refuse(const FunctionInfo& function, const std::string& problem) {
  throw Error("internal.declaration",
              "the words of " + function.qualified() + ", \"" + function.says + "\", " + problem);
}

// The parts of a declaration's words

struct Part {
  enum class Kind : std::uint8_t {
    text,
    value,     ///< {name}
    flag,      ///< the condition of an optional part: [name?...]
    optional,  ///< [...]
  } kind;
  std::string text{};         ///< or the name
  std::vector<Part> parts{};  ///< of an optional part
};

/// Takes "recursive?" from the beginning of an optional part.
std::optional<std::string> take_flag(std::string_view& rest) {
  const auto end = rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_");
  if (end == 0 || end == std::string_view::npos || rest[end] != '?') return std::nullopt;
  std::string name(rest.substr(0, end));
  rest.remove_prefix(end + 1);
  return name;
}

std::vector<Part> parse(const FunctionInfo& function, std::string_view& rest, bool is_optional) {
  std::vector<Part> parts;
  if (is_optional) {
    if (auto flag = take_flag(rest)) parts.push_back({.kind = Part::Kind::flag, .text = std::move(*flag)});
  }
  while (!rest.empty()) {
    const auto length = std::min(rest.find_first_of("{[]"), rest.size());
    if (length > 0) {
      parts.push_back({.kind = Part::Kind::text, .text = std::string(rest.substr(0, length))});
      rest.remove_prefix(length);
      continue;
    }
    const char mark = rest.front();
    rest.remove_prefix(1);
    if (mark == '[') {
      parts.push_back({.kind = Part::Kind::optional, .parts = parse(function, rest, true)});
    } else if (mark == ']') {
      if (is_optional) return parts;
      refuse(function, "have a ] without its [");
    } else {
      const auto end = rest.find('}');
      if (end == std::string_view::npos) refuse(function, "have a { without its }");
      parts.push_back({.kind = Part::Kind::value, .text = std::string(rest.substr(0, end))});
      rest.remove_prefix(end + 1);
    }
  }
  if (is_optional) refuse(function, "have a [ without its ]");
  return parts;
}

std::vector<Part> parts_of(const FunctionInfo& function) {
  std::string_view rest = function.says;
  return parse(function, rest, false);
}

// Arguments by their names

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): types live as long as the process
const Type& without_optional(const Type& type) { return type.kind == Kind::optional ? *type.element : type; }

struct Argument {
  std::size_t position = 0;      ///< from 0
  const Field* field = nullptr;  ///< in an option record; nullptr: the argument itself
  const Type* type = nullptr;    ///< without `optional`
  bool may_be_absent = false;
};

std::optional<Argument> find_argument(const FunctionInfo& function, std::string_view name) {
  for (std::size_t i = 0; i < function.params.size(); ++i) {
    const auto& param = function.params[i];
    if (param.name == name) {
      return Argument{
          .position = i, .type = &without_optional(*param.type), .may_be_absent = param.type->kind == Kind::optional};
    }
  }
  for (std::size_t i = 0; i < function.params.size(); ++i) {
    const auto& record = without_optional(*function.params[i].type);
    if (record.kind != Kind::record) continue;
    for (const auto& field : record.fields) {
      if (field.name != name) continue;
      return Argument{.position = i,
                      .field = &field,
                      .type = &without_optional(*field.type),
                      .may_be_absent = !field.required || function.params[i].type->kind == Kind::optional};
    }
  }
  return std::nullopt;
}

std::vector<std::string> known_names(const FunctionInfo& function) {
  std::vector<std::string> names;
  if (!function.owner.empty()) names = {std::string(kSelf), std::string(kKind)};
  for (const auto& param : function.params) {
    const auto& type = without_optional(*param.type);
    if (type.kind != Kind::record) names.push_back(param.name);
    for (const auto& field : type.fields) names.push_back(field.name);
  }
  return names;
}

/// False for values that nobody may or can read.
bool can_be_said(const Type& type) {
  switch (type.kind) {
    case Kind::secret:
    case Kind::callback:
    case Kind::function:
    case Kind::stream:
    case Kind::nothing:
      return false;
    case Kind::optional:
    case Kind::list:
    case Kind::map:
      return can_be_said(*type.element);
    case Kind::record:
      return std::all_of(type.fields.begin(), type.fields.end(),
                         [](const Field& field) { return can_be_said(*field.type); });
    case Kind::one_of:  // A "string|secret" is usually a string; a secret in its place shows as its placeholder.
      return can_be_said(*type.alternatives.front());
    default:
      return true;
  }
}

void check_value(const FunctionInfo& function, const Part& part, bool is_optional) {
  const bool is_handles = part.text == kSelf || part.text == kKind;
  if (is_handles && !function.owner.empty()) return;
  const auto argument = find_argument(function, part.text);
  if (!argument) {
    refuse(function,
           "name {" + part.text + "}, which is none of its arguments" + did_you_mean(part.text, known_names(function)));
  }
  if (part.kind == Part::Kind::flag) {
    if (argument->type->kind != Kind::boolean) refuse(function, "use " + part.text + " as a flag, which is none");
    return;
  }
  if (argument->type->kind == Kind::record && argument->field == nullptr) {
    refuse(function, "name the record {" + part.text + "}; name one of its fields");
  }
  if (!can_be_said(*argument->type)) {
    refuse(function, "name {" + part.text + "}, a " + argument->type->name + ", which nobody can read");
  }
  if (argument->may_be_absent && !is_optional) {
    refuse(function,
           "name {" + part.text + "}, which may be absent; put it into an optional part: [ ({" + part.text + "})]");
  }
}

void check_parts(const FunctionInfo& function, const std::vector<Part>& parts, bool is_optional) {
  for (const auto& part : parts) {
    if (part.kind == Part::Kind::optional) check_parts(function, part.parts, true);
    if (part.kind == Part::Kind::value || part.kind == Part::Kind::flag) check_value(function, part, is_optional);
  }
}

// Values as people read them

/// "1m30s" as "1 min 30 s".
std::string duration_words(Duration duration) {
  std::string words;
  char before = 0;
  for (const char c : format_duration(duration)) {
    const auto is_letter = [](char letter) { return letter >= 'a' && letter <= 'z'; };
    if (before != 0 && is_letter(before) != is_letter(c)) words += ' ';
    words += c;
    before = c;
  }
  for (std::size_t at = words.find(" m "); at != std::string::npos; at = words.find(" m ", at)) {
    words.replace(at, 3, " min ");
  }
  if (words.ends_with(" m")) words += "in";
  return words;
}

std::string safe_line(const std::string& text) { return printable(redact(text)); }

std::string_view without_last_breaks(std::string_view text) { return text.substr(0, text.find_last_not_of('\n') + 1); }

/// A text of several lines becomes "<3 lines>", and its lines are added to `below`. It is redacted before it is split,
/// because a secret may have several lines.
std::string text_words(const std::string& text, std::string& below) {
  const std::string safe = redact(text);
  const auto whole = without_last_breaks(safe);
  if (!whole.contains('\n')) return printable(whole);
  if (!below.empty()) below += "\nand";
  below += "\n| ";
  for (auto rest = whole; !rest.empty();) {
    const bool stays = rest.front() == '\n' || rest.front() == '\t';
    if (stays) below += rest.front() == '\n' ? "\n| " : "\t";
    rest.remove_prefix(stays ? 1 : append_printable(below, rest));
  }
  return "<" + std::to_string(std::ranges::count(whole, '\n') + 1) + " lines>";
}

std::string opaque_words(const std::string& shown, std::string& below) {
  constexpr std::string_view kShellLine = "<ops.shell ";
  const bool is_line = shown.starts_with(kShellLine) && shown.ends_with('>');
  return text_words(is_line ? shown.substr(kShellLine.size(), shown.size() - kShellLine.size() - 1) : shown, below);
}

bool is_command(const Type& type) { return type.name == "string[]|ShellLine"; }

std::string command_words(const ValueList& words, std::string& below) {
  const auto text_of = [](const Value& word) {
    const auto* text = word.get_if<std::string>();
    return text == nullptr ? describe(word) : *text;
  };
  std::string line;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto word = text_of(words[i]);
    if (i > 0) line += ' ';
    if (without_last_breaks(word).contains('\n')) {
      // The option before it may say that it is a password.
      line += text_words(text_of(without_passwords_in_commands(words).get_if<ValueList>()->at(i)), below);
    } else {
      line += i == 0 ? Command{.argv = {word}, .shell_line = {}}.text() : shell_word(word);
    }
  }
  return safe_line(line);
}

std::string value_words(const Value& value, const Type& type, std::string& below) {
  if (const auto* opaque = value.get_if<Opaque>()) return opaque_words(opaque->shown, below);
  if (type.kind == Kind::duration) {
    const auto* text = value.get_if<std::string>();
    const auto* whole = value.get_if<std::int64_t>();
    const auto* number = value.get_if<double>();
    const auto duration = text != nullptr     ? parse_duration(*text)
                          : whole != nullptr  ? seconds_to_duration(static_cast<double>(*whole))
                          : number != nullptr ? seconds_to_duration(*number)
                                              : std::nullopt;
    if (duration) return duration_words(*duration);
  }
  if (const auto* bytes = value.get_if<std::int64_t>(); type.kind == Kind::size && bytes != nullptr && *bytes >= 0)
    return format_size(Size{static_cast<std::uint64_t>(*bytes)});
  if (const auto* text = value.get_if<std::string>()) return text->empty() ? "\"\"" : text_words(*text, below);
  if (const auto* list = value.get_if<ValueList>()) {
    if (is_command(type)) return command_words(*list, below);
    std::string text;
    for (const auto& element : *list)
      text += (text.empty() ? "" : ", ") + value_words(element, type.element == nullptr ? type : *type.element, below);
    return safe_line(text);
  }
  if (const auto* map = value.get_if<ValueMap>(); map != nullptr && type.kind == Kind::map) {
    std::string text;
    for (const auto& [name, element] : *map) {
      // The masks of the output know NAME=value, but not "NAME value".
      const auto words = is_secret_name(name) ? "***" : value_words(element, *type.element, below);
      text += (text.empty() ? "" : ", ") + printable(name) + " " + words;
    }
    return safe_line(text);
  }
  return safe_line(describe(without_passwords_in_commands(value), std::string::npos));
}

// One call

struct Saying {
  const FunctionInfo& function;
  const ValueList& arguments;
  const std::string& subject;
  std::string& below;  ///< see text_words
};

std::string_view last_part(std::string_view subject) {
  const auto at = subject.rfind(kWithin);
  return at == std::string_view::npos ? subject : subject.substr(at + kWithin.size());
}

std::string handle_words(std::string_view subject, bool is_kind) {
  const auto name = last_part(subject);
  const auto blank = name.starts_with('<') ? std::string_view::npos : name.find(' ');
  if (blank == std::string_view::npos) return is_kind ? "" : safe_line(std::string(name));
  return safe_line(std::string(is_kind ? name.substr(0, blank) : name.substr(blank + 1)));
}

const Value* find_value(const Saying& saying, const Argument& argument) {
  if (argument.position >= saying.arguments.size()) return nullptr;
  const auto& value = saying.arguments[argument.position];
  const auto* found = argument.field == nullptr ? &value : value.field(argument.field->name);
  return found == nullptr || found->is_null() ? nullptr : found;
}

/// nullopt: the argument is not given.
std::optional<std::string> say_value(const Saying& saying, const std::string& name) {
  const bool is_method = !saying.function.owner.empty();
  if (is_method && (name == kSelf || name == kKind)) return handle_words(saying.subject, name == kKind);
  const auto argument = find_argument(saying.function, name);
  const auto* value = argument ? find_value(saying, *argument) : nullptr;
  return value == nullptr ? std::nullopt : std::optional(value_words(*value, *argument->type, saying.below));
}

bool is_set(const Saying& saying, const std::string& name) {
  const auto argument = find_argument(saying.function, name);
  const auto* value = argument ? find_value(saying, *argument) : nullptr;
  const auto* flag = value == nullptr ? nullptr : value->get_if<bool>();
  return flag != nullptr && *flag;
}

/// nullopt: a value in it is not given.
std::optional<std::string> say(const Saying& saying, const std::vector<Part>& parts) {
  std::string text;
  for (const auto& part : parts) {
    switch (part.kind) {
      case Part::Kind::text:
        text += part.text;
        break;
      case Part::Kind::value: {
        const auto value = say_value(saying, part.text);
        if (!value) return std::nullopt;
        text += *value;
        break;
      }
      case Part::Kind::flag:
        if (!is_set(saying, part.text)) return std::nullopt;
        break;
      case Part::Kind::optional: {
        const auto before = saying.below.size();
        const auto words = say(saying, part.parts);
        if (!words) saying.below.resize(before);
        text += words.value_or("");
        break;
      }
    }
  }
  return text;
}

/// True if the words name the argument, also in a part that a call without it leaves out.
bool is_named(const std::vector<Part>& parts, const std::string& name) {
  return std::any_of(parts.begin(), parts.end(), [&name](const Part& part) {
    if (part.kind == Part::Kind::optional) return is_named(part.parts, name);
    return part.kind != Part::Kind::text && part.text == name;
  });
}

/// True for an option that says how opshost makes the call, or that no plan can show.
bool is_of_call(const std::string& name, const Type& type) {
  constexpr std::array<std::string_view, 5> kOfCall{"accept", "grace", "max_output", "repeatable", "timeout"};
  return std::ranges::contains(kOfCall, name) || type.kind == Kind::secret || type.kind == Kind::callback ||
         type.kind == Kind::function;
}

bool have_all(const Saying& saying, const std::vector<Part>& parts) {
  const auto is_missing = [&parts](const Value* value, const std::string& name, const Type& type) {
    return value != nullptr && !value->is_null() && !is_named(parts, name) && !is_of_call(name, type);
  };
  const auto& params = saying.function.params;
  for (std::size_t i = 0; i < saying.arguments.size() && i < params.size(); ++i) {
    if (params[i].type == nullptr) continue;
    const auto& value = saying.arguments[i];
    const auto& type = without_optional(*params[i].type);
    if (type.kind != Kind::record) {
      if (is_missing(&value, params[i].name, type)) return false;
      continue;
    }
    for (const auto& field : type.fields) {
      if (is_missing(value.field(field.name), field.name, without_optional(*field.type))) return false;
    }
  }
  return saying.arguments.size() <= params.size();
}

/// "Put a text somewhere: details" as "put a text somewhere".
std::string clause_of(const FunctionInfo& function) {
  std::string clause = function.doc.substr(0, function.doc.find_first_of(":;."));
  if (clause.empty()) {
    clause = function.name;
    std::replace(clause.begin(), clause.end(), '_', ' ');
  }
  const bool is_word = clause.size() < 2 || lower_case(clause[1]) == clause[1];  // not "SQL ..."
  if (is_word) clause.front() = lower_case(clause.front());
  return clause;
}

std::string derived_words(const Saying& saying) {
  const auto& function = saying.function;
  saying.below.clear();
  std::string details = function.owner.empty() ? "" : safe_line(std::string(last_part(saying.subject)));
  for (std::size_t i = 0; i < saying.arguments.size(); ++i) {
    if (saying.arguments[i].is_null()) continue;
    const bool is_known = i < function.params.size() && function.params[i].type != nullptr;
    const auto& type = is_known ? without_optional(*function.params[i].type) : type_of<Any>();
    details += (details.empty() ? "" : ", ") + value_words(saying.arguments[i], type, saying.below);
  }
  return clause_of(function) + (details.empty() ? "" : ": " + details) + saying.below;
}

}  // namespace

void check_words(const FunctionInfo& function) {
  if (function.effect == Effect::observe) refuse(function, "are never read, because it changes nothing");
  check_parts(function, parts_of(function), false);
}

Words words_of(const FunctionInfo& function, const ValueList& arguments, const std::string& subject) {
  std::string below;
  const Saying saying{.function = function, .arguments = arguments, .subject = subject, .below = below};
  const auto parts = parts_of(function);
  const auto words = parts.empty() ? std::nullopt : say(saying, parts);
  if (!words) return {.text = derived_words(saying)};
  return {.text = *words + below, .has_all = have_all(saying, parts)};
}

std::string place_name(const std::string& subject) {
  constexpr std::string_view kHost = "host ";
  const auto end = std::min(subject.find(kWithin), subject.size());
  const auto outer = subject.substr(0, end);
  if (outer.starts_with(kHost)) {
    const auto host = journal::host_in(subject);
    return host.name.empty() ? outer.substr(kHost.size()) : host.name + " (" + host.address + ")";
  }
  if (outer.starts_with("cluster ") && end != subject.size()) {
    const auto inner = subject.substr(end + kWithin.size());
    const auto inner_end = inner.find(kWithin);
    return inner_end == std::string::npos ? outer : inner.substr(0, inner_end);
  }
  const bool is_named = outer.starts_with("job ") || outer.starts_with("web server") || outer.starts_with('<');
  return is_named ? "" : outer;
}

}  // namespace opshost::gate
