#include "host/runtime/terminal/prompt.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost {

namespace {

int quiet_scopes = 0;  ///< of NoQuestions

Descriptor duplicate(int descriptor) { return Descriptor(fcntl(descriptor, F_DUPFD_CLOEXEC, 0)); }

void wait_until_readable(int descriptor) {
  pollfd wanted{.fd = descriptor, .events = POLLIN, .revents = 0};
  poll(&wanted, 1, -1);  // the next read reports errors
}

/// Reads one byte at a time, because text typed ahead belongs to the next reader. nullopt: end of input.
std::optional<char> read_byte(int descriptor) {
  while (true) {
    char byte = 0;
    const ssize_t got = read(descriptor, &byte, 1);
    if (got > 0) return byte;
    if (got == 0) return std::nullopt;
    if (errno == EAGAIN || errno == EWOULDBLOCK) {
      wait_until_readable(descriptor);
    } else if (errno != EINTR) {
      return std::nullopt;  // EIO: the terminal hung up
    }
  }
}

/// nullopt: neither yes nor no.
std::optional<bool> yes_or_no(std::string_view line) {
  const std::string answer = lower_case(trimmed(line));
  if (answer == "y" || answer == "yes") return true;
  if (answer.empty() || answer == "n" || answer == "no") return false;
  return std::nullopt;
}

}  // namespace

HiddenInput::HiddenInput(int terminal) : terminal_(terminal), was_set_(tcgetattr(terminal, &before_) == 0) {
  if (!was_set_) return;
  termios hidden = before_;
  hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO | ECHOE | ECHOK);
  hidden.c_lflag |= static_cast<tcflag_t>(ECHONL);
  tcsetattr(terminal_, TCSAFLUSH, &hidden);
}

HiddenInput::~HiddenInput() {
  if (was_set_) tcsetattr(terminal_, TCSANOW, &before_);
}

NoQuestions::NoQuestions() { ++quiet_scopes; }
NoQuestions::~NoQuestions() { --quiet_scopes; }

std::optional<Prompter> Prompter::open() {
  if (quiet_scopes > 0) return std::nullopt;
  const Descriptor terminal(::open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC));
  if (terminal) return Prompter(terminal.get(), terminal.get());
  if (is_terminal(STDIN_FILENO) && is_terminal(STDERR_FILENO)) return Prompter(STDIN_FILENO, STDERR_FILENO);
  return std::nullopt;
}

Prompter::Prompter(int input, int output) : input_(duplicate(input)), output_(duplicate(output)) {}

void Prompter::show(std::string_view text) {
  standard_output().write_collected();
  write_all(output_.get(), text);  // the next read reports a closed terminal
}

std::optional<std::string> Prompter::read_line() {
  std::string line;
  while (const auto byte = read_byte(input_.get())) {
    if (*byte == '\n') return line;
    line += *byte;
  }
  return std::nullopt;
}

void Prompter::ask(std::string_view question) { show(std::string(question) + " [y/N] "); }

Prompter::Answer Prompter::read_answer() {
  const auto line = read_line();
  if (!line) {
    show("\n");
    return Answer::gone;
  }
  if (const auto answer = yes_or_no(*line)) return *answer ? Answer::yes : Answer::no;
  show("Please type yes or no. [y/N] ");
  return Answer::unclear;
}

std::optional<bool> confirm(std::string_view question) {
  auto prompter = Prompter::open();
  if (!prompter) return std::nullopt;
  prompter->ask(question);
  auto answer = Prompter::Answer::unclear;
  while (answer == Prompter::Answer::unclear) answer = prompter->read_answer();
  if (answer == Prompter::Answer::gone) return std::nullopt;
  return answer == Prompter::Answer::yes;
}

}  // namespace opshost
