// The process in which a test runs a procedure, and the socket to it.
#include <fcntl.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <thread>

#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/test/test_natives.hpp"

// After asio.hpp, which prepares Boost's headers.
#include <boost/asio/posix/stream_descriptor.hpp>

namespace opshost::lua {

namespace {

constexpr int kChildsSocket = 3;

struct TestChild {
  TestChild(asio::io_context& io, Descriptor ours, pid_t started) : socket(io, ours.release()), pid(started) {}
  TestChild(const TestChild&) = delete;
  TestChild& operator=(const TestChild&) = delete;
  ~TestChild() { end(true); }

  int end(bool kills) {
    int status = 0;
    if (pid != 0 && kills) ::kill(pid, SIGKILL);
    while (pid != 0 && ::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    pid = 0;
    boost::system::error_code closed_before;
    socket.close(closed_before);
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  }

  asio::posix::stream_descriptor socket;
  pid_t pid;
};
using TestChildPtr = std::shared_ptr<TestChild>;

std::vector<char*> c_strings(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (auto& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// The child has a session of its own, so it has no terminal at which to ask.
TestChildPtr start_child(std::vector<std::string> argv, std::vector<std::string> environment, const std::string& cwd,
                         const std::string& output, const Context* context) {
  const auto fail = [](int number) { throw Error("test.failed", "cannot start opshost: " + errno_text(number)); };
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) fail(errno);
  Descriptor ours(ends[0]);
  const Descriptor theirs(ends[1]);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, theirs.get(), kChildsSocket);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  constexpr int kWrite = O_WRONLY | O_CREAT | O_TRUNC;
  posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, (output + ".out").c_str(), kWrite, 0600);
  posix_spawn_file_actions_addopen(&files, STDERR_FILENO, (output + ".err").c_str(), kWrite, 0600);
  posix_spawn_file_actions_addchdir_np(&files, cwd.c_str());
  posix_spawnattr_t how;
  posix_spawnattr_init(&how);
  posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  pid_t pid = 0;
  const int failure =
      ::posix_spawn(&pid, "/proc/self/exe", &files, &how, c_strings(argv).data(), c_strings(environment).data());
  posix_spawnattr_destroy(&how);
  posix_spawn_file_actions_destroy(&files);
  if (failure != 0) fail(failure);
  return std::make_shared<TestChild>(context->scheduler->io(), std::move(ours), pid);
}

// The child sends one line, and waits for the reply.
Awaitable<std::optional<std::string>> read_child(Call& call, TestChildPtr child) {
  const auto reaction = call.stop().on_stop([child] { child->socket.cancel(); });
  std::string line;
  std::vector<char> part(16384);
  while (!line.ends_with('\n')) {
    boost::system::error_code ended;
    const auto size =
        co_await child->socket.async_read_some(asio::buffer(part), asio::redirect_error(asio::use_awaitable, ended));
    if (call.stop().stopped()) throw Error("cancelled", "the run sends nothing");
    if (ended) co_return std::nullopt;
    line.append(part.data(), size);
  }
  co_return line;
}

// If the child has died, the next read tells.
void write_child(const TestChildPtr& child, const std::string& line) {
  (void)write_all(child->socket.native_handle(), line + "\n");
}

int end_child(const TestChildPtr& child, bool kills) { return child->end(kills); }

int processors() { return static_cast<int>(std::max(1U, std::thread::hardware_concurrency())); }

}  // namespace

void declare_child_natives(Module& natives) {
  natives.hidden_type<TestChild>("TestChild");
  natives.observe("start_child", start_child, {{"argv"}, {"environment"}, {"cwd"}, {"output"}},
                  "Start this program with a socket as descriptor 3; it writes to OUTPUT.out and OUTPUT.err");
  natives.observe("read_child", read_child, {{"child"}}, "Its next line; nil: it has ended");
  natives.observe("write_child", write_child, {{"child"}, {"line"}}, "Reply to that line");
  natives.observe("end_child", end_child, {{"child"}, {"kills"}}, "Wait for its end, and return its exit code");
  natives.observe("processors", processors, {}, "How many children can run at once");
}

}  // namespace opshost::lua
