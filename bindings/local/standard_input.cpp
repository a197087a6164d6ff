#include "bindings/local/standard_input.hpp"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string_view>
#include <utility>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/stdin_use.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/size.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/fiber/shared_descriptor.hpp"

namespace opshost::local {

namespace {

/// One for the process, so that a script can read some lines and then the rest.
struct StdinBuffer {
  std::string bytes;
  std::size_t taken = 0;     ///< the bytes before it have been returned
  std::size_t searched = 0;  ///< so many unread bytes have no line break
  bool has_ended = false;
  bool is_at_start = true;

  [[nodiscard]] std::string_view unread() const { return std::string_view(bytes).substr(taken); }
};

StdinBuffer& stdin_buffer() {
  static StdinBuffer buffer;
  return buffer;
}

void check_stdin_has_data() {
  if (stdin_has_code())
    throw Error("local.no_stdin", "standard input has the Lua code itself; put the code into a file, or use `eval`");
  if (is_terminal(STDIN_FILENO))
    throw Error("local.no_stdin", "standard input is a terminal; pipe the input into opshost, or add < FILE");
}

/// Appends what has arrived, or waits until something does. The descriptor is shared with other processes, so it stays
/// blocking, and is only read when it is ready.
Awaitable<void> fill_stdin_buffer(Call& call) {
  constexpr std::size_t kPiece = 64UL * 1024;
  if (call.stop().stopped()) throw Error("cancelled", "reading standard input was stopped");
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  if (::poll(&input, 1, 0) <= 0) {
    call.saw("standard input is still open");
    auto copy = copy_for_waiting(call.executor(), STDIN_FILENO);
    const auto reaction = call.stop().on_stop([&copy] { copy.cancel(); });
    co_await copy.async_wait(asio::posix::stream_descriptor::wait_read, asio::use_awaitable);
    co_return;
  }
  auto& buffer = stdin_buffer();
  buffer.bytes.erase(0, std::exchange(buffer.taken, 0));
  const auto before = buffer.bytes.size();
  buffer.bytes.resize(before + kPiece);
  const auto count = ::read(STDIN_FILENO, buffer.bytes.data() + before, kPiece);
  const int problem = errno;
  buffer.bytes.resize(before + (count > 0 ? static_cast<std::size_t>(count) : 0));
  buffer.has_ended = count == 0;
  if (count < 0 && problem != EINTR && problem != EAGAIN)
    throw Error("local.system", "cannot read standard input: " + errno_text(problem));
}

std::string_view without_byte_order_mark(std::string_view line) {
  if (line.starts_with(kUtf8Mark)) return line.substr(kUtf8Mark.size());
  if (!has_byte_order_mark(line)) return line;
  throw Error("local.no_stdin", "standard input is UTF-16; convert it: iconv -f UTF-16 -t UTF-8");
}

Awaitable<std::optional<std::string>> next_stdin_line(Call& call, Size max_size) {
  auto& buffer = stdin_buffer();
  auto end = buffer.unread().find('\n', buffer.searched);
  while (end == std::string_view::npos && !buffer.has_ended && buffer.unread().size() <= max_size.bytes) {
    buffer.searched = buffer.unread().size();
    co_await fill_stdin_buffer(call);
    end = buffer.unread().find('\n', buffer.searched);
  }
  if (buffer.unread().empty()) co_return std::nullopt;
  auto line = buffer.unread().substr(0, end);
  if (line.size() > max_size.bytes) {
    throw Error("local.too_large",
                "a line of standard input is longer than " + format_size(max_size) + "; raise max_size");
  }
  buffer.searched = 0;
  buffer.taken += line.size() + (end == std::string_view::npos ? 0 : 1);
  if (std::exchange(buffer.is_at_start, false)) line = without_byte_order_mark(line);
  if (line.ends_with('\r')) line.remove_suffix(1);
  co_return std::string(line);
}

}  // namespace

Awaitable<std::string> read_stdin(Call& call, StdinOptions options) {
  check_stdin_has_data();
  auto& buffer = stdin_buffer();
  while (!buffer.has_ended && buffer.unread().size() <= options.max_size.bytes) co_await fill_stdin_buffer(call);
  if (buffer.unread().size() > options.max_size.bytes) {
    throw Error("local.too_large", "standard input is longer than " + format_size(options.max_size) +
                                       "; raise max_size, or read it with local.stdin_lines");
  }
  buffer.is_at_start = false;
  buffer.searched = 0;
  buffer.bytes.erase(0, std::exchange(buffer.taken, 0));
  co_return std::exchange(buffer.bytes, {});
}

Awaitable<Stream<std::string>> stdin_lines(Call& /*call*/, StdinOptions options) {
  check_stdin_has_data();
  co_return Stream<std::string>([max_size = options.max_size](Call& step) { return next_stdin_line(step, max_size); });
}

}  // namespace opshost::local
