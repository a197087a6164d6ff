#include "bindings/ssh/exec/remote_command.hpp"

#include <array>
#include <utility>

#include "bindings/common/stdout_file.hpp"
#include "bindings/ssh/errors.hpp"
#include "bindings/ssh/exec/secret_variables.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::ssh {

namespace {

constexpr std::string_view kTerminal = "xterm";
constexpr std::string_view kSignOfLife = "OPSHOST_ALIVE";
/// After this number of round trips without output, an ended command has none left.
constexpr int kQuietTrips = 2;
constexpr std::size_t kExitCodeDigits = 3;

/// A terminal has no end of input, only this character. It ends the input at the start of a line; elsewhere it just
/// submits the unfinished line.
std::string typed(std::string input) {
  constexpr char kEndOfInput = 4;
  if (!input.empty() && input.back() != '\n') input += kEndOfInput;
  return input + kEndOfInput;
}

}  // namespace

RemoteCommand::RemoteCommand(Call& call, Connection& connection, const RunOptions& options, const CommandToken& token,
                             std::string mark)
    : call_(call),
      connection_(connection),
      options_(options),
      token_(token),
      mark_(std::move(mark)),
      output_(0, "stdout", static_cast<std::size_t>(options.max_output.bytes), token.output_mark()),
      errors_(SSH_EXTENDED_DATA_STDERR, "stderr", static_cast<std::size_t>(options.max_output.bytes),
              options.as_user ? "" : token.errors_mark()),
      last_line_(call, options.shows_last_line),
      input_(options.pty ? typed(net::reveal(options.input)) : input_with_secret_variables(options)) {
  if (options.as_user) sudo_.emplace(connection, *options.as_user, options.as_user_password, token);
}

void RemoteCommand::use_kept_shell(Channel channel, std::string request, std::string end_mark) {
  input_ = std::move(request);
  end_mark_ = std::move(end_mark);
  if (!channel) return;
  channel_ = std::move(channel);
  sudo_.reset();
  errors_.noise = LoginNoise(token_.errors_mark());
  began_ = Clock::now();
  sent_ = true;
}

Awaitable<void> RemoteCommand::ask_for_terminal() {
  const auto ask = [](LIBSSH2_CHANNEL* raw) -> long {
    return libssh2_channel_request_pty_ex(raw, kTerminal.data(), kTerminal.size(), nullptr, 0, 80, 24, 0, 0);
  };
  const auto session = channel_.shared_session();
  std::optional<Error> failed;
  long answer = 0;
  try {
    answer = co_await request_on(channel_, ask, call_.stop());
  } catch (const Error& error) {
    if (error.code() != "ssh.lost") throw;
    failed = lost_error(connection_.name(), Stage::channel, error.message()).retryable();
  }
  if (failed) throw Error(*failed);
  if (answer != 0) {
    throw Error("ssh.channel", connection_.name() + ": channel: the server refuses a terminal: " + session->failure())
        .on(connection_.name());
  }
}

Awaitable<void> RemoteCommand::begin(std::string line, bool waits) {
  if (!channel_ && waits) {
    channel_ = co_await connection_.open_channel(call_);
  } else if (!channel_) {
    channel_ = co_await connection_.open_free_channel(call_);
  }
  const auto session = channel_.shared_session();
  if (options_.pty) co_await ask_for_terminal();
  began_ = Clock::now();
  sent_ = true;
  std::optional<Error> failed;
  long answer = 0;
  try {
    answer = co_await request_startup(channel_, "exec", std::move(line), call_.stop());
  } catch (const Error& error) {
    failed = error.code() == "ssh.lost" ? lost(error.message()) : Error(error).maybe_applied();
  }
  if (failed) throw Error(*failed);
  if (answer != 0) {
    sent_ = false;
    throw Error("ssh.channel", connection_.name() + ": command: the server refuses it: " + session->failure())
        .on(connection_.name());
  }
}

Awaitable<void> RemoteCommand::hold() {
  Session& session = channel_.session();
  while (!call_.stop().stopped()) {
    const std::uint64_t seen = session.input();
    const bool moved = co_await exchange();
    if (complete_) co_return;
    if (call_.stop().stopped()) break;
    if (moved) continue;
    if (!session.told_end(channel_.raw())) {
      co_await session.wait_for_input(seen, &call_.stop());
    } else if (quiet_trips_ < kQuietTrips) {
      co_await make_round_trip();
    } else {
      complete_with_open_output();
      co_await hand_out_lines();
      co_return;
    }
  }
  // The command itself has ended, so only programs that it left behind may still write.
  if (session.told_end(channel_.raw())) complete_with_open_output();
}

