#include "bindings/ssh/config/this_machine.hpp"

#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <pwd.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/account.hpp"
#include "host/runtime/base/os/exit_codes_kept.hpp"
#include "host/runtime/base/os/signals_held.hpp"
#include "host/runtime/base/os/unnamed_file.hpp"

namespace opshost::ssh {

namespace {

/// Like OpenSSH: whoever can write the file controls where we connect, and what `Match exec` runs.
void check_writers(const std::string& path) {
  struct stat info{};
  if (stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return;
  const std::string begin = path + ": ssh_config controls the target host and user, and ";
  if (info.st_uid != 0 && info.st_uid != getuid()) {
    throw Error("ssh.config", begin + "this file belongs to another user (uid " + std::to_string(info.st_uid) +
                                  "): chown it to yourself or root");
  }
  if ((info.st_mode & 022U) == 0) return;
  std::array<char, 8> mode{};
  (void)snprintf(mode.data(), mode.size(), "%04o", info.st_mode & 07777U);
  throw Error("ssh.config", begin + "others may write this file (mode " + mode.data() + "): chmod go-w " + path);
}

std::optional<std::string> read_config_text(const std::string& path, bool guarded) {
  if (guarded) check_writers(path);
  return read_text(path);
}

std::optional<std::string> home_of(const std::string& user) {
  passwd entry{};
  passwd* found = nullptr;
  std::string buffer(1024, '\0');
  int error = 0;
  while ((error = getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found)) == ERANGE) {
    buffer.resize(buffer.size() * 2);
  }
  return found == nullptr ? std::nullopt : std::optional<std::string>(found->pw_dir);
}

/// Runs in the child: only async-signal-safe functions are allowed.
[[noreturn]] void become_shell(const char* shell, const char* line, int output, unsigned seconds) {
  setsid();  // Ctrl-C must reach only opshost, and the program must not prompt on the terminal
  const int null = open("/dev/null", O_RDONLY);
  dup2(null, STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(output, STDERR_FILENO);
  struct sigaction action = {};
  action.sa_handler = SIG_DFL;
  for (int number = 1; number < NSIG; ++number) sigaction(number, &action, nullptr);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  alarm(seconds);  // survives the exec
  execl(shell, shell, "-c", line, nullptr);
  raise(SIGKILL);
  _exit(127);
}

ProgramAnswer run_line(const std::string& line, Duration patience) {
  const char* const named = std::getenv("SHELL");
  const std::string shell = named == nullptr || *named == '\0' ? "/bin/sh" : named;
  const Descriptor output = unnamed_file();
  const auto refuse = [&](const std::string& why) { return Error("ssh.config", describe(Value(line)) + " " + why); };
  if (!output) throw refuse("cannot be run: " + errno_text(errno));
  if (access(shell.c_str(), X_OK) != 0) throw refuse("cannot be run by " + shell + " (SHELL): " + errno_text(errno));
  const auto seconds = std::max<std::int64_t>(std::chrono::ceil<std::chrono::seconds>(patience).count(), 1);
  keep_exit_codes();
  pid_t pid = 0;
  {
    const SignalsHeld held;  // blocks signals, so that none of our handlers runs in the child
    pid = fork();
    if (pid == 0) become_shell(shell.c_str(), line.c_str(), output.get(), static_cast<unsigned>(seconds));
  }
  if (pid < 0) throw refuse("cannot be run: " + errno_text(errno));
  int status = 0;
  while (waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) throw refuse("has an unknown exit status: " + errno_text(errno));
  }
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM) {
    throw refuse("had not ended after " + std::to_string(seconds) + "s (connect_timeout)");
  }
  if (!WIFEXITED(status)) throw refuse("was ended by signal " + std::to_string(WTERMSIG(status)));
  ProgramAnswer answer{WEXITSTATUS(status), {}};
  std::array<char, 4096> buffer{};
  const auto size = pread(output.get(), buffer.data(), buffer.size(), 0);
  if (size > 0) answer.output.assign(buffer.data(), static_cast<std::size_t>(size));
  return answer;
}

std::vector<std::string> own_addresses() {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0)
    throw Error("ssh.system", "the network interfaces cannot be listed: " + errno_text(errno));
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owned(list, &freeifaddrs);
  std::vector<std::string> addresses;
  for (const ifaddrs* one = list; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & IFF_UP) == 0) continue;
    const int family = one->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(one->ifa_addr, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0) {
      addresses.emplace_back(text.data());
    }
  }
  return addresses;
}

std::optional<std::string> look_up(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_CANONNAME;
  addrinfo* list = nullptr;
  if (getaddrinfo(name.c_str(), nullptr, &hints, &list) != 0) return std::nullopt;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owned(list, &freeaddrinfo);
  return std::string(list->ai_canonname == nullptr ? "" : list->ai_canonname);
}

}  // namespace

ThisMachine this_machine(bool may_wait, Duration patience) {
  const auto account = own_account();
  std::array<char, HOST_NAME_MAX + 1> name{};
  gethostname(name.data(), name.size() - 1);
  ThisMachine machine{.home = account.home, .user = account.name, .uid = geteuid(), .name = name.data()};
  machine.read = read_config_text;
  machine.home_of = home_of;
  machine.addresses = own_addresses;
  machine.run = [may_wait, patience](const std::string& line) {
    if (!may_wait) throw HasToWait();
    return run_line(line, patience);
  };
  machine.look_up = [may_wait](const std::string& host) {
    if (!may_wait) throw HasToWait();
    return look_up(host);
  };
  return machine;
}

std::optional<std::string> read_text(const std::string& path) {
  const Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK));
  if (!file) return std::nullopt;
  struct stat info{};
  if (fstat(file.get(), &info) != 0) return std::nullopt;
  const bool is_null = S_ISCHR(info.st_mode) && path == "/dev/null";
  if (!S_ISREG(info.st_mode) && !is_null) {
    errno = S_ISDIR(info.st_mode) ? EISDIR : ENODEV;
    return std::nullopt;
  }
  std::string text;
  std::array<char, 16384> buffer{};
  for (;;) {
    const auto size = read(file.get(), buffer.data(), buffer.size());
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return std::nullopt;
    if (size == 0) return text;
    text.append(buffer.data(), static_cast<std::size_t>(size));
  }
}

// NOLINTNEXTLINE(clang-analyzer-unix.Errno): it is what read_text left there
std::string why_unread() { return errno == ENODEV ? std::string("it is not a regular file") : errno_text(errno); }

}  // namespace opshost::ssh
