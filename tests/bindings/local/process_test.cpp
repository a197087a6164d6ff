#include "bindings/local/process/process.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <random>
#include <sstream>

#include "tests/bindings/local/support.hpp"

using namespace opshost;
using namespace opshost::local;
using namespace opshost::local::test;
using namespace std::chrono_literals;

namespace {

std::string random_bytes(std::size_t size) {
  std::mt19937_64 random(7);
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a program's output, exit code and duration") {
  const auto result = shell("echo out; echo err >&2; sleep 0.05");
  CHECK(result.exit_code == 0);
  CHECK_FALSE(result.signal);
  CHECK(result.output == "out\n");
  CHECK(result.errors == "err\n");
  CHECK(result.output_dropped == 0);
  CHECK(result.errors_dropped == 0);
  CHECK_FALSE(result.output_open);
  CHECK(result.duration >= 50ms);
  CHECK(result.duration < 30s);
  CHECK(call.notes.at("pid").get_if<std::int64_t>() != nullptr);
}

TEST_CASE_FIXTURE(Fixture, "every word reaches the program as it is") {
  const auto result = run({"printf", "[%s]", "", "a b", "$HOME", "new\nline", "'\"\\", "*", "\xff\xfe"});
  CHECK(result.output == "[][a b][$HOME][new\nline]['\"\\][*][\xff\xfe]");
}

TEST_CASE_FIXTURE(Fixture, "stdin is what was given, binary bytes and all; without it there is none") {
  const std::string bytes = std::string("a\0b\n\xff", 5) + random_bytes(100'000);
  CHECK(run({"cat"}, {{.input = bytes}}).output == bytes);
  CHECK(run({"cat"}).output.empty());
  CHECK(run({"readlink", "/proc/self/fd/0"}).output == "/dev/null\n");
}

TEST_CASE_FIXTURE(Fixture, "100 MB through stdin and stdout at once") {
  const std::string bytes = random_bytes(100'000'000);
  const auto result = run({"cat"}, {{.input = bytes, .max_output = 200_MiB}});
  CHECK(result.output_dropped == 0);
  CHECK((result.output == bytes));
}

TEST_CASE_FIXTURE(Fixture, "a program that does not read its stdin does no harm") {
  const std::string bytes(10'000'000, 'x');
  CHECK(run({"true"}, {{.input = bytes}}).exit_code == 0);
  CHECK(run({"head", "-c", "10"}, {{.input = bytes}}).output == "xxxxxxxxxx");
}

TEST_CASE_FIXTURE(Fixture, "of much output the end is kept, and what is missing is counted") {
  auto result = shell("seq 1 1000000; seq 1 200000 >&2", {{.max_output = 1_KiB}});
  CHECK(result.output.size() == 1024);
  CHECK(result.output.ends_with("\n999999\n1000000\n"));
  CHECK(result.output_dropped == 6'888'896 - 1024);
  CHECK(result.errors.ends_with("\n200000\n"));
  CHECK(result.errors_dropped == 1'288'895 - 1024);
  result = shell("echo hello", {{.max_output = {5}}});
  CHECK(result.output == "ello\n");
  CHECK(result.output_dropped == 1);
  result = shell("echo hello", {{.max_output = {0}}});
  CHECK(result.output.empty());
  CHECK(result.output_dropped == 6);
}

TEST_CASE_FIXTURE(Fixture, "env is set beside our own variables") {
  setenv("OPSHOST_TEST_KEPT", "kept", 1);
  const auto result = run({"sh", "-c", "echo $OPSHOST_TEST_KEPT $OPSHOST_TEST_NEW; echo \"$OPSHOST_TEST_EMPTY\""},
                          {{}, {{"OPSHOST_TEST_NEW", "a=b c"}, {"OPSHOST_TEST_EMPTY", ""}}});
  CHECK(result.output == "kept a=b c\n\n");
  unsetenv("OPSHOST_TEST_KEPT");
}

TEST_CASE_FIXTURE(Fixture, "the program is looked for in the PATH it gets") {
  TempFolder folder;
  std::ofstream(folder / "opshost-tool") << "#!/bin/sh\necho mine\n";
  chmod((folder / "opshost-tool").c_str(), 0755);
  CHECK(run({"opshost-tool"}, {{}, {{"PATH", "/nowhere:" + folder.path()}}}).output == "mine\n");
}

TEST_CASE_FIXTURE(Fixture, "cwd is where it starts, and where a relative program is looked for") {
  TempFolder folder;
  std::ofstream(folder / "here.sh") << "#!/bin/sh\npwd\n";
  chmod((folder / "here.sh").c_str(), 0755);
  CHECK(run({"./here.sh"}, {{.cwd = folder.path()}}).output == folder.path() + "\n");
}

TEST_CASE_FIXTURE(Fixture, "accept names the exit codes that are answers") {
  CHECK(shell("exit 3", {{.accept = ExitCodeList{0, 3}}}).exit_code == 3);
  CHECK(shell("exit 77", {{.accept = AnyExitCode::any}}).exit_code == 77);
  const auto killed = shell("kill -TERM $$", {{.accept = AnyExitCode::any}});
  CHECK_FALSE(killed.exit_code);
  CHECK(killed.signal == "SIGTERM");
  CHECK_THROWS_AS(shell("exit 0", {{.accept = ExitCodeList{1}}}), Error);
}

TEST_CASE_FIXTURE(Fixture, "it leads a session and a process group of its own") {
  std::istringstream stat(shell("exec cat /proc/self/stat").output);
  std::string pid;
  std::string skipped;
  std::string group;
  std::string session;
  stat >> pid >> skipped >> skipped >> skipped >> group >> session;
  CHECK(std::to_string(*call.notes.at("pid").get_if<std::int64_t>()) == pid);
  CHECK(group == pid);
  CHECK(session == pid);
}

TEST_CASE_FIXTURE(Fixture, "signals are as a fresh program expects them") {
  sigset_t set;
  sigset_t before;
  sigfillset(&set);
  pthread_sigmask(SIG_BLOCK, &set, &before);
  const auto pipe_before = signal(SIGPIPE, SIG_IGN);
  const auto hup_before = signal(SIGHUP, SIG_IGN);
  const auto result = run({"grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status"});
  sigset_t after;
  pthread_sigmask(SIG_SETMASK, &before, &after);
  signal(SIGPIPE, pipe_before);
  signal(SIGHUP, hup_before);
  // Signals 32 and 33 belong to the C library: its posix_spawn leaves them ignored in whatever it starts (make's
  // children, this test among them), and its sigaction refuses to touch them. With the first thread, 33 gets a handler.
  const auto ignores = [&](const std::string& mask) {
    return result.output == "SigBlk:\t0000000000000000\nSigIgn:\t" + mask + "\n";
  };
  CHECK_MESSAGE((ignores("0000000000000000") || ignores("0000000180000000") || ignores("0000000080000000")),
                result.output);
  CHECK(sigismember(&after, SIGUSR1) == 1);  // our own mask is as it was
}

TEST_CASE_FIXTURE(Fixture, "it inherits no descriptor but the standard three") {
  const int careless = open("/dev/null", O_RDONLY);  // without O_CLOEXEC, as many libraries do
  const int far = fcntl(careless, F_DUPFD, 900);
  CHECK(run({"ls", "/proc/self/fd"}).output == "0\n1\n2\n3\n");  // 3 is the folder ls reads
  const OldKernel old;
  CHECK(run({"ls", "/proc/self/fd"}).output == "0\n1\n2\n3\n");
  close(careless);
  close(far);
}

TEST_CASE("our own standard descriptors may be closed") {
  const pid_t child = fork();
  if (child == 0) {
    int code = 1;
    close(0);
    close(1);
    close(2);
    {
      Loop loop;
      auto& call = loop.call();
      Command command{{"sh", "-c", "cat; echo err >&2"}, {}};
      const auto result = loop.run(run_process(call, command, {{.input = "in"}}));
      code = result.output == "in" && result.errors == "err\n" ? 0 : 2;
    }
    _exit(code);
  }
  int status = 0;
  waitpid(child, &status, 0);
  CHECK(status == 0);
}

TEST_CASE_FIXTURE(Fixture, "a kernel without pidfd and close_range serves as well") {
  const OldKernel old;
  CHECK(shell("cat; exit 4", {{.input = "x", .accept = ExitCodeList{4}}}).output == "x");
  CHECK(error_of([&] { shell("kill -9 $$"); }).code() == "local.signal");
  CHECK(error_of([&] { run({"no-such-program-at-all"}); }).code() == "local.not_found");
}

TEST_CASE_FIXTURE(Fixture, "exit codes are not lost where SIGCHLD was ignored") {
  const auto before = signal(SIGCHLD, SIG_IGN);
  CHECK(shell("exit 9", {{.accept = ExitCodeList{9}}}).exit_code == 9);
  signal(SIGCHLD, before);
}

TEST_CASE_FIXTURE(Fixture, "200 programs at once") {
  const auto run_all = [&] {
    std::vector<Loop::Outcome<CommandResult>> outcomes(200);
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      Command command{{"sh", "-c", "cat; echo " + std::to_string(i)}, {}};
      loop.spawn(run_process(call, command, {{.input = "in "}}), outcomes[i]);
    }
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      loop.run_until([&] { return outcomes[i].done; });
      CHECK(outcomes[i].take().output == "in " + std::to_string(i) + "\n");
    }
  };
  SUBCASE("with pidfd") { run_all(); }
  SUBCASE("with threads") {
    const OldKernel old;
    run_all();
  }
}

