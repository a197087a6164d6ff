#include "bindings/ssh/config/environment.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>

#include "bindings/ssh/config/reader.hpp"
#include "host/runtime/base/text/wildcard.hpp"

namespace opshost::ssh {

namespace {

constexpr std::array kOfLocaleAndTerminal{
    "LANG",           "LANGUAGE",     "LC_ADDRESS",  "LC_ALL",   "LC_COLLATE", "LC_CTYPE",      "LC_IDENTIFICATION",
    "LC_MEASUREMENT", "LC_MESSAGES",  "LC_MONETARY", "LC_NAME",  "LC_NUMERIC", "LC_PAPER",      "LC_TELEPHONE",
    "LC_TIME",        "LC_TERMINAL*", "COLORTERM",   "NO_COLOR", "TERM",       "TERM_PROGRAM*", "XMODIFIERS"};

/// "-PATTERN" removes earlier patterns.
std::vector<std::string> send_patterns(const ConfigReader& reader) {
  std::vector<std::string> patterns;
  for (const ConfigSetting& setting : reader.added("sendenv")) {
    for (const std::string& word : setting.words) {
      if (word.starts_with('-')) {
        std::erase_if(patterns, [&word](const std::string& one) { return matches_wildcard(word.substr(1), one); });
      } else {
        patterns.push_back(word);
      }
    }
  }
  return patterns;
}

}  // namespace

std::vector<SentVariable> sent_variables(const ConfigReader& reader) {
  std::vector<SentVariable> variables;
  const auto add = [&variables](std::string_view text, const std::string& place) {
    const std::string name(text.substr(0, text.find('=')));
    // TERM belongs to the request for a terminal, so servers do not accept it.
    if (name == "TERM" || std::ranges::contains(variables, name, &SentVariable::name)) return;
    variables.push_back({name, std::string(text.substr(name.size() + 1)), place});
  };
  if (const ConfigSetting* setting = reader.first("setenv")) {
    for (const std::string& word : setting->words) {
      if (!word.contains('=')) {
        throw config_refusal(setting->place, "SetEnv takes NAME=VALUE; put quotes around a value that has blanks");
      }
      add(word, setting->place);
    }
  }
  const std::vector<std::string> patterns = send_patterns(reader);
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::string_view name = text.substr(0, text.find('='));
    const auto matches = [name](std::string_view pattern) { return matches_wildcard(pattern, name); };
    const bool is_sent = std::ranges::any_of(patterns, matches) && std::ranges::none_of(kOfLocaleAndTerminal, matches);
    if (is_sent && name != text) add(text, "");
  }
  return variables;
}

}  // namespace opshost::ssh
