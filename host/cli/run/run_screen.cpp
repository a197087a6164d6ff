#include "host/cli/run/run_screen.hpp"

#include <unistd.h>

#include "host/cli/progress/recap.hpp"
#include "host/runtime/base/os/ci_job.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/natives/procedure/run_observer.hpp"

namespace opshost::cli {

namespace {

/// The size of the recap in a log. Its rows are wide enough for the error of a step.
constexpr Screen kPageOfLog{.width = 200, .height = 100, .color = false};

}  // namespace

// Some CI systems give a job a terminal, but keep its output as a log.
RunScreen::RunScreen(Runtime& runtime, const SessionOptions& session, bool live,
                     const std::optional<std::string>& events)
    : runtime_(runtime),
      is_log_(!session.is_shard && (is_ci_job() || (session.verbose && !is_terminal(STDERR_FILENO)))),
      progress_(runtime.scheduler(), live && !is_log_ && progress::Progress::can_be_live()) {
  if (is_log_) progress_.write_log();
  if (events) progress_.write_events(*events);
  if (is_log_ || is_terminal(STDERR_FILENO) || events) lua::set_run_observer(runtime.vm().state(), &progress_);
}

RunScreen::~RunScreen() { lua::set_run_observer(runtime_.vm().state(), nullptr); }

void RunScreen::end(std::string_view reported) {
  lua::set_run_observer(runtime_.vm().state(), nullptr);
  const auto now = Clock::now();
  progress_.tree().end(now, reported);
  progress_.end();
  auto screen = is_log_ ? std::optional(kPageOfLog) : screen_of(STDERR_FILENO);
  if (!screen) return;
  // The report of a failure and the next command come below.
  screen->height = std::max<std::size_t>(screen->height / 2, 8);
  end_output();
  standard_error().write(progress::recap(progress_.tree(), now, *screen));
}

}  // namespace opshost::cli