TEST_CASE_FIXTURE(Fixture, "forking while other threads allocate memory") {
  std::atomic<bool> stop{false};
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      while (!stop) std::vector<std::string>(100, std::string(200, 'x')).shrink_to_fit();
    });
  }
  for (int i = 0; i < 50; ++i) CHECK(run({"true"}).exit_code == 0);
  stop = true;
  for (auto& thread : threads) thread.join();
}

TEST_CASE_FIXTURE(Fixture, "a process it leaves behind does not hold us up") {
  const auto result = shell("sleep 300 & echo $!");
  CHECK(result.output_open);
  CHECK(result.exit_code == 0);
  CHECK(result.duration < 20s);
  const pid_t pid = std::stoi(result.output);
  CHECK(kill(pid, SIGKILL) == 0);
  CHECK(eventually([&] { return is_gone(pid); }));
  CHECK_FALSE(shell("sleep 0.3 & true").output_open);  // it closes its output soon enough
}

TEST_CASE_FIXTURE(Fixture, "a process it leaves behind that never stops writing does not hold us up either") {
  const auto result =
      shell("yes & echo $! >&2; until [ $(sed -n 's/^wchar: //p' /proc/$!/io) -gt 2000000 ]; do sleep 0.01; done",
            {{.max_output = 1_MiB}});
  CHECK(result.output_open);
  CHECK(result.output_dropped > 0);
  const pid_t pid = std::stoi(result.errors);
  CHECK(eventually([&] { return is_gone(pid); }));  // SIGPIPE, since nobody reads
}

