#include "bindings/ssh/transport/openssh/passenger.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <termios.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "bindings/ssh/transport/local_program.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

namespace {

/// The master reports the exit code before the last output. If the output stays open and silent for this long after the
/// exit code, and the host still answers, a background process of the command holds it.
constexpr auto kSilenceAfterExit = std::chrono::seconds(2);
/// One is not enough: the server may only then continue to send, if the master's receive window was full.
constexpr int kTripsAfterSilence = 2;
/// How long the master may take to send the last input of a closed forward.
constexpr auto kLinger = std::chrono::seconds(2);

/// The master copies modes and size of the host's terminal from the descriptor for stdin.
std::pair<Descriptor, Descriptor> terminal_pair(const Passenger::Terminal& terminal) {
  Descriptor ours(posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK));
  std::array<char, 64> name{};
  const bool is_named = ours && unlockpt(ours.get()) == 0 && ptsname_r(ours.get(), name.data(), name.size()) == 0;
  Descriptor theirs(is_named ? open(name.data(), O_RDWR | O_NOCTTY | O_CLOEXEC) : -1);
  if (!theirs) throw Error("ssh.system", "a terminal cannot be created: " + errno_text(errno));
  const winsize size{.ws_row = terminal.rows, .ws_col = terminal.columns, .ws_xpixel = 0, .ws_ypixel = 0};
  ioctl(ours.get(), TIOCSWINSZ, &size);
  return {std::move(ours), std::move(theirs)};
}

/// Only the host's terminal may interpret the input.
void make_raw(int terminal) {
  termios modes{};
  tcgetattr(terminal, &modes);
  cfmakeraw(&modes);
  tcsetattr(terminal, TCSANOW, &modes);
}

}  // namespace

Passenger::Passenger(const asio::any_io_executor& executor, std::uint32_t number, std::uint32_t window, bool is_session,
                     PassengerLinks links)
    : number_(number),
      window_(window),
      is_session_(is_session),
      links_(std::move(links)),
      control_(executor),
      input_(executor),
      outputs_{Stream(executor), Stream(executor)},
      timer_(executor),
      window_grew_(executor) {}

std::vector<Descriptor> Passenger::make_streams() {
  std::vector<Descriptor> theirs;
  const auto add = [&theirs](Stream& ours, std::pair<Descriptor, Descriptor> ends) {
    ours.assign(ends.first.release());
    theirs.push_back(std::move(ends.second));
  };
  add(input_, has_terminal() ? terminal_pair(terminal_) : socket_pair());
  add(outputs_[0], socket_pair());
  if (is_session_) add(outputs_[1], socket_pair());
  return theirs;
}

Awaitable<std::optional<std::string>> Passenger::request(std::string path, std::string request) {
  if (is_closed_ || !connect_to_master(control_, path)) throw Error("ssh.lost", "the OpenSSH master has ended");
  co_await greet_master(control_);
  if (is_closed_) throw Error("ssh.lost", "the channel was closed");
  const std::vector<Descriptor> theirs = make_streams();
  std::vector<int> numbers(theirs.size());
  std::ranges::transform(theirs, numbers.begin(), &Descriptor::get);
  send_to_master(control_, request, numbers);
  const std::string reply = co_await read_from_master(control_);
  if (has_terminal()) make_raw(theirs.front().get());
  WireReader reader(reply);
  if (reader.uint32() == mux::kSessionOpened) co_return std::nullopt;
  reader.uint32();  // the request's id
  co_return std::string(reader.string());
}

void Passenger::run() {
  const asio::any_io_executor executor = control_.get_executor();
  begin_later(executor, read_output(shared_from_this(), 0));
  if (is_session_) begin_later(executor, read_output(shared_from_this(), 1));
  begin_later(executor, read_control(shared_from_this()));
}

Awaitable<void> Passenger::read_output(std::shared_ptr<Passenger> self, std::size_t stream) {
  static thread_local std::array<char, kLargestData> buffer;
  Stream& output = self->outputs_.at(stream);
  boost::system::error_code error;
  while (!self->is_closed_ && !error) {
    if (self->window_ == 0) {
      co_await self->window_grew_.wait();
      continue;
    }
    const auto size =
        ::read(output.native_handle(), buffer.data(), std::min<std::uint64_t>(self->window_, kLargestData));
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
      co_await output.async_wait(Stream::wait_read, asio::redirect_error(asio::use_awaitable, error));
      continue;
    }
    if (size <= 0) break;
    self->window_ -= static_cast<std::uint64_t>(size);
    WireWriter data = self->message(stream == 0 ? channel_message::kData : channel_message::kExtendedData);
    if (stream == 1) data.uint32(1);  // stderr
    self->deliver(data.string({buffer.data(), static_cast<std::size_t>(size)}));
    self->look_for_end();
  }
  output.close(error);
  if (!self->is_session_ && !self->is_closed_) {
    self->links_.ask_master([self] { self->deliver(self->message(channel_message::kEof)); });
  }
  self->look_for_end();
}

