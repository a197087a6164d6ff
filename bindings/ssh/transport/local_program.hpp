#pragma once
// A program on this machine that carries a connection: a ProxyCommand, or the OpenSSH client.
#include <sys/types.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/fiber/asio.hpp"

namespace opshost::ssh {

/// Runs in a session of its own, so it gets no Ctrl-C and cannot use the terminal. It ends with this object, together
/// with its child processes. If opshost is killed, the kernel kills it. Belongs to the loop's thread.
class LocalProgram {
 public:
  struct Start {
    std::vector<std::string> argv;
    std::vector<std::string> environment{};  ///< "NAME=value", in addition to ours
    Descriptor stream{};                     ///< its stdin and stdout; empty: /dev/null
    /// Gets each line of stderr. False: leave the line out of last_output().
    std::function<bool(std::string_view)> on_line{};
  };
  /// Throws Error("ssh.config") if the program is not installed, Error("ssh.system") if it cannot be started.
  static std::shared_ptr<LocalProgram> start(const asio::any_io_executor& executor, Start start);

  LocalProgram(const asio::any_io_executor& executor, pid_t pid, Descriptor errors);
  ~LocalProgram() { end(); }
  LocalProgram(const LocalProgram&) = delete;
  LocalProgram& operator=(const LocalProgram&) = delete;

  /// Sends SIGHUP, as ssh does to its ProxyCommand, and SIGKILL a second later. Returns at once.
  void end();
  [[nodiscard]] bool has_exited() const;
  /// Its last lines as one line that is safe for a terminal; empty: it wrote nothing.
  std::string last_output();
  /// Adds what it writes to stdout before a server's identification to last_output(). The text may still grow.
  void show_stdout(std::shared_ptr<const std::string> text) { stdout_ = std::move(text); }

 private:
  static void watch(const std::shared_ptr<LocalProgram>& self);
  /// False at the end of stderr.
  bool read_errors();
  void keep(std::string_view line);

  pid_t pid_;
  asio::posix::stream_descriptor errors_;
  std::function<bool(std::string_view)> on_line_;
  std::string unfinished_;
  std::vector<std::string> lines_;
  std::shared_ptr<const std::string> stdout_;
};

/// Connected Unix sockets. The first one is non-blocking. Throws Error("ssh.system").
std::pair<Descriptor, Descriptor> socket_pair();

}  // namespace opshost::ssh