// Output from before the command's end arrives before the server's second answer. The first answer is not enough: the
// server may only then continue to send, if our receive window was full.
Awaitable<void> RemoteCommand::make_round_trip() {
  Session& session = channel_.session();
  LIBSSH2_CHANNEL* const raw = channel_.raw();
  // Any request with an answer will do. This one sets a variable after the start, which every server refuses.
  const auto ask = [raw, &session]() -> long {
    if (libssh2_channel_eof(raw) != 0 || session.has_closed(raw)) return 0;
    return libssh2_channel_setenv_ex(raw, kSignOfLife.data(), kSignOfLife.size(), "", 0);
  };
  std::optional<Error> failed;
  try {
    co_await session.repeat_request(raw, ask, &call_.stop());
    ++quiet_trips_;
  } catch (const Error& error) {
    if (error.code() == "ssh.lost") failed = lost(error.message());
  }
  if (failed) throw Error(*failed);
}

void RemoteCommand::complete_with_open_output() {
  output_.lines.finish();
  errors_.lines.finish();
  output_open_ = true;
  complete_ = true;
}

Awaitable<bool> RemoteCommand::exchange() {
  bool moved = read(output_);
  moved = read(errors_) || moved;
  moved = write() || moved;
  look_for_end();
  co_await hand_out_lines();
  if (options_.opened_file && options_.opened_file->is_full()) co_await options_.opened_file->write(call_);
  co_return moved;
}

// The output may end long before the command does.
void RemoteCommand::look_for_end() {
  if (is_at_end_mark()) {
    complete_ = true;
    return;
  }
  Session& session = channel_.session();
  if (libssh2_channel_eof(channel_.raw()) == 0) return;
  if (!session.told_end(channel_.raw()) && session.note(libssh2_channel_wait_closed(channel_.raw())) != 0) return;
  output_.lines.finish();
  errors_.lines.finish();
  complete_ = true;
}

bool RemoteCommand::is_at_end_mark() const {
  if (end_mark_.empty()) return false;
  const std::string_view output = output_.kept.view();
  return errors_.kept.view().ends_with(end_mark_) && output.size() > kExitCodeDigits &&
         output.substr(0, output.size() - kExitCodeDigits).ends_with(end_mark_);
}

CommandResult RemoteCommand::finish_at_end_mark() {
  CommandResult result;
  result.output_dropped = output_.kept.dropped();
  result.errors_dropped = errors_.kept.dropped();
  result.output = output_.kept.take();
  result.errors = errors_.kept.take();
  result.exit_code = std::stoi(result.output.substr(result.output.size() - kExitCodeDigits));
  result.output.resize(result.output.size() - kExitCodeDigits - end_mark_.size());
  result.errors.resize(result.errors.size() - end_mark_.size());
  result.duration = Clock::now() - began_;
  return result;
}

Awaitable<bool> RemoteCommand::ends(Call& other) {
  if (!channel_) co_return false;
  if (options_.opened_file) options_.opened_file->discard();
  Session& session = channel_.session();
  try {
    while (!complete_ && !other.stop().stopped()) {
      const std::uint64_t seen = session.input();
      const bool moved = read(output_) || read(errors_);
      look_for_end();
      if (!complete_ && !moved) co_await session.wait_for_input(seen, &other.stop());
    }
  } catch (const Error&) {
    co_return false;  // lost: the result is unknown
  }
  co_return complete_;
}

bool RemoteCommand::read(Stream& stream) {
  static thread_local std::array<char, 64U * 1024U> buffer;
  Session& session = channel_.session();
  if (session.is_lost()) throw lost(session.why_lost());
  const long answer = session.note(libssh2_channel_read_ex(channel_.raw(), stream.id, buffer.data(), buffer.size()));
  if (answer > 0) {
    quiet_trips_ = 0;
    take(stream, {buffer.data(), static_cast<std::size_t>(answer)});
    return true;
  }
  if (answer == 0 || answer == LIBSSH2_ERROR_EAGAIN) return false;
  throw lost(session.is_lost() ? session.why_lost() : session.failure());
}

