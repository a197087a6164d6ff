#include "host/runtime/journal/copy/link.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <sstream>
#include <thread>
#include <vector>

#include "host/runtime/base/command.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/exit_codes_kept.hpp"
#include "host/runtime/base/os/unnamed_file.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::journal {

namespace {

using LinkClock = std::chrono::steady_clock;

/// For an answer, and for each piece of a text that is sent.
constexpr auto kPatience = std::chrono::seconds(20);
constexpr auto kPatienceAtEnd = std::chrono::seconds(2);

/// False: not ready in time.
bool is_ready(const Descriptor& descriptor, short what, LinkClock::time_point until) {
  while (true) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(until - LinkClock::now()).count();
    pollfd wanted{.fd = descriptor.get(), .events = what, .revents = 0};
    const int found = ::poll(&wanted, 1, static_cast<int>(std::max<std::int64_t>(left, 0)));
    if (found >= 0 || errno != EINTR) return found > 0;
  }
}

/// Returns 0, or the errno. The child has a process group of its own: after Ctrl-C the run still records its end.
int spawn_ssh(pid_t& child, std::vector<std::string> words, const std::array<int, 3>& streams) {
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  int number = STDIN_FILENO;
  for (const int stream : streams) ::posix_spawn_file_actions_adddup2(&files, stream, number++);
  posix_spawnattr_t how;
  ::posix_spawnattr_init(&how);
  // The signals of this thread are blocked, for the watchdog.
  sigset_t none;
  sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&how, &none);
  ::posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  keep_exit_codes();
  const int failure = ::posix_spawnp(&child, arguments[0], &files, &how, arguments.data(), environ);
  ::posix_spawnattr_destroy(&how);
  ::posix_spawn_file_actions_destroy(&files);
  return failure;
}

/// Empty: the one in the PATH.
std::string program_of(const CopyMachine& machine) {
  const auto colon = machine.target.find(":/");
  return colon == std::string::npos ? std::string() : machine.target.substr(colon + 1);
}

std::vector<std::string> with_login(std::vector<std::string> words, const CopyMachine& machine, std::string command) {
  const auto login =
      machine.login.empty() ? std::vector{machine.target.substr(0, machine.target.find(":/"))} : machine.login;
  words.insert(words.end(), login.begin(), login.end() - 1);
  words.insert(words.end(), {"--", login.back(), std::move(command)});
  return words;
}

std::vector<std::string> ssh_words(const CopyMachine& machine) {
  const auto program = program_of(machine);
  // No terminal, no agent, no forwarded ports and no questions, whatever ~/.ssh/config wants for a person's login.
  return with_login({"ssh", "-Tax", "-oBatchMode=yes", "-oClearAllForwardings=yes", "-oConnectTimeout=10"}, machine,
                    shell_word(program.empty() ? "opshost" : program) + " journal-copy " + kCopyProtocol);
}

std::string install_command(const CopyMachine& machine) {
  const auto program = program_of(machine);
  const auto install = program.empty() ? "sudo install -m 755 /dev/stdin /usr/local/bin/opshost"
                                       : "install -D -m 755 /dev/stdin " + shell_word(program);
  std::string line;
  for (const auto& word : with_login({"ssh"}, machine, install)) line += shell_word(word) + " ";
  std::error_code ignored;
  return line + "<" + shell_word(std::filesystem::read_symlink("/proc/self/exe", ignored).string());
}

}  // namespace

std::string copy_request(const std::string& word, std::string_view body, const std::string& names) {
  return (word + " " + std::to_string(body.size()) + (names.empty() ? "" : " " + names) + "\n").append(body);
}

CopyLink::CopyLink(CopyMachine machine) : machine_(std::move(machine)), complaints_(unnamed_file()) {
  std::array<int, 2> ends{};
  if (!complaints_ || ::pipe2(ends.data(), O_CLOEXEC) != 0) fail("cannot be reached: " + errno_text(errno));
  const Descriptor input(ends[0]);
  to_ = Descriptor(ends[1]);
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) fail("cannot be reached: " + errno_text(errno));
  from_ = Descriptor(ends[0]);
  const Descriptor output(ends[1]);
  if (::fcntl(to_.get(), F_SETFL, O_NONBLOCK) != 0) fail("cannot be reached: " + errno_text(errno));
  pid_t child = 0;
  const int failure = spawn_ssh(child, ssh_words(machine_), {input.get(), output.get(), complaints_.get()});
  if (failure != 0) fail("needs the program ssh on this machine: " + errno_text(failure));
  ssh_ = child;
}