// The master closes the socket at the end of the channel. It sends no exit code for a command that a signal has ended.
Awaitable<void> Passenger::read_control(std::shared_ptr<Passenger> self) {
  try {
    for (;;) {
      const std::string bytes = co_await read_from_master(self->control_);
      WireReader reader(bytes);
      if (reader.uint32() != mux::kExitMessage) continue;
      reader.uint32();  // the session's id
      self->exit_code_ = reader.uint32();
      self->look_for_end();
    }
  } catch (const Error&) {
    boost::system::error_code ignored;
    self->control_.close(ignored);
    self->look_for_end();
  }
}

void Passenger::look_for_end() {
  if (is_closed_) return;
  if (!control_.is_open() && !outputs_[0].is_open() && !outputs_[1].is_open()) {
    // A master that exits closes the same descriptors, with output missing.
    links_.ask_master([self = shared_from_this()] {
      if (self->is_closed_) return;
      self->deliver_exit_code();
      if (self->is_session_) self->deliver(self->message(channel_message::kEof));
      self->deliver(self->message(channel_message::kClose));
      self->abort();
    });
  } else if (exit_code_) {
    timer_.expires_after(kSilenceAfterExit);
    timer_.async_wait([self = shared_from_this(), activity = ++activity_](const boost::system::error_code& cancelled) {
      if (!cancelled) self->confirm_silence(activity, kTripsAfterSilence);
    });
  }
}

// The silence may be that of the network.
void Passenger::confirm_silence(std::uint64_t activity, int trips) {
  // Without a window the silence is ours. add_window starts the timer again.
  if (is_closed_ || activity != activity_ || window_ == 0) return;
  if (trips == 0) return deliver_exit_code();
  links_.ask_host([self = shared_from_this(), activity, trips] { self->confirm_silence(activity, trips - 1); });
}

void Passenger::deliver_exit_code() {
  if (const auto code = std::exchange(exit_code_, std::nullopt)) {
    deliver(message(channel_message::kRequest).string("exit-status").byte(0).uint32(*code));
  }
}

void Passenger::deliver(const WireWriter& payload) const {
  if (!is_closed_) links_.deliver(payload.bytes());
}

void Passenger::add_window(std::uint32_t bytes) {
  window_ += bytes;
  window_grew_.wake_all();
  if (exit_code_) look_for_end();
}

void Passenger::write(std::string_view bytes) {
  pending_ += bytes;
  write_pending();
}

void Passenger::end_input() {
  // Closing a terminal would discard its input, and sshd ignores the end of a terminal's input anyway.
  input_ends_ = !has_terminal();
  write_pending();
}

void Passenger::write_pending() {
  if (is_writing_) return;
  const int input = input_.native_handle();
  if (!pending_.empty()) {
    const auto size = has_terminal() ? ::write(input, pending_.data(), pending_.size())
                                     : send(input, pending_.data(), pending_.size(), MSG_NOSIGNAL);
    // Input that nobody reads any more is dropped, as a server does.
    const bool is_full = size < 0 && (errno == EAGAIN || errno == EINTR);
    const std::size_t taken = size >= 0 ? static_cast<std::size_t>(size) : is_full ? 0 : pending_.size();
    pending_.erase(0, taken);
    taken_ += static_cast<std::uint32_t>(taken);
    if (taken_ >= kWindow / 4) deliver(message(channel_message::kWindowAdjust).uint32(std::exchange(taken_, 0)));
  }
  if (pending_.empty()) {
    boost::system::error_code ignored;
    if (input_ends_) input_.close(ignored);
    return;
  }
  is_writing_ = true;
  input_.async_wait(Stream::wait_write, [self = shared_from_this()](const boost::system::error_code& error) {
    self->is_writing_ = false;
    if (!error) self->write_pending();
  });
}

void Passenger::close() {
  if (is_closed_) return;
  deliver(message(channel_message::kClose));
  if (is_session_) return abort();
  // The master drops the input that it has not sent yet when the control socket is closed.
  is_closed_ = true;
  end_input();
  timer_.expires_after(kLinger);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code&) { self->abort(); });
}

void Passenger::abort() {
  is_closed_ = true;
  boost::system::error_code ignored;
  control_.close(ignored);
  input_.close(ignored);
  for (Stream& output : outputs_) output.close(ignored);
  timer_.cancel();
  window_grew_.abandon();
}

}  // namespace opshost::ssh
