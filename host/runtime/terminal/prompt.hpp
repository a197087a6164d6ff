#pragma once
// Questions at the terminal.
#include <termios.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost {

/// Hides typed characters while it lives.
class HiddenInput {
 public:
  explicit HiddenInput(int terminal);
  ~HiddenInput();
  HiddenInput(const HiddenInput&) = delete;
  HiddenInput& operator=(const HiddenInput&) = delete;

 private:
  int terminal_;
  termios before_{};
  bool was_set_;
};

/// While it lives, there is no terminal for questions: what runs for Tab must not ask.
class NoQuestions {
 public:
  NoQuestions();
  ~NoQuestions();
  NoQuestions(const NoQuestions&) = delete;
  NoQuestions& operator=(const NoQuestions&) = delete;
};

/// A terminal for questions. It reads whole lines, which are edited by the terminal's own line discipline.
class Prompter {
 public:
  /// Opens the controlling terminal, also if stdin and stdout are redirected; else stdin and stderr if both are
  /// terminals. nullopt: no terminal.
  static std::optional<Prompter> open();
  /// Uses an open terminal; duplicates the descriptors.
  Prompter(int input, int output);

  /// Readable when a line is waiting, so that a caller can poll it.
  [[nodiscard]] int descriptor() const { return input_.get(); }

  void show(std::string_view text);
  /// Waits for a line and returns it without its line break. nullopt: Ctrl-D, or the terminal is gone.
  std::optional<std::string> read_line();

  enum class Answer : std::uint8_t { yes, no, unclear, gone };
  /// Shows `question` and " [y/N] ".
  void ask(std::string_view question);
  /// Waits for a line. An empty line means no. For other texts it asks again and returns `unclear`: call it once more.
  Answer read_answer();

 private:
  Descriptor input_;
  Descriptor output_;
};

/// Asks at the terminal and blocks; only for use before or after a run. nullopt: no terminal.
std::optional<bool> confirm(std::string_view question);

}  // namespace opshost
