#pragma once
// Exit codes of opshost, a stable API. The only list: help, the reference and all commands use it.
#include <array>
#include <string_view>

namespace opshost {

enum class ExitCode : int {
  done = 0,
  script_error = 1,
  step_failed = 2,
  answer_needed = 3,
  unreachable = 4,
  refused = 5,
  cleanup_owed = 6,
  partial = 7,
  plan_has_changes = 10,
  deadline = 124,
  hung_up = 129,
  interrupted = 130,
  reader_left = 141,
  terminated = 143,
};

struct ExitCodeInfo {
  ExitCode code;
  std::string_view meaning;  ///< no full stop
  std::string_view advice;   ///< what to do next, no full stop; may be empty
};

inline constexpr std::array kExitCodes{
    ExitCodeInfo{ExitCode::done, "done", ""},
    ExitCodeInfo{ExitCode::script_error, "wrong usage, or an error in the script itself",
                 "correct the command line or the script; the message names the line"},
    ExitCodeInfo{ExitCode::step_failed, "a step failed", "read the error; repair the cause, then resume the run"},
    ExitCodeInfo{ExitCode::answer_needed, "a person's answer is needed and there is no terminal to ask on",
                 "run it on a terminal, or give --answers FILE"},
    ExitCodeInfo{ExitCode::unreachable, "a target is unreachable", "check the target, its address and the network"},
    ExitCodeInfo{ExitCode::refused, "refused by a guard, a precondition or a person",
                 "fix what the message names, then run it again"},
    ExitCodeInfo{ExitCode::cleanup_owed, "done, but a clean-up is pending", "run `opshost cleanup RUN`"},
    ExitCodeInfo{ExitCode::partial, "done, but something is left: skipped work, old content, or what was not undone",
                 "read the last lines; resume the run for skipped work, and repair the rest"},
    ExitCodeInfo{ExitCode::plan_has_changes, "the plan has changes or unknowns", "read the plan, then run it"},
    ExitCodeInfo{ExitCode::deadline, "the run's deadline was reached", "resume the run, with more time"},
    ExitCodeInfo{ExitCode::hung_up, "interrupted because the terminal was closed (SIGHUP)", "resume the run"},
    ExitCodeInfo{ExitCode::interrupted, "interrupted by Ctrl-C (SIGINT)", "resume the run"},
    ExitCodeInfo{ExitCode::reader_left,
                 "a script that had changed nothing was ended, because the reader of stdout left",
                 "nothing after `| head`; otherwise check the reader"},
    ExitCodeInfo{ExitCode::terminated, "interrupted by SIGTERM", "resume the run"},
};

}  // namespace opshost
