#include "host/runtime/plan/departure.hpp"

#include <algorithm>

#include "host/runtime/base/command.hpp"
#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/secrets/command_patterns.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/gate/shown_call.hpp"
#include "host/runtime/journal/subject_host.hpp"
#include "host/runtime/plan/signed_form.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost::gate::departure {

namespace {

const ValueList& elements_of(const Value* value) {
  static const ValueList none;
  const auto* list = value == nullptr ? nullptr : value->get_if<ValueList>();
  return list == nullptr ? none : *list;
}

const ValueList& argv_in(const ValueList& arguments) {
  return elements_of(arguments.empty() ? nullptr : &arguments.front());
}

bool is_of_ready_step(const ValueList& arguments) {
  return !argv_in(arguments).empty() && argv_in(arguments).front() == Value("ops.ensure");
}

bool is_command(const std::string& function, const ValueList& arguments) {
  return (function.ends_with(".run") || function.ends_with(":run")) && !argv_in(arguments).empty() &&
         !is_of_ready_step(arguments);
}

std::string on_host(const journal::Intent& intent) {
  const auto host = journal::host_in(intent.subject);
  const auto& name = host.name.empty() ? host.address : host.name;
  return name.empty() ? std::string() : " on " + name;
}

std::string command_line_of(const ValueList& argv) {
  constexpr std::size_t kLongest = 100;
  const auto safe = without_passwords_in_commands(argv);
  std::string line;
  for (const auto& word : elements_of(&safe)) {
    const auto* text = word.get_if<std::string>();
    line += (line.empty() ? "" : " ") + (text == nullptr ? describe(word) : shell_word(*text));
  }
  return "`" + shorten(printable(line), kLongest) + "`";
}

/// The position of the first element that differs, or that only one list has.
std::size_t first_difference(const ValueList& planned, const ValueList& sent) {
  return static_cast<std::size_t>(std::ranges::mismatch(planned, sent, fits).in1 - planned.begin());
}

/// The names of the options that differ, or that only one call has.
std::string other_options(const ValueList& planned, const ValueList& sent) {
  const auto options_of = [](const ValueList& arguments) {
    const auto* options = arguments.empty() ? nullptr : arguments.back().get_if<ValueMap>();
    return options == nullptr ? ValueMap() : *options;
  };
  const auto before = options_of(planned);
  const auto now = options_of(sent);
  std::string names;
  const auto add = [&names](const std::string& name) { names += (names.empty() ? "`" : ", `") + name + "`"; };
  for (const auto& option : now) {
    const auto known = std::ranges::find(before, option.first, &ValueMap::value_type::first);
    if (known == before.end() || !fits(ValueMap{*known}, ValueMap{option})) add(option.first);
  }
  for (const auto& option : before) {
    if (!std::ranges::contains(now, option.first, &ValueMap::value_type::first)) add(option.first);
  }
  return names;
}

/// stdlib/internal/ensure/paths/path.lua sends "from=" with the state that it has found, and "to=" with the wanted one.
std::string of_ready_step(const Value& planned, const journal::Intent& intent, const ValueList& arguments,
                          const std::string& which) {
  const auto& before = argv_in(elements_of(planned.field("arguments")));
  const auto& now = argv_in(arguments);
  const auto at = first_difference(before, now);
  const auto* word = at < now.size() ? now[at].get_if<std::string>() : nullptr;
  const auto begins = [word](std::string_view start) { return word != nullptr && word->starts_with(start); };
  const bool is_file = now.size() > 1 && now[1] == Value("file");
  const auto target = is_file ? file_on_host(intent.path, intent) : intent.path + on_host(intent);
  if (!intent.path.empty() && begins("from=")) return target + " has changed since the plan, so " + which + " differs";
  if (is_file && begins("to=")) return "the new content of " + target + " differs from " + which;
  const auto text = "the change differs from " + which + ": planned " + describe(text_field(planned, "says"), 200) +
                    ", now " + change_text(intent, arguments);
  return word == nullptr || intent.sensitive ? text : text + " with " + describe(now[at]);
}

}  // namespace

std::string change_text(const journal::Intent& intent, const ValueList& arguments) {
  if (is_of_ready_step(arguments))
    return describe(intent.description.empty() ? intent.step : redact(intent.description), 200);
  if (intent.sensitive || !is_command(intent.function, arguments)) return shown_call(intent, arguments);
  return "the command " + command_line_of(argv_in(arguments)) + on_host(intent);
}

std::string file_on_host(const std::string& file, const journal::Intent& intent) {
  return "the file " + file + on_host(intent);
}

std::string difference(const Value& planned, const journal::Intent& intent, const ValueList& arguments,
                       const std::string& which) {
  const auto& before = elements_of(planned.field("arguments"));
  const auto function = text_field(planned, "function");
  const auto subject = text_field(planned, "subject");
  const bool is_same_function = function == intent.function;
  if (is_same_function && fits(before, arguments)) {
    const auto& now = intent.compared.subject.empty() ? intent.subject : intent.compared.subject;
    return "the target differs from " + which + ": planned " + subject + ", now " + redact(now);
  }
  if (is_of_ready_step(arguments)) return of_ready_step(planned, intent, arguments, which);
  const auto at = is_same_function ? first_difference(before, arguments) : 0;
  if (is_same_function && at + 1 == new_content_position(function))
    return "the new content of " + file_on_host(intent.path, intent) + " differs from " + which;
  if (is_same_function && at == 1 && (function == "Client:set" || function == "Client:create"))
    return "the new data of the node " + intent.path + " differs from " + which;
  const auto options = at > 0 && at + 1 >= std::max(before.size(), arguments.size()) && !intent.sensitive
                           ? other_options(before, arguments)
                           : std::string();
  if (!options.empty()) return change_text(intent, arguments) + " differs from " + which + " in the option " + options;
  const auto shown = shown_arguments(before);
  if (is_same_function && !intent.sensitive && is_command(function, shown) && is_command(function, arguments)) {
    const auto old_line = command_line_of(argv_in(shown));
    const auto new_line = command_line_of(argv_in(arguments));
    const auto word = first_difference(argv_in(before), argv_in(arguments)) + 1;
    return "the command" + on_host(intent) + " differs from " + which + ": " +
           (old_line == new_line ? "word " + std::to_string(word) + " of " + new_line + " has changed"
                                 : "planned " + old_line + ", now " + new_line);
  }
  const auto old_text =
      is_of_ready_step(shown) ? describe(text_field(planned, "says"), 200) : call_text(function, shown, subject);
  return "the change differs from " + which + ": planned " + old_text + ", now " + change_text(intent, arguments);
}

}  // namespace opshost::gate::departure
