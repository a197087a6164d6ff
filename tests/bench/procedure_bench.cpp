// What a procedure costs beside what it does: a step with nothing to do, a step with many changes, and their resumes.
#include <fcntl.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/bench/report.hpp"

extern char** environ;

namespace opshost::bench {

namespace {

constexpr int kRepeats = 5;
constexpr int kStepFailed = 2;

struct Cost {
  double wall_ms;
  double cpu_ms;
  double megabytes = 0;
};

double cpu_of_children() {
  rusage usage{};
  ::getrusage(RUSAGE_CHILDREN, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

/// Runs opshost; gives up where it does not end with `expected`.
Cost cost_of(std::vector<std::string> words, int expected) {
  std::vector<char*> arguments;
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t quiet;
  posix_spawn_file_actions_init(&quiet);
  for (const int output : {1, 2}) posix_spawn_file_actions_addopen(&quiet, output, "/dev/null", O_WRONLY, 0);
  const double cpu = cpu_of_children();
  const double began = wall();
  pid_t child = 0;
  int status = -1;
  rusage usage{};
  if (::posix_spawn(&child, words.front().c_str(), &quiet, nullptr, arguments.data(), environ) == 0)
    ::wait4(child, &status, 0, &usage);
  posix_spawn_file_actions_destroy(&quiet);
  if (!WIFEXITED(status) || WEXITSTATUS(status) != expected) {
    std::fprintf(stderr, "procedure_bench: %s %s did not end with %d\n", words.front().c_str(), words[1].c_str(),
                 expected);
    std::exit(2);
  }
  return {(wall() - began) * 1e3, (cpu_of_children() - cpu) * 1e3, static_cast<double>(usage.ru_maxrss) / 1e3};
}

Cost least(const std::vector<std::string>& words, int expected) {
  Cost least = cost_of(words, expected);
  for (int i = 1; i < kRepeats; ++i) {
    const auto cost = cost_of(words, expected);
    least = {std::min(least.wall_ms, cost.wall_ms), std::min(least.cpu_ms, cost.cpu_ms)};
  }
  return least;
}

/// A repeatable step records neither its calls nor its reads, so it shows what the records cost.
void measure_long_step(Report& report, const std::string& opshost, const std::filesystem::path& folder) {
  const std::string script = OPSHOST_BENCH_SCRIPTS "/many_changes.lua";
  const auto run = [&](const char* changes, const char* recorded, const char* commands) {
    return cost_of({opshost, "run", script, "--folder", folder, "--changes", changes, recorded, commands}, kStepFailed);
  };
  const auto unrecorded = run("1000", "--no-recorded", "--commands");
  report.add({.name = "a step with 1,000 reads and commands, CPU",
              .value = run("1000", "--recorded", "--commands").cpu_ms,
              .target = 1.2 * unrecorded.cpu_ms,
              .unit = "ms",
              .beside = Alternative{"without records of its calls", unrecorded.cpu_ms}});
  const auto resume_after = [&](const char* changes) {
    run(changes, "--recorded", "--no-commands");
    return cost_of({opshost, "resume", "last", "--in-doubt", "retry"}, kStepFailed);
  };
  const auto thousand = resume_after("1000");
  const auto ten_thousand = resume_after("10000");
  report.add({.name = "resuming a step after 10,000 changes, CPU",
              .value = ten_thousand.cpu_ms,
              .target = 10 * thousand.cpu_ms,
              .unit = "ms",
              .beside = Alternative{"after 1,000", thousand.cpu_ms}});
  report.add({.name = "its memory", .value = ten_thousand.megabytes, .target = 200, .unit = "MB"});
}

int measure(const std::string& opshost) {
  const std::string script = OPSHOST_BENCH_SCRIPTS "/thousand_steps.lua";
  const auto folder = std::filesystem::temp_directory_path() / ("procedure_bench." + std::to_string(::getpid()));
  std::filesystem::create_directories(folder);
  ::setenv("OPSHOST_STATE", (folder / "state").c_str(), 1);
  const auto mark = (folder / "fail").string();
  std::ofstream(mark) << "x";

  Report report("procedures");
  const auto nothing = least({opshost, "eval", "1"}, 0);
  const auto steps = cost_of({opshost, "run", script, "--fail-while", mark}, kStepFailed);
  report.add({.name = "a step with nothing to do, CPU",
              .value = (steps.cpu_ms - nothing.cpu_ms) / 1000,
              .target = 1,
              .unit = "ms"});
  report.remark("on the wall, its fdatasync included: " + number_text(steps.wall_ms / 1000) + " ms");
  const auto resume = least({opshost, "resume", "last"}, kStepFailed);
  report.add({.name = "taking on a run of 1,000 steps",
              .value = resume.wall_ms,
              .target = 5.5 * nothing.wall_ms,
              .unit = "ms",
              .beside = Alternative{"opshost eval 1", nothing.wall_ms}});
  measure_long_step(report, opshost, folder);
  std::filesystem::remove_all(folder);
  return report.exit_code();
}

}  // namespace

}  // namespace opshost::bench

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: procedure_bench OPSHOST\n");
    return 2;
  }
  return opshost::bench::measure(argv[1]);
}
