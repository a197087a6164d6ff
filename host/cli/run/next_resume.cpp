#include "host/cli/run/next_resume.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>

#include "host/cli/session.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

struct NextResume {
  std::filesystem::path folder;
  std::string run;
  std::vector<std::string> options;
  bool was_chosen = false;
  bool keeps_options = false;  ///< of `opshost run`
};

NextResume& next_resume() {
  static NextResume resume;
  return resume;
}

}  // namespace

void note_starting_folder() {
  std::error_code deleted;
  next_resume().folder = std::filesystem::current_path(deleted);
}

void note_chosen_run() { next_resume().was_chosen = true; }

void resume_at_exit(const std::string& run, const std::vector<std::string>& options) {
  next_resume().run = run;
  next_resume().options = options;
}

void resume_with_same_options(const std::string& run) {
  next_resume().run = run;
  next_resume().keeps_options = true;
}

void start_next_resume(std::span<char*> command_line) {
  const auto& [folder, run, options, was_chosen, keeps_options] = next_resume();
  if (run.empty()) return;
  std::vector<std::string> words(command_line.begin(), command_line.end());
  if (keeps_options) {
    std::erase(words, "--unchecked");
    words[1] = run;
    words.insert(words.begin() + 1, "resume");
  }
  if (words[1] != "resume") words = {words[0], "resume", run};
  if (was_chosen) words.insert(words.begin() + 2, run);
  // A timer may have started another run while the operator was thinking.
  std::ranges::replace(words, std::string("last"), run);
  words.insert(words.begin() + 2, options.begin(), options.end());
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  std::error_code failed;
  if (!folder.empty()) std::filesystem::current_path(folder, failed);
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  (void)std::fflush(nullptr);
  // By its own name, so that `ps` and `pkill` know the process. An upgrade may have replaced that file.
  ::execv(std::filesystem::read_symlink("/proc/self/exe", failed).c_str(), arguments.data());
  ::execv("/proc/self/exe", arguments.data());
  say("opshost: the resume cannot be started (" + errno_text(errno) + "); `opshost show " + run +
      "` has the next commands\n");
}

}  // namespace opshost::cli
