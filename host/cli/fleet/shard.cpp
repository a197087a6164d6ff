// opshost shard wait|serve|idle: the programs in a pod of a fleet. Its coordinator starts them.
//
// - wait is the pod's main program. It does no work, so a pod that nobody serves, or a second one, is harmless.
// - serve runs a shard in a child process, and speaks for it on stdin and stdout (journal/fleet/messages.hpp).
// - idle ends when no shard runs in this pod.
//
// The shard does not run as the main program, whose output the node would keep as the pod's log.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <thread>

#include "host/cli/commands.hpp"
#include "host/cli/fleet/shard_run.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/os/exit_codes_kept.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/journal/copy/link.hpp"
#include "host/runtime/journal/fleet/pod_folder.hpp"
#include "host/runtime/journal/store/file_lock.hpp"

namespace opshost::cli {

namespace {

using journal::Message;

/// A pod that nobody has served for this long ends, so the Job of a lost coordinator does not stay for ever.
constexpr auto kPodPatience = std::chrono::minutes(10);
constexpr auto kBetweenLooks = std::chrono::milliseconds(100);

[[noreturn]] void pod_failure(const std::string& what) { throw Error("fleet.pod", what + ": " + errno_text(errno)); }

Descriptor touch(const char* path) {
  Descriptor file(::open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!file) pod_failure(std::string("cannot write ") + path);
  return file;
}

bool is_pod_idle() { return journal::take_lock(touch(journal::kPodLock), journal::kPodLock); }

/// The lease of an earlier shard limits this wait.
Descriptor lock_pod() {
  auto file = touch(journal::kPodLock);
  while (!journal::take_lock(file, journal::kPodLock)) std::this_thread::sleep_for(kBetweenLooks);
  return file;
}

int wait_in_pod() {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGTERM);
  ::pthread_sigmask(SIG_BLOCK, &ends, nullptr);
  const timespec pause{.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(kBetweenLooks).count()};
  auto last_work = std::chrono::steady_clock::now();
  while (::sigtimedwait(&ends, nullptr, &pause) != SIGTERM) {
    if (!is_pod_idle()) {
      last_work = std::chrono::steady_clock::now();
    } else if (::access(journal::kPodDismissed, F_OK) == 0 ||
               std::chrono::steady_clock::now() > last_work + kPodPatience) {
      return 0;
    }
  }
  // The hosts in progress get the pod's time of grace. The exit code makes the Job replace the pod.
  touch(journal::kPodDeleted);
  lock_pod();
  return 128 + SIGTERM;
}

struct PipeEnds {
  Descriptor reading;
  Descriptor writing;
};

PipeEnds new_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) pod_failure("cannot make a pipe");
  return {.reading = Descriptor(ends[0]), .writing = Descriptor(ends[1])};
}

/// Empty: the end.
std::string read_piece(int descriptor) {
  std::string piece(64UL * 1024, '\0');
  ssize_t size = 0;
  while ((size = ::read(descriptor, piece.data(), piece.size())) < 0 && errno == EINTR) {
  }
  piece.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return piece;
}

/// The connection to the coordinator. SIGALRM ends this process when the lease has run out, wherever it blocks, and the
/// kernel then kills the shard.
class Coordinator {
 public:
  Coordinator() {
    (void)::signal(SIGALRM, SIG_DFL);
    renew_lease();
  }

  static void send(const Message& message) {
    if (write_all(STDOUT_FILENO, message.encoded()) != 0) is_gone();
  }
  /// Blocks until there are bytes.
  void read() {
    const auto piece = read_piece(STDIN_FILENO);
    if (piece.empty()) is_gone();
    renew_lease();
    reader_.feed(piece);
  }
  /// The next message of those that are read.
  std::optional<Message> next() {
    auto message = reader_.next();
    for (; message && message->word == "alive"; message = reader_.next()) send(*message);
    return message;
  }
  Message receive() {
    while (true) {
      if (auto message = next()) return std::move(*message);
      read();
    }
  }

 private:
  static void renew_lease() { ::alarm(journal::kShardLease.count()); }
  [[noreturn]] static void is_gone() { throw Error("fleet.lost", "the coordinator has closed the connection"); }

  journal::MessageReader reader_;
};

/// The ends of the pipes that the parent of the shard has.
struct ShardProcess {
  pid_t pid = 0;
  Descriptor answers;
  std::array<Descriptor, 3> outputs;  ///< requests of the journal's copy, stdout, stderr
};

