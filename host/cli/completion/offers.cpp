#include "host/cli/completion/offers.hpp"

#include <algorithm>

#include "host/cli/completion/sources.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/option_choices.hpp"
#include "host/cli/short_options.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::cli {

namespace {

bool is_safe(char letter) {
  constexpr std::string_view kMarks = "._-:@,/+=%";
  return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') || (letter >= '0' && letter <= '9') ||
         kMarks.contains(letter);
}

/// Offers values of a kind, as `arguments` and options of commands name them.
void offer_kind(const std::string& kind, const Position& position, const Modules& modules, Offers& offers) {
  if (kind == "RUN") return offer_runs(offers);
  if (kind == "HOST" || kind == "HOSTS") return offer_hosts(position.inventory, modules, offers);
  if (kind == "STATE") return offer_states(offers);
  if (kind == "FILE") return offers.add_files(":files");
  if (kind == "FOLDER") return offers.add_files(":folders");
  if (kind != "SCRIPT" && kind != "PROCEDURE") return;
  offer_scripts(kind == "PROCEDURE", modules, offers);
  offers.add_files(":scripts");
}

void offer_value(const Option& option, const Position& position, const Modules& modules, Offers& offers) {
  for (const auto& choice : choices_of(option.name)) offers.add(choice, "");
  offer_kind(option.value_name, position, modules, offers);
}

void offer_options(const std::vector<Option>& options, Offers& offers) {
  for (const auto& option : options) {
    if (!option.doc.empty()) offers.add(option.name, option.doc);
  }
}

void offer_parameter(const Value& parameter, const Position& position, const Modules& modules, Offers& offers) {
  const auto kind = text_field(parameter, "kind");
  if (kind == "host" || kind == "hosts") return offer_hosts(position.inventory, modules, offers);
  if (kind == "string" || kind == "strings" || kind == "path") return offers.add_files(":files");
  for (const auto& choice : text_list_field(parameter, "choices")) offers.add(choice, "");
}

const Value* parameter_with_flag(const ValueList& parameters, const std::string& flag) {
  const auto found = std::ranges::find_if(parameters, [&flag](const Value& parameter) {
    return flag.starts_with('-') && (text_field(parameter, "flag") == flag || text_field(parameter, "short") == flag);
  });
  return found == parameters.end() ? nullptr : &*found;
}

/// The positional parameter of a script that takes the word at the cursor; nullptr: none.
const Value* positional_at(const Position& position, const ValueList& parameters, const std::vector<Option>& ours) {
  std::size_t before = 0;
  for (std::size_t i = 1; i < position.arguments.size(); ++i) {
    const auto& word = position.arguments[i];
    if (!word.starts_with('-')) ++before;
    const auto* parameter = parameter_with_flag(parameters, word);
    const auto option = std::ranges::find(ours, long_name_of(word), &Option::name);
    if (parameter != nullptr && text_field(*parameter, "kind") != "boolean") ++i;
    if (option != ours.end() && !option->value_name.empty()) ++i;
  }
  // The list has them in their order.
  for (const auto& parameter : parameters) {
    if (!text_field(parameter, "flag").empty()) continue;
    const auto kind = text_field(parameter, "kind");
    if (before == 0 || kind == "hosts" || kind == "strings") return &parameter;
    --before;
  }
  return nullptr;
}

/// After the name of a procedure or a script: its parameters, and the command's own options.
void offer_flags(const Position& position, const Modules& modules, Offers& offers) {
  const auto declared = parameters_of(position.arguments.front(), modules);
  if (!declared) return offers.add_files(":files");
  const auto& parameters = declared->list;
  const auto equals = position.word.find('=');
  const bool has_value = position.word.starts_with("--") && equals != std::string::npos;
  const auto flag = has_value ? position.word.substr(0, equals) : position.arguments.back();
  if (has_value) offers.take_off(equals + 1);
  if (const auto* parameter = parameter_with_flag(parameters, flag)) {
    const bool takes_value = has_value || text_field(*parameter, "kind") != "boolean";
    if (takes_value) return offer_parameter(*parameter, position, modules, offers);
  }
  auto ours = position.command->options;
  std::erase_if(ours, [&](const Option& option) {
    const bool is_for_other_kind =
        declared->is_plain ? option.is_for_procedures : option.behind == Behind::plain_script;
    const bool may_follow = option.behind != Behind::never && !is_for_other_kind;
    return !may_follow || parameter_with_flag(parameters, option.name) != nullptr;
  });
  for (const auto& option : ours) {
    if (option.name == long_name_of(flag) && !option.value_name.empty())
      return offer_value(option, position, modules, offers);
  }
  const auto* positional = position.word.starts_with('-') ? nullptr : positional_at(position, parameters, ours);
  if (positional != nullptr) return offer_parameter(*positional, position, modules, offers);
  for (const auto& parameter : parameters) offers.add(text_field(parameter, "flag"), text_field(parameter, "doc"));
  offer_options(ours, offers);
}

}  // namespace

void Offers::add(const std::string& value, const std::string& about) {
  if (!value.starts_with(word_) || value.empty() || !std::all_of(value.begin(), value.end(), is_safe)) return;
  text_ += before_ + value + "\t" + printable(about) + "\n";
}

void Offers::add_to_list(const std::string& value, const std::string& about) {
  const auto comma = word_.rfind(',');
  add(comma == std::string::npos ? value : word_.substr(0, comma + 1) + value, about);
}

void Offers::take_off(std::size_t length) {
  before_ += word_.substr(0, length);
  word_.erase(0, length);
}

void offer(const std::vector<Command>& commands, const Position& position, const Modules& modules, Offers& offers) {
  if (position.command == nullptr) {
    for (const auto& command : commands) offers.add(command.name, command.summary);
    return;
  }
  const auto& command = *position.command;
  if (position.option != nullptr) return offer_value(*position.option, position, modules, offers);
  if (command.arguments_are_the_scripts && !position.arguments.empty()) return offer_flags(position, modules, offers);
  if (position.word.starts_with('-')) {
    offer_options(command.options, offers);
    offers.add("--help", "show the usage");
    return;
  }
  if (command.name == "help") return offer_help(modules, offers);
  for (const auto& expected : expected_arguments(position)) {
    const bool is_word = expected.front() >= 'a' && expected.front() <= 'z';
    is_word ? offers.add(expected, "") : offer_kind(expected, position, modules, offers);
  }
}

}  // namespace opshost::cli