CopyLink::~CopyLink() {
  to_.reset();
  // The receiver has answered everything, so the next event is its end.
  if (ssh_ != 0) (void)is_ready(from_, POLLIN, LinkClock::now() + kPatienceAtEnd);
  end_ssh();
}

void CopyLink::end_ssh() {
  if (ssh_ == 0) return;
  ::kill(ssh_, SIGKILL);
  while (::waitpid(ssh_, nullptr, 0) < 0 && errno == EINTR) {
  }
  ssh_ = 0;
}

std::string CopyLink::complaints() const {
  std::string said(4096, '\0');
  const auto size = complaints_ ? ::pread(complaints_.get(), said.data(), said.size(), 0) : 0;
  said.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  std::erase(said, '\r');
  return said;
}

void CopyLink::fail(const std::string& what) {
  end_ssh();
  const auto said = complaints();
  throw Error("journal.copy_lost",
              "the copy of the journal on " + target() + " " + what + (said.empty() ? "" : what_it_wrote({}, said)));
}

void CopyLink::not_understood(const std::string& line) {
  fail("answers \"" + one_line(line, 80) + "\", which is not understood");
}

// ssh closes its pipes before it has written why, so it gets the time to end by itself.
void CopyLink::fail_with_ssh() {
  constexpr int kNotFound = 127;
  to_.reset();
  const auto until = LinkClock::now() + kPatience;
  int status = 0;
  while (ssh_ != 0 && LinkClock::now() < until) {
    if (::waitpid(ssh_, &status, WNOHANG) != 0) ssh_ = 0;
    if (ssh_ != 0) std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  const bool is_missing = WIFEXITED(status) && WEXITSTATUS(status) == kNotFound;
  const bool is_old = complaints().contains("is not the id of a run");
  if (greeting_ || (!is_missing && !is_old)) fail("cannot be reached");
  complaints_.reset();
  fail(std::string(is_old ? "needs a newer opshost there" : "needs opshost there") +
       "; to install this one: " + install_command(machine_));
}

void CopyLink::send(std::string_view text) {
  while (!text.empty()) {
    if (!is_ready(to_, POLLOUT, LinkClock::now() + kPatience)) fail("has accepted no data for 20s");
    if (write_available(to_.get(), text) != 0) fail_with_ssh();
  }
}

void CopyLink::receive() {
  if (!is_ready(from_, POLLIN, LinkClock::now() + kPatience)) fail("has not answered for 20s");
  std::array<char, 16384> part{};
  const auto size = ::read(from_.get(), part.data(), part.size());
  if (size < 0 && errno == EINTR) return;
  if (size <= 0) fail_with_ssh();
  received_.append(part.data(), static_cast<std::size_t>(size));
}

std::string CopyLink::next_line() {
  const auto until = LinkClock::now() + kPatience;
  while (true) {
    if (const auto end = received_.find('\n'); end != std::string::npos) {
      const auto line = received_.substr(0, end);
      received_.erase(0, end + 1);
      if (const auto at = line.find(kCopyAnswer); at != std::string::npos) return line.substr(at + kCopyAnswer.size());
      continue;
    }
    if (LinkClock::now() > until) fail("has not answered for 20s");
    receive();
  }
}

const CopyGreeting& CopyLink::greeting() {
  if (greeting_) return *greeting_;
  const auto line = next_line();
  std::istringstream words(line);
  std::string word;
  CopyGreeting said;
  if (!(words >> word >> said.format >> said.shares_variables >> said.place) || word != "hello") not_understood(line);
  words >> said.latest;
  return greeting_.emplace(std::move(said));
}

std::string CopyLink::answer() {
  (void)greeting();
  return next_line();
}

std::string CopyLink::text(std::size_t size) {
  while (received_.size() < size) receive();
  auto bytes = received_.substr(0, size);
  received_.erase(0, size);
  return bytes;
}

std::string CopyLink::request(const std::string& word, const std::string& body) {
  send(copy_request(word, body));
  const auto line = answer();
  std::istringstream words(line);
  std::string kind;
  std::size_t size = 0;
  std::string code;
  if (words >> kind >> size && kind == "text") return text(size);
  if (kind != "error" || !(words >> code)) not_understood(line);
  throw Error(code, text(size));
}

}  // namespace opshost::journal
