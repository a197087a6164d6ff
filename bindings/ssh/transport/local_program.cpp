#include "bindings/ssh/transport/local_program.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <thread>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/exit_codes_kept.hpp"
#include "host/runtime/base/os/signals_held.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/time.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kKeptLines = 4;
constexpr std::size_t kLongestProgramLine = 4096;
constexpr std::size_t kShownProgramLine = 200;

/// Does not reap the process, so its pid still names its process group.
bool is_zombie(pid_t pid) {
  siginfo_t info{};
  return waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

/// Without the blank ones.
std::vector<std::string_view> last_printed_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (lines.size() < kKeptLines) {
    text = text.substr(0, text.find_last_not_of(" \r\n") + 1);
    if (text.empty()) break;
    const std::size_t start = text.rfind('\n') + 1;
    lines.insert(lines.begin(), text.substr(start));
    text = text.substr(0, start);
  }
  return lines;
}

/// Reaps the programs that were told to end. The end of the loop waits for them.
class Reaper final : public asio::execution_context::service {
 public:
  // Boost 1.74 requires this member to find the service.
  static inline asio::execution_context::id id;  // NOLINT(readability-identifier-naming)

  explicit Reaper(asio::execution_context& context) : asio::execution_context::service(context) {}
  // Not in shutdown(): connections end their programs in theirs, in any order.
  ~Reaper() override {
    while (!reap()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  Reaper(const Reaper&) = delete;
  Reaper& operator=(const Reaper&) = delete;

  static Reaper& of(const asio::any_io_executor& executor) {
    return asio::use_service<Reaper>(asio::query(executor, asio::execution::context));
  }

  void add(const asio::any_io_executor& executor, pid_t pid) {
    ending_.emplace_back(pid, std::chrono::steady_clock::now() + kGrace);
    if (ending_.size() == 1 && !is_shut_down_) poll(executor);
  }

 private:
  static constexpr auto kGrace = std::chrono::seconds(1);
  static constexpr auto kPoll = std::chrono::milliseconds(20);

  void shutdown() override { is_shut_down_ = true; }

  void poll(const asio::any_io_executor& executor) {
    const auto timer = std::make_shared<asio::steady_timer>(executor, kPoll);
    timer->async_wait([this, timer, executor](const boost::system::error_code& cancelled) {
      if (!cancelled && !reap()) poll(executor);
    });
  }

  /// True if none is left.
  bool reap() {
    std::erase_if(ending_, [now = std::chrono::steady_clock::now()](const auto& program) {
      const auto& [pid, deadline] = program;
      if (now < deadline && !is_zombie(pid)) return false;
      kill(-pid, SIGKILL);
      // A program that has changed its user may survive the signal.
      return waitpid(pid, nullptr, WNOHANG) != 0 || now > deadline + kGrace;
    });
    return ending_.empty();
  }

  std::vector<std::pair<pid_t, std::chrono::steady_clock::time_point>> ending_;
  bool is_shut_down_ = false;
};

std::string program_path(const std::string& name) {
  if (name.contains('/')) {
    if (access(name.c_str(), X_OK) == 0) return name;
    throw Error("ssh.config", name + " cannot be run: " + errno_text(errno));
  }
  const char* const path = std::getenv("PATH");
  for (std::string_view rest = path == nullptr ? "/usr/bin:/bin" : path; !rest.empty();) {
    const std::string_view folder = rest.substr(0, rest.find(':'));
    rest.remove_prefix(std::min(folder.size() + 1, rest.size()));
    std::string file = std::string(folder) + "/" + name;
    if (!folder.empty() && access(file.c_str(), X_OK) == 0) return file;
  }
  throw Error("ssh.config", "the program " + name + " is not in PATH: install it");
}

std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::vector<std::string> with_own_environment(const std::vector<std::string>& added) {
  std::vector<std::string> all = added;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view own = *entry;
    const auto replaces = [name = own.substr(0, own.find('=') + 1)](const auto& one) { return one.starts_with(name); };
    if (std::ranges::none_of(added, replaces)) all.emplace_back(own);
  }
  return all;
}

/// Runs in the child: only async-signal-safe functions are allowed.
[[noreturn]] void become_program(const char* path, char** argv, char** environment, std::array<int, 2> streams,
                                 pid_t parent) {
  setsid();
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(127);
  dup2(streams[0], STDIN_FILENO);
  dup2(streams[0], STDOUT_FILENO);
  dup2(streams[1], STDERR_FILENO);
  closefrom(STDERR_FILENO + 1);
  struct sigaction action = {};
  action.sa_handler = SIG_DFL;
  for (int number = 1; number < NSIG; ++number) sigaction(number, &action, nullptr);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  execve(path, argv, environment);
  _exit(127);
}

}  // namespace