void RemoteCommand::take(Stream& stream, std::string_view bytes) {
  std::optional<std::string> after_sudo;
  // On a terminal sudo writes to stdout.
  if (sudo_ && (options_.pty || &stream == &errors_)) {
    after_sudo = sudo_->take(bytes, channel_);
    if (!after_sudo) return;
    sudo_.reset();
    bytes = *after_sudo;
  }
  bytes = stream.noise.skip(bytes);
  if (options_.on_line) stream.lines.feed(bytes);
  if (options_.opened_file && &stream == &output_) return options_.opened_file->feed(bytes);
  stream.kept.feed(bytes);
  last_line_.feed(bytes.substr(0, mark_.empty() ? bytes.size() : bytes.find(mark_)), &stream == &errors_);
}

bool RemoteCommand::write() {
  if (input_ended_ || sudo_) return false;
  // A terminal echoes its input, and an echo before the mark would be skipped.
  if (options_.pty && !output_.noise.is_over()) return false;
  Session& session = channel_.session();
  if (written_ < input_.size()) {
    if (!session.may_write()) return false;
    const auto answer = session.note(libssh2_channel_write(channel_.raw(), input_.data() + written_,
                                                           std::min(input_.size() - written_, std::size_t{32768})));
    if (answer == 0 || answer == LIBSSH2_ERROR_EAGAIN) return false;
    if (answer > 0) {
      written_ += static_cast<std::size_t>(answer);
      return true;
    }
    // The command does not read its stdin to the end, which is allowed.
    written_ = input_.size();
  }
  if (end_mark_.empty()) session.note(libssh2_channel_send_eof(channel_.raw()));
  input_ended_ = true;
  return true;
}

Awaitable<void> RemoteCommand::hand_out_lines() {
  if (!options_.on_line) co_return;
  for (Stream* stream : {&output_, &errors_}) {
    while (auto line = stream->lines.next()) {
      if (const std::size_t at = mark_.empty() ? std::string::npos : line->find(mark_); at != std::string::npos) {
        if (at == 0) continue;
        line->resize(at);
      }
      co_await options_.on_line(call_, std::move(*line), stream->name);
      if (call_.stop().stopped()) co_return;
    }
  }
}

CommandResult RemoteCommand::finish() {
  if (is_at_end_mark()) return finish_at_end_mark();
  const Session& session = channel_.session();
  // Before sudo's refusal, which says that nothing has run, so that the command may be sent again.
  if (session.closed_untold(channel_.raw())) {
    throw lost_command(
        connection_.name(),
        "the server closed the channel without an exit code: the command may have run, and may still run");
  }
  if (sudo_) throw sudo_->ended();
  if (!output_.noise.is_over()) {
    // A forced command may have done anything with the line.
    throw Error(
        "ssh.shell",
        connection_.name() +
            ": command: the login did not start it: check the user's login shell, its startup files, and ForceCommand" +
            what_it_wrote(output_.noise.text(), errors_.noise.text()))
        .on(connection_.name())
        .maybe_applied();
  }
  CommandResult result;
  char* signal = nullptr;
  std::size_t size = 0;
  libssh2_channel_get_exit_signal(channel_.raw(), &signal, &size, nullptr, nullptr, nullptr, nullptr);
  if (signal != nullptr) {
    result.signal = "SIG" + std::string(signal, size);
    libssh2_free(session.raw(), signal);
  } else {
    result.exit_code = libssh2_channel_get_exit_status(channel_.raw());
  }
  result.output_dropped = output_.kept.dropped();
  result.errors_dropped = errors_.kept.dropped();
  result.output = output_.kept.take();
  result.errors = errors_.kept.take();
  result.output_open = output_open_;
  result.duration = Clock::now() - began_;
  channel_.close();
  return result;
}

StoppedCommand RemoteCommand::stopped() {
  StoppedCommand stopped;
  stopped.is_output_cut = output_.kept.dropped() + errors_.kept.dropped() > 0;
  // If the login itself hangs, its output is the only hint.
  stopped.output = output_.noise.text() + output_.kept.take();
  stopped.errors = errors_.noise.text() + errors_.kept.take();
  stopped.duration = Clock::now() - began_;
  return stopped;
}

bool RemoteCommand::found_no_directory() const {
  return errors_.kept.view().ends_with(token_.no_directory() + "\n") ||
         (options_.pty && output_.kept.view().ends_with(token_.no_directory() + "\r\n"));
}

Error RemoteCommand::lost(const std::string& why) const {
  return lost_command(connection_.name(), "the connection was lost: " + why +
                                              "; the command had been sent: it may have run, and may still run");
}

}  // namespace opshost::ssh