TEST_SUITE("on_line") {
  TEST_CASE_FIXTURE(Fixture, "gets each line and its stream, the last one without its newline too") {
    std::vector<std::string> seen;
    const auto result =
        shell("printf 'one\\n\\ntwo'", {{.on_line = on_line(call, [&](const auto& line, const auto& stream) {
                                           seen.push_back(stream + ":" + line);
                                         })}});
    CHECK(seen == std::vector<std::string>{"stdout:one", "stdout:", "stdout:two"});
    CHECK(result.output == "one\n\ntwo");
  }

  TEST_CASE_FIXTURE(Fixture, "gets both streams") {
    std::vector<std::string> seen;
    shell("echo a; echo b >&2", {{.on_line = on_line(call, [&](const auto& line, const auto& stream) {
                                    seen.push_back(stream + ":" + line);
                                  })}});
    std::ranges::sort(seen);
    CHECK(seen == std::vector<std::string>{"stderr:b", "stdout:a"});
  }

  TEST_CASE_FIXTURE(Fixture, "runs while the program does") {
    std::vector<std::string> seen;
    TempFolder folder;
    // The program waits for a file that only the callback makes.
    shell("echo go; while [ ! -e " + (folder / "flag") + " ]; do sleep 0.01; done; echo done",
          {{.on_line = on_line(call, [&](const auto& line, const auto&) {
              seen.push_back(line);
              if (line == "go") std::ofstream(folder / "flag") << "x";
            })}});
    CHECK(seen == std::vector<std::string>{"go", "done"});
  }

  TEST_CASE_FIXTURE(Fixture, "a slow one misses nothing, and slows the program down") {
    std::size_t count = 0;
    call.on_callback = [&](int, ValueList) -> Awaitable<void> {
      ++count;
      if (count % 1000 == 0) {
        asio::steady_timer timer(loop.context, 20ms);
        co_await timer.async_wait(asio::use_awaitable);
      }
    };
    const auto result = shell("seq 1 60000", {{.max_output = 1_KiB, .on_line = {1, std::make_shared<int>(0)}}});
    CHECK(count == 60000);
    CHECK_FALSE(result.output_open);
    CHECK(result.duration > 100ms);  // a pipe holds 64 KiB; the other 270 had to wait for us
  }

  TEST_CASE_FIXTURE(Fixture, "a line without an end comes in pieces") {
    std::vector<std::size_t> sizes;
    shell("head -c 2500000 /dev/zero | tr '\\0' x",
          {{.on_line = on_line(call, [&](const auto& line, const auto&) { sizes.push_back(line.size()); })}});
    CHECK(sizes == std::vector<std::size_t>{1U << 20U, 1U << 20U, 2500000 - (2U << 20U)});
  }

  TEST_CASE_FIXTURE(Fixture, "an error in it ends the program and is raised in its place") {
    const RunOptions options{
        {.on_line = on_line(call, [](const auto&, const auto&) { throw Error("script.error", "x.lua:3: no good"); })}};
    const auto error = error_of([&] { shell("echo $$; exec sleep 300", options); });
    CHECK(error.code() == "script.error");
    CHECK(error.message() == "x.lua:3: no good");
    CHECK(is_gone(static_cast<pid_t>(*call.notes.at("pid").get_if<std::int64_t>())));
  }
}

TEST_SUITE("as_user" * doctest::skip(!is_root())) {
  TEST_CASE_FIXTURE(Fixture, "becomes the user, with groups and home") {
    const auto result = run({"sh", "-c", "id -un; id -gn; id -Gn; echo $HOME $USER $LOGNAME"}, {{.as_user = "nobody"}});
    CHECK(result.output == "nobody\nnogroup\nnogroup\n/nonexistent nobody nobody\n");
  }
  TEST_CASE_FIXTURE(Fixture, "cannot come back") {
    CHECK(run({"sh", "-c", "cat /proc/self/status | grep -E '^(Uid|Gid|CapEff)'"}, {{.as_user = "nobody"}}).output ==
          "Uid:\t65534\t65534\t65534\t65534\nGid:\t65534\t65534\t65534\t65534\nCapEff:\t0000000000000000\n");
  }
  TEST_CASE_FIXTURE(Fixture, "env goes before what the user brings") {
    CHECK(run({"sh", "-c", "echo $HOME"}, {{.as_user = "nobody"}, {{"HOME", "/tmp"}}}).output == "/tmp\n");
  }
}