void obey(const Message& message, const ShardProcess& shard) {
  // A shard that has ended needs no answer.
  if (message.word == "synced") (void)write_all(shard.answers.get(), std::string(journal::kCopyAnswer) + "synced\n");
  if (message.word == "interrupt") ::kill(shard.pid, SIGINT);
  if (message.word == "stop" || message.word == "interrupt") touch(journal::kPodStop);
}

/// Returns when the shard has closed its outputs.
void relay(Coordinator& coordinator, ShardProcess& shard) {
  journal::MessageReader requests;
  while (shard.outputs[0] || shard.outputs[1] || shard.outputs[2]) {
    while (const auto message = coordinator.next()) obey(*message, shard);
    std::array<pollfd, 4> ready{};
    for (std::size_t i = 0; i < ready.size(); ++i)
      ready.at(i) = {
          .fd = i < shard.outputs.size() ? shard.outputs.at(i).get() : STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(ready.data(), ready.size(), -1) < 0 && errno != EINTR) pod_failure("cannot wait for the shard");
    if (ready.back().revents != 0) coordinator.read();
    for (std::size_t i = 0; i < shard.outputs.size(); ++i) {
      if (ready.at(i).revents == 0) continue;
      const auto piece = read_piece(ready.at(i).fd);
      if (piece.empty()) shard.outputs.at(i).reset();
      if (i == 0) requests.feed(piece);
      if (i != 0) Coordinator::send({.word = i == 1 ? "out" : "err", .text = piece});
    }
    while (const auto request = requests.next()) Coordinator::send(*request);
  }
}

void tell_end(Coordinator& coordinator, pid_t shard) {
  int status = 0;
  while (::waitpid(shard, &status, 0) < 0) {
    if (errno != EINTR) pod_failure("cannot wait for the shard");
  }
  const auto how =
      WIFEXITED(status) ? std::to_string(WEXITSTATUS(status)) : "signal " + std::to_string(WTERMSIG(status));
  Coordinator::send({.word = "exit", .text = how});
  if (!WIFEXITED(status)) return;
  // The end of the pod would cut off what is still on its way to the coordinator.
  while (coordinator.receive().word != "bye") {
  }
  touch(journal::kPodDismissed);
}

int serve_shard(const Modules& modules) {
  // The shard inherits the lock, so it is free only when both processes have ended.
  const auto lock = lock_pod();
  Coordinator coordinator;
  Coordinator::send({.word = "hello", .text = std::string(build_info().version)});
  ShardSupplies supplies;
  while (supplies.take(coordinator.receive())) {
  }
  auto answers = new_pipe();
  std::array outputs{new_pipe(), new_pipe(), new_pipe()};
  keep_exit_codes();
  const pid_t parent = ::getpid();
  ShardProcess shard{.pid = ::fork(), .answers = std::move(answers.writing), .outputs = {}};
  if (shard.pid < 0) pod_failure("cannot start the shard");
  if (shard.pid == 0) {
    if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(1);
    // Its stdin is a pipe that has ended.
    if (::dup2(new_pipe().reading.get(), STDIN_FILENO) < 0 || ::dup2(outputs[1].writing.get(), STDOUT_FILENO) < 0 ||
        ::dup2(outputs[2].writing.get(), STDERR_FILENO) < 0)
      pod_failure("cannot start the shard");
    return supplies.run(modules, std::move(outputs[0].writing), std::move(answers.reading));
  }
  for (std::size_t i = 0; i < outputs.size(); ++i) {
    outputs.at(i).writing.reset();
    shard.outputs.at(i) = std::move(outputs.at(i).reading);
  }
  relay(coordinator, shard);
  tell_end(coordinator, shard.pid);
  return 0;
}

int shard(const std::string& what, const Modules& modules) {
  if (::access(journal::kPodFolder, W_OK) != 0 || (what != "wait" && what != "serve" && what != "idle"))
    throw Error("usage.argument",
                "only `opshost run --on` starts this command, in its pods; see `opshost help fleets`");
  if (what == "wait") return wait_in_pod();
  if (what == "serve") return serve_shard(modules);
  lock_pod();
  return 0;
}

}  // namespace

Command shard_command(const Modules& modules) {
  return {.name = "shard",
          .summary = "work in a pod of a fleet; `run --on` starts this there",
          .arguments = "WHAT",
          .required_arguments = 1,
          .run = [modules](const std::vector<std::string>& arguments) {
            try {
              return shard(arguments.front(), modules);
            } catch (const std::filesystem::filesystem_error& error) {
              throw Error("fleet.pod",
                          "cannot use " + error.path1().string() + " in the pod: " + error.code().message());
            }
          }};
}

}  // namespace opshost::cli
