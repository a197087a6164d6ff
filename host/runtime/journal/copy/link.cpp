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

std::vector<std::string> ssh_words(const std::string& target, const std::string& run_id) {
  const auto colon = target.find(":/");
  const auto program = colon == std::string::npos ? std::string("opshost") : target.substr(colon + 1);
  // No terminal, no agent, no forwarded ports and no questions, whatever ~/.ssh/config wants for a person's login.
  return {"ssh",
          "-Tax",
          "-oBatchMode=yes",
          "-oClearAllForwardings=yes",
          "-oConnectTimeout=10",
          "--",
          target.substr(0, colon),
          shell_word(program) + " journal-copy " + shell_word(run_id)};
}

}  // namespace

CopyLink::CopyLink(std::string target, const std::string& run_id)
    : target_(std::move(target)), complaints_(unnamed_file()) {
  std::array<int, 2> ends{};
  if (!complaints_ || ::pipe2(ends.data(), O_CLOEXEC) != 0) fail("cannot be reached: " + errno_text(errno));
  const Descriptor input(ends[0]);
  to_ = Descriptor(ends[1]);
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) fail("cannot be reached: " + errno_text(errno));
  from_ = Descriptor(ends[0]);
  const Descriptor output(ends[1]);
  if (::fcntl(to_.get(), F_SETFL, O_NONBLOCK) != 0) fail("cannot be reached: " + errno_text(errno));
  pid_t child = 0;
  const int failure = spawn_ssh(child, ssh_words(target_, run_id), {input.get(), output.get(), complaints_.get()});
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

void CopyLink::fail(const std::string& what) {
  end_ssh();
  std::string said(4096, '\0');
  const auto size = complaints_ ? ::pread(complaints_.get(), said.data(), said.size(), 0) : 0;
  said.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  std::erase(said, '\r');
  throw Error("journal.copy_lost",
              "the copy of the journal on " + target_ + " " + what + (said.empty() ? "" : what_it_wrote({}, said)));
}

// ssh closes its pipes before it has written why, so it gets the time to end by itself.
void CopyLink::fail_with_ssh() {
  to_.reset();
  const auto until = LinkClock::now() + kPatience;
  while (ssh_ != 0 && LinkClock::now() < until) {
    if (::waitpid(ssh_, nullptr, WNOHANG) != 0) ssh_ = 0;
    if (ssh_ != 0) std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  fail("cannot be reached");
}

void CopyLink::send(std::string_view text) {
  while (!text.empty()) {
    if (!is_ready(to_, POLLOUT, LinkClock::now() + kPatience)) fail("has accepted no data for 20s");
    if (write_available(to_.get(), text) != 0) fail_with_ssh();
  }
}

std::string CopyLink::answer() {
  const auto until = LinkClock::now() + kPatience;
  while (true) {
    if (const auto end = received_.find('\n'); end != std::string::npos) {
      const auto line = received_.substr(0, end);
      received_.erase(0, end + 1);
      if (const auto at = line.find(kCopyAnswer); at != std::string::npos) return line.substr(at + kCopyAnswer.size());
      continue;
    }
    if (LinkClock::now() > until || !is_ready(from_, POLLIN, until)) fail("has not answered for 20s");
    std::array<char, 512> part{};
    const auto size = ::read(from_.get(), part.data(), part.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) fail_with_ssh();
    received_.append(part.data(), static_cast<std::size_t>(size));
  }
}

}  // namespace opshost::journal
