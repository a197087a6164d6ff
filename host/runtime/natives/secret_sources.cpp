#include "host/runtime/natives/secret_sources.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <cstdlib>

#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/home.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/fiber/blocking.hpp"
#include "host/runtime/fiber/shared_descriptor.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost {

namespace {

constexpr std::size_t kLargest = std::size_t{1} << 20U;

std::vector<std::string> variable_names() {
  std::vector<std::string> names;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    names.emplace_back(text.substr(0, text.find('=')));
  }
  return names;
}

/// "0644".
std::string mode_text(mode_t mode) {
  std::string digits = "0000";
  for (std::size_t i = 0; i < 4; ++i) digits[3 - i] = static_cast<char>('0' + (mode >> (3 * i) & 7U));
  return digits;
}

void check_is_private(const std::string& path, const struct stat& status) {
  const auto refuse = [&](const std::string& problem) {
    throw Error("secret.not_private", printable(path) + ": " + problem).on(path);
  };
  if (!S_ISREG(status.st_mode)) refuse("it is not a regular file");
  if ((status.st_mode & 077U) != 0) {
    refuse("its mode is " + mode_text(status.st_mode & 07777U) + ", so others can read it; chmod 0600 " +
           printable(path));
  }
  if (status.st_uid != geteuid() && status.st_uid != 0) refuse("it belongs to another user, who can change it");
}

std::string read_all(int descriptor, const std::string& path) {
  std::string text;
  std::array<char, 4096> part;  // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it
  while (true) {
    const ssize_t got = ::read(descriptor, part.data(), part.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) throw Error("secret.not_readable", printable(path) + ": " + errno_text(errno)).on(path);
    if (got == 0) return text;
    text.append(part.data(), static_cast<std::size_t>(got));
    if (text.size() > kLargest) {
      throw Error("secret.too_large", printable(path) + ": it is longer than 1MiB, the limit for a secret").on(path);
    }
  }
}

std::string read_private_file(const std::string& path) {
  // O_NONBLOCK: do not hang on a fifo without a writer. Check the opened file, not its path, which may change
  // meanwhile.
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
  if (!file) {
    const bool is_missing = errno == ENOENT || errno == ENOTDIR;
    throw Error(is_missing ? "secret.not_found" : "secret.not_readable", printable(path) + ": " + errno_text(errno))
        .on(path);
  }
  struct stat status{};
  if (fstat(file.get(), &status) != 0) {
    throw Error("secret.not_readable", printable(path) + ": " + errno_text(errno)).on(path);
  }
  check_is_private(path, status);
  return read_all(file.get(), path);
}

std::vector<ReadSecret>& all_read() {
  static std::vector<ReadSecret> secrets;
  return secrets;
}

}  // namespace

const std::vector<ReadSecret>& read_secrets() { return all_read(); }

Secret note_source(Secret secret, const std::string& source) {
  const bool is_known = std::ranges::any_of(all_read(), [&](const ReadSecret& known) {
    return known.source == source && known.secret.reveal() == secret.reveal();
  });
  if (!is_known) all_read().push_back({source, secret});
  return secret;
}

Secret make_secret(std::string value, const std::string& origin) {
  if (value.ends_with('\n')) value.pop_back();
  if (value.ends_with('\r')) value.pop_back();
  if (value.empty()) throw Error("secret.empty", origin + " gave an empty secret").on(origin);
  return {std::move(value), origin};
}

Secret secret_from_environment(const std::string& name) {
  const char* value = !name.contains('\0') ? std::getenv(name.c_str()) : nullptr;
  if (value == nullptr || *value == '\0') {
    throw Error("secret.not_found",
                value == nullptr
                    ? "the environment has no variable " + printable(name) + did_you_mean(name, variable_names())
                    : "the variable " + printable(name) + " of the environment is empty");
  }
  return note_source({value, "env " + name}, "env " + name);
}

Awaitable<Secret> secret_from_file(Call& call, std::string path) {
  if (path.empty() || path.contains('\0')) {
    throw Error("usage.argument", "argument 1 \"path\": " + describe(Value(path)) + " is not a path");
  }
  const std::string origin = "file " + printable(path);
  auto work = [path = std::move(path)] { return read_private_file(in_home(path)); };
  auto text = co_await call.blocking().run_file_work(call, std::move(work));
  // Notepad and PowerShell write byte order marks. Bytes that cannot be decoded are kept: the secret is then binary.
  if (auto decoded = text; has_byte_order_mark(text) && !decode_text(decoded, OtherBytes::keep)) text = decoded;
  // A password would silently get them as its last characters. A key of several lines may have them.
  const auto line_end = text.find('\n');
  if (line_end != std::string::npos && line_end + 1 < text.size() &&
      text.find_first_not_of(" \t\r\n", line_end) == std::string::npos) {
    throw Error("secret.blank_lines", origin + " has blank lines after its only line").on(origin);
  }
  co_return note_source(make_secret(std::move(text), origin), origin);
}

Awaitable<Secret> secret_from_person(Call& call, std::string question) {
  auto prompter = Prompter::open();
  if (!prompter) {
    throw Error("answer.needed", "\"" + printable(question) + "\" needs a person's answer, and there is no terminal; " +
                                     "ops.secret.env, .file and .command need neither");
  }
  std::optional<std::string> line;
  {
    const TerminalHeld held(standard_error().drawing());
    // Wait on the loop, so that Ctrl-C restores the terminal's echo.
    auto terminal = copy_for_waiting(call.executor(), prompter->descriptor());
    const auto on_stop = call.stop().on_stop([&terminal] {
      boost::system::error_code ignored;
      terminal.cancel(ignored);
    });
    const HiddenInput hidden(prompter->descriptor());
    prompter->show(printable(question) + ": ");
    boost::system::error_code error;
    co_await terminal.async_wait(asio::posix::stream_descriptor::wait_read,
                                 asio::redirect_error(asio::use_awaitable, error));
    if (call.stop().stopped()) {
      prompter->show("\n");
      throw Error("cancelled", "nobody answered");
    }
    line = prompter->read_line();
  }
  if (!line) throw Error("answer.needed", "\"" + printable(question) + "\" was not answered");
  co_return note_source(make_secret(std::move(*line), "a person's input"), "input " + printable(question));
}

}  // namespace opshost
