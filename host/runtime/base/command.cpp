#include "host/runtime/base/command.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "host/runtime/base/text/output_text.hpp"

namespace opshost {

namespace {

constexpr std::size_t kShownCommand = 200;

/// Reserved words of a shell, which need quotes as the name of a program.
constexpr std::array<std::string_view, 15> kReservedWords{"if",   "then",  "elif",     "else",   "fi",
                                                          "for",  "while", "until",    "do",     "done",
                                                          "case", "esac",  "function", "select", "time"};

bool is_plain(char c) {
  constexpr std::string_view kPlainMarks = "_@%+:,./-=";
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || kPlainMarks.contains(c);
}

std::string single_quoted(std::string_view word) {
  std::string text = "'";
  for (const char c : word) {
    if (c == '\'') {
      text += "'\\''";
    } else {
      text += c;
    }
  }
  return text + "'";
}

/// Quotes the first word also if it looks like an assignment (NAME=value) or a reserved word (`if`).
std::string program_text(std::string_view word) {
  const bool special = word.contains('=') || std::ranges::contains(kReservedWords, word);
  return special ? single_quoted(word) : shell_word(word);
}

}  // namespace

std::string shell_word(std::string_view word) {
  const bool plain = !word.empty() && std::all_of(word.begin(), word.end(), is_plain);
  return plain ? std::string(word) : single_quoted(word);
}

std::string Command::text() const {
  if (!shell_line.empty()) return shell_line;
  std::string text;
  for (const std::string& word : argv) {
    if (&word == &argv.front()) {
      text = program_text(word);
    } else {
      text += " " + shell_word(word);
    }
  }
  return text;
}

std::string shown(const Command& command) {
  const bool is_hidden = command.sensitive && command.argv.size() > 1;
  return one_line(is_hidden ? program_text(command.argv.front()) + " ***" : command.text(), kShownCommand);
}

}  // namespace opshost
