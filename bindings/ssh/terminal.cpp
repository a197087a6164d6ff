#include "bindings/ssh/terminal.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/signal_set.hpp>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/exec/login_noise.hpp"
#include "bindings/ssh/exec/sudo_dialog.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/fiber/shared_descriptor.hpp"

namespace opshost::ssh {

namespace {

/// While it lives, all keys go to the host, also Ctrl-C and Ctrl-Z.
class RawTerminal {
 public:
  RawTerminal() {
    tcgetattr(STDIN_FILENO, &before_);
    termios raw = before_;
    cfmakeraw(&raw);
    tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
  }
  ~RawTerminal() { tcsetattr(STDIN_FILENO, TCSADRAIN, &before_); }
  RawTerminal(const RawTerminal&) = delete;
  RawTerminal& operator=(const RawTerminal&) = delete;

 private:
  termios before_{};
};

winsize window_size() {
  winsize size{};
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) return {24, 80, 0, 0};
  return size;
}

/// What comes before the output of a program: the login's own messages, and the dialog with sudo.
class ProgramStart {
 public:
  ProgramStart(Connection& connection, const RunOptions& options, const CommandToken& token)
      : name_(connection.name()), noise_(token.output_mark()) {
    if (options.as_user) sudo_.emplace(connection, *options.as_user, options.as_user_password, token);
  }

  /// Returns the part of `bytes` that the program itself has written.
  std::string take(std::string_view bytes, const Channel& channel) {
    if (!sudo_) return std::string(noise_.skip(bytes));
    const auto rest = sudo_->take(bytes, channel);
    if (!rest) return {};
    sudo_.reset();
    return std::string(noise_.skip(*rest));
  }

  [[nodiscard]] bool is_over() const { return noise_.is_over(); }

  /// For a channel that has ended before the program started.
  [[nodiscard]] Error failure() const {
    if (sudo_) return sudo_->ended();
    return Error("ssh.shell", name_ + ": command: the login did not start it: check the user's login shell, its " +
                                  "startup files, and ForceCommand")
        .on(name_);
  }

 private:
  std::string name_;
  std::optional<SudoDialog> sudo_;
  LoginNoise noise_;
};

/// Takes the reports out of a program's output: see run_at_terminal.
class Reports {
 public:
  Reports(std::string mark, Callback<std::string> on_report)
      : mark_(std::move(mark)), on_report_(std::move(on_report)) {}

  /// Returns the bytes for the terminal. It holds back an end that may begin a report.
  std::string take(std::string_view bytes) {
    constexpr std::size_t kLongestReport = 64UL * 1024;
    held_ += bytes;
    std::string shown;
    for (auto at = held_.find(mark_); at != std::string::npos; at = held_.find(mark_)) {
      shown.append(held_, 0, at);
      held_.erase(0, at);
      // Ctrl-C discards output, and with it perhaps the end of a report. The next line break or escape then ends it.
      const auto end = held_.find_first_of("\a\n\x1b", mark_.size());
      if (end == std::string::npos && held_.size() <= kLongestReport) return shown;
      const bool is_whole = end != std::string::npos && held_[end] == '\a';
      if (is_whole) whole_.push_back(held_.substr(mark_.size(), end - mark_.size()));
      held_.erase(0, is_whole ? end + 1 : end);
    }
    auto kept = std::min(held_.size(), mark_.size() - 1);
    while (!held_.ends_with(std::string_view(mark_).substr(0, kept))) --kept;
    shown.append(held_, 0, held_.size() - kept);
    held_.erase(0, held_.size() - kept);
    return shown;
  }

  Awaitable<void> hand_out(Call& call) {
    auto reports = std::exchange(whole_, {});
    for (auto& report : reports) co_await on_report_(call, std::move(report));
  }

 private:
  std::string mark_;
  Callback<std::string> on_report_;
  std::string held_;
  std::vector<std::string> whole_;
};

/// Copies keys to a channel, and its output to the terminal.
class TerminalRelay {
 public:
  /// `start` and `reports`: nullptr for a login shell.
  TerminalRelay(Call& call, Channel& channel, ProgramStart* start, Reports* reports)
      : call_(call),
        channel_(channel),
        start_(start),
        reports_(reports),
        keyboard_(copy_for_waiting(call.executor(), STDIN_FILENO)),
        resizes_(call.executor(), SIGWINCH) {}

  /// False: the person has typed the escape, or the terminal is gone.
  Awaitable<bool> run() {
    Session& session = channel_.session();
    while (true) {
      session.throw_if_lost();
      if (call_.stop().stopped()) Session::throw_stopped();
      const auto seen = session.input();
      if (!read_keys()) co_return false;
      send_size();
      const bool has_sent = send_keys();
      const bool has_shown = show_output();
      if (reports_ != nullptr) co_await reports_->hand_out(call_);
      if (!has_shown && session.has_closed(channel_.raw())) co_return true;
      if (has_sent || has_shown) {
        co_await asio::post(call_.executor(), asio::use_awaitable);
      } else {
        wake_on_terminal();
        co_await session.wait_for_input(seen, &call_.stop());
      }
    }
  }

 private:
  [[nodiscard]] bool is_starting() const { return start_ != nullptr && !start_->is_over(); }

