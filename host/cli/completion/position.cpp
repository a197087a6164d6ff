#include "host/cli/completion/position.hpp"

#include <algorithm>
#include <sstream>

#include "host/cli/short_options.hpp"

namespace opshost::cli {

namespace {

constexpr std::string_view kInventory = "--inventory";
constexpr std::string_view kRepeats = "...";

const Option* option_named(const Command& command, const std::string& word) {
  const auto name = long_name_of(word);
  const auto found = std::find_if(command.options.begin(), command.options.end(),
                                  [&name](const Option& option) { return option.name == name; });
  return found == command.options.end() ? nullptr : &*found;
}

bool takes_value(const Option* option) { return option != nullptr && !option->value_name.empty(); }

/// Each "|" in a command's `arguments` begins another form. Brackets only say what may be left out.
std::vector<std::vector<std::string>> forms_of(std::string arguments) {
  std::erase_if(arguments, [](char letter) { return letter == '[' || letter == ']'; });
  std::vector<std::vector<std::string>> forms(1);
  std::istringstream words(arguments);
  for (std::string word; words >> word;) {
    if (word == "|") {
      forms.emplace_back();
    } else {
      forms.back().push_back(word);
    }
  }
  return forms;
}

bool is_literal(const std::string& word) { return word.front() >= 'a' && word.front() <= 'z'; }

/// The word of a form at that place; "": the form does not fit what stands before, or has ended.
std::string word_at(const std::vector<std::string>& form, const std::vector<std::string>& before) {
  if (form.empty()) return {};
  for (std::size_t i = 0; i < std::min(form.size(), before.size()); ++i) {
    if (is_literal(form[i]) && form[i] != before[i]) return {};
  }
  const bool repeats = form.back().ends_with(kRepeats);
  if (before.size() >= form.size() && !repeats) return {};
  auto word = form[std::min(before.size(), form.size() - 1)];
  return word.substr(0, std::min(word.find(kRepeats), word.find(':')));
}

}  // namespace

Position position_in(const std::vector<Command>& commands, const std::vector<std::string>& words) {
  Position position;
  if (words.empty()) return position;
  position.word = words.back();
  if (words.size() == 1) return position;
  const auto command = std::find_if(commands.begin(), commands.end(),
                                    [&words](const Command& known) { return known.name == words.front(); });
  if (command == commands.end()) return position;
  position.command = &*command;
  for (std::size_t i = 1; i + 1 < words.size(); ++i) {
    const auto& word = words[i];
    if (long_name_of(word) == kInventory && i + 2 < words.size()) position.inventory = words[i + 1];
    if (word.starts_with(std::string(kInventory) + "=")) position.inventory = word.substr(kInventory.size() + 1);
    const bool is_scripts = command->arguments_are_the_scripts && !position.arguments.empty();
    if (is_scripts || !word.starts_with('-')) {
      position.arguments.push_back(word);
    } else if (takes_value(option_named(*command, word)) && ++i + 1 == words.size()) {
      position.option = option_named(*command, word);
    }
  }
  if (command->arguments_are_the_scripts && !position.arguments.empty()) return position;
  const auto equals = position.word.find('=');
  const auto* option = option_named(*command, position.word.substr(0, equals));
  if (position.option == nullptr && equals != std::string::npos && takes_value(option)) {
    position.option = option;
    position.before = position.word.substr(0, equals + 1);
    position.word.erase(0, equals + 1);
  }
  return position;
}

std::vector<std::string> expected_arguments(const Position& position) {
  std::vector<std::string> expected;
  for (const auto& form : forms_of(position.command->arguments)) {
    auto word = word_at(form, position.arguments);
    if (!word.empty()) expected.push_back(std::move(word));
  }
  return expected;
}

}  // namespace opshost::cli