std::pair<Descriptor, Descriptor> socket_pair() {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    throw Error("ssh.system", "a socket cannot be created: " + errno_text(errno));
  }
  fcntl(ends[0], F_SETFL, O_NONBLOCK);
  return {Descriptor(ends[0]), Descriptor(ends[1])};
}

std::shared_ptr<LocalProgram> LocalProgram::start(const asio::any_io_executor& executor, Start start) {
  const std::string path = program_path(start.argv.front());
  std::vector<std::string> environment = with_own_environment(start.environment);
  std::vector<char*> argv = pointers_to(start.argv);
  std::vector<char*> variables = pointers_to(environment);
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) throw Error("ssh.system", "a pipe cannot be created: " + errno_text(errno));
  Descriptor errors(ends[0]);
  const Descriptor their_errors(ends[1]);
  fcntl(errors.get(), F_SETFL, O_NONBLOCK);
  if (!start.stream) start.stream = Descriptor(open("/dev/null", O_RDWR | O_CLOEXEC));
  Reaper::of(executor);  // cannot be created at the end of the loop
  keep_exit_codes();
  const pid_t parent = getpid();
  pid_t pid = 0;
  {
    const SignalsHeld held;  // blocks signals, so that none of our handlers runs in the child
    pid = fork();
    if (pid == 0) {
      become_program(path.c_str(), argv.data(), variables.data(), {start.stream.get(), their_errors.get()}, parent);
    }
  }
  if (pid < 0) throw Error("ssh.system", path + " cannot be started: " + errno_text(errno));
  auto program = std::make_shared<LocalProgram>(executor, pid, std::move(errors));
  program->on_line_ = std::move(start.on_line);
  watch(program);
  return program;
}

LocalProgram::LocalProgram(const asio::any_io_executor& executor, pid_t pid, Descriptor errors)
    : pid_(pid), errors_(executor, errors.release()) {}

void LocalProgram::end() {
  if (pid_ == 0) return;
  read_errors();
  // Without a process group it has not reached its exec yet.
  if (kill(-pid_, SIGHUP) != 0) kill(pid_, SIGKILL);
  Reaper::of(errors_.get_executor()).add(errors_.get_executor(), std::exchange(pid_, 0));
}

bool LocalProgram::has_exited() const { return pid_ == 0 || is_zombie(pid_); }

void LocalProgram::watch(const std::shared_ptr<LocalProgram>& self) {
  self->errors_.async_wait(asio::posix::stream_descriptor::wait_read,
                           [weak = std::weak_ptr(self)](const boost::system::error_code& error) {
                             const auto program = weak.lock();
                             if (program && !error && program->read_errors()) watch(program);
                           });
}

// One read of a pipe's capacity, so that a program that writes without end cannot block the loop.
bool LocalProgram::read_errors() {
  static thread_local std::array<char, 64U * 1024U> buffer;
  const auto size = ::read(errors_.native_handle(), buffer.data(), buffer.size());
  if (size <= 0) return size < 0 && (errno == EAGAIN || errno == EINTR);
  for (const char letter : std::string_view(buffer.data(), static_cast<std::size_t>(size))) {
    if (letter == '\n') {
      if (!on_line_ || on_line_(unfinished_)) keep(unfinished_);
      unfinished_.clear();
    } else if (letter != '\r' && unfinished_.size() < kLongestProgramLine) {
      unfinished_ += letter;
    }
  }
  return true;
}

void LocalProgram::keep(std::string_view line) {
  if (line.empty()) return;
  if (lines_.size() == kKeptLines) lines_.erase(lines_.begin());
  lines_.emplace_back(line);
}

std::string LocalProgram::last_output() {
  read_errors();
  std::string text;
  const auto add = [&text](std::string_view line) {
    line = line.substr(0, line.find_last_not_of(" \r\n") + 1);
    if (!line.empty()) text += (text.empty() ? "" : " | ") + one_line(line, kShownProgramLine);
  };
  if (stdout_) std::ranges::for_each(last_printed_lines(*stdout_), add);
  for (const std::string& line : lines_) add(line);
  add(unfinished_);
  return text;
}

}  // namespace opshost::ssh