  bool read_keys() {
    pollfd keys{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (poll(&keys, 1, 0) <= 0) return true;
    const auto count = ::read(STDIN_FILENO, buffer_.data(), buffer_.size());
    if (count <= 0) return count < 0 && errno == EINTR;
    for (const char key : std::string_view(buffer_.data(), static_cast<std::size_t>(count))) {
      const bool follows_tilde = std::exchange(has_tilde_, is_line_start_ && key == '~');
      if (follows_tilde && key == '.') return false;
      if (follows_tilde && key != '~') unsent_ += '~';
      if (!has_tilde_) unsent_ += key;
      is_line_start_ = key == '\r' || key == '\n';
    }
    return true;
  }

  bool send_keys() {
    // Before the start, sudo would take the keys for a password.
    if (unsent_.empty() || is_starting() || !channel_.session().may_write()) return false;
    const long sent = channel_.session().write(channel_.raw(), unsent_);
    if (sent > 0) unsent_.erase(0, static_cast<std::size_t>(sent));
    return sent > 0;
  }

  void send_size() {
    const auto now = window_size();
    if (now.ws_col == size_.ws_col && now.ws_row == size_.ws_row) return;
    const int answer = libssh2_channel_request_pty_size(channel_.raw(), now.ws_col, now.ws_row);
    if (channel_.session().note(answer) != LIBSSH2_ERROR_EAGAIN) size_ = now;
  }

  bool show_output() {
    bool has_shown = false;
    for (const int stream : {0, SSH_EXTENDED_DATA_STDERR}) {
      const long count =
          channel_.session().note(libssh2_channel_read_ex(channel_.raw(), stream, buffer_.data(), buffer_.size()));
      if (count <= 0) continue;
      const std::string_view bytes(buffer_.data(), static_cast<std::size_t>(count));
      const auto output = is_starting() ? start_->take(bytes, channel_) : std::string(bytes);
      (void)opshost::write_all(STDOUT_FILENO, reports_ == nullptr ? output : reports_->take(output));
      has_shown = true;
    }
    return has_shown;
  }

  void wake_on_terminal() {
    keyboard_.cancel();
    resizes_.cancel();
    const auto wake = [weak = std::weak_ptr(channel_.shared_session())](const boost::system::error_code& cancelled,
                                                                        auto...) {
      if (const auto session = weak.lock(); session && !cancelled) session->wake();
    };
    keyboard_.async_wait(asio::posix::stream_descriptor::wait_read, wake);
    resizes_.async_wait(wake);
  }

  Call& call_;
  Channel& channel_;
  ProgramStart* start_;
  Reports* reports_;
  asio::posix::stream_descriptor keyboard_;
  asio::signal_set resizes_;
  const RawTerminal raw_;
  winsize size_ = window_size();
  std::array<char, 16UL * 1024> buffer_{};
  std::string unsent_;
  bool is_line_start_ = true;
  bool has_tilde_ = false;  ///< it is held back until the next key
};

/// Runs the command line with a terminal of the host. Without `start` it opens a login shell instead.
Awaitable<std::int64_t> relay_terminal(Call& call, std::shared_ptr<Connection> connection, std::string line,
                                       ProgramStart* start, Reports* reports) {
  if (!is_terminal(STDIN_FILENO) || !is_terminal(STDOUT_FILENO)) {
    throw Error("usage.argument", "an interactive shell needs a terminal as stdin and stdout");
  }
  Channel channel = co_await connection->open_channel(call);
  const auto session = channel.shared_session();
  const char* named = std::getenv("TERM");
  const std::function<long(LIBSSH2_CHANNEL*)> ask_for_terminal = [type = std::string(named == nullptr ? "dumb" : named),
                                                                  size = window_size()](LIBSSH2_CHANNEL* raw) -> long {
    return libssh2_channel_request_pty_ex(raw, type.data(), static_cast<unsigned>(type.size()), nullptr, 0, size.ws_col,
                                          size.ws_row, 0, 0);
  };
  const std::function<long(LIBSSH2_CHANNEL*)> ask_for_shell = [](LIBSSH2_CHANNEL* raw) -> long {
    return libssh2_channel_shell(raw);
  };
  long answer = co_await request_on(channel, ask_for_terminal, call.stop());
  if (answer == 0 && start == nullptr) {
    answer = co_await request_on(channel, ask_for_shell, call.stop());
  } else if (answer == 0) {
    answer = co_await request_startup(channel, "exec", std::move(line), call.stop());
  }
  if (answer != 0) {
    throw Error("ssh.channel",
                connection->name() + ": channel: the server refuses an interactive shell: " + session->failure())
        .on(connection->name());
  }
  constexpr std::int64_t kDisconnected = 255;
  try {
    TerminalRelay relay(call, channel, start, reports);
    const bool has_ended = co_await relay.run();
    if (has_ended && start != nullptr && !start->is_over()) throw start->failure();
    co_return has_ended && session->told_end(channel.raw()) ? libssh2_channel_get_exit_status(channel.raw())
                                                            : kDisconnected;
  } catch (const Error& error) {
    if (error.code() == "ssh.as_user") throw;
    throw Error(error).maybe_applied();
  }
}

}  // namespace

Awaitable<std::int64_t> open_terminal(Call& call, std::shared_ptr<Connection> connection) {
  return relay_terminal(call, std::move(connection), {}, nullptr, nullptr);
}

Awaitable<std::int64_t> run_at_terminal(Call& call, std::shared_ptr<Connection> connection, Command command,
                                        RunOptions options, std::string mark, Callback<std::string> on_report) {
  options.pty = true;
  check_command(command, options);
  const CommandToken token;
  std::string line = command_line(command, options, token, user_switch(*connection, options.as_user_password));
  ProgramStart start(*connection, options, token);
  Reports reports(std::move(mark), std::move(on_report));
  const std::int64_t exit_code = co_await relay_terminal(call, connection, std::move(line), &start, &reports);
  co_return exit_code;
}

}  // namespace opshost::ssh
