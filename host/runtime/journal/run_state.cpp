#include "host/runtime/journal/run_state.hpp"

#include <algorithm>
#include <array>

#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/program_for_runs.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/notes.hpp"

namespace opshost::journal {

namespace {

enum class Allowed : std::uint8_t { no, yes, if_cleanup_pending, if_unfinished };

struct StateRule {
  std::string_view state;
  std::array<Allowed, 4> allowed;  ///< by Action
};

// clang-format off
constexpr auto kStateRules = [] {
  using enum Allowed;
  return std::array{
      //                        resume  rollback  cleanup             abandon
      StateRule{"done",        {no,     yes,      if_cleanup_pending, if_unfinished}},
      StateRule{"rolled_back", {no,     no,       if_cleanup_pending, if_unfinished}},
      StateRule{"abandoned",   {no,     no,       no,                 no}},
      // All open states. A resume continues a rollback if History::rolling_back, else the procedure.
      StateRule{"",            {yes,    yes,      yes,                if_unfinished}},
  };
}();
// clang-format on

bool state_allows(Action action, const History& history) {
  const auto state = history.state();
  const auto rule = *std::ranges::find_if(
      kStateRules, [&state](const StateRule& one) { return one.state == state || one.state.empty(); });
  const auto allowed = rule.allowed.at(static_cast<std::size_t>(action));
  if (allowed == Allowed::if_cleanup_pending) return !history.owed().empty();
  if (allowed == Allowed::if_unfinished) return history.unfinished() || history.result() == nullptr;
  return allowed == Allowed::yes;
}

/// The point of no return after which a change may have been made; empty: none.
std::string passed_point(const History& history) {
  for (const auto& [path, step] : history.steps()) {
    if (step.no_return.empty()) continue;
    // See stdlib/internal/journal/rejected.lua.
    const auto* rejection = notes::find(history, notes::kNoChange, path);
    const bool has_changed = history.last_sent(step) > (rejection == nullptr ? 0 : rejection->number);
    if (has_changed || step.state == "skipped") return step.no_return;
  }
  for (const auto& [path, answer] : history.answers()) {
    if (!answer.no_return.empty()) return answer.no_return;
  }
  return {};
}

std::string state_of_failure(int exit_code) {
  switch (static_cast<ExitCode>(exit_code)) {
    case ExitCode::refused:
      return "refused";
    case ExitCode::answer_needed:
      return "waiting for an answer";
    case ExitCode::deadline:
      return "stopped at its deadline";
    case ExitCode::hung_up:
    case ExitCode::interrupted:
    case ExitCode::terminated:
      return "interrupted";
    default:
      return "failed";
  }
}

/// A refusal changes nothing, and neither does a failed attempt at the pending work.
bool failure_keeps_state(const ProcessEnd& end, const History& history) {
  const auto& process = history.last_process();
  if (process.mode == "rollback" && !history.is_bound_to_rollback()) return true;
  if (history.sent_any_change(process.first_record)) return false;
  const bool is_refused_skip = !process.given.empty() && end.error_code == "procedure.refused";
  return history.state_before() == "partial" || (is_refused_skip && !process.tried_rollback);
}

/// The record at which the handler last ran to its end, forward or in a rollback; 0: never.
std::uint64_t last_round(const History& history, const std::string& handler) {
  std::uint64_t last = 0;
  const auto add = [&](const std::string& path) {
    const auto* step = history.step(path);
    if (step != nullptr && step->finished()) last = std::max(last, step->attempted);
    return step != nullptr;
  };
  add(std::string(kUndoStep) + handler);
  add(handler);
  for (int round = 2; add(handler + " (" + std::to_string(round) + ")");) ++round;
  return last;
}

}  // namespace

bool has_old_rules(const History& history) {
  const auto* start = history.start();
  return start != nullptr && !start->flag("script") && !(start->count("api") == 2 && start->flag("guards_way_back"));
}

Error refusal_of_old_rules(const History& history, const std::string& id) {
  const auto* start = history.start();
  const auto began =
      start->flag("guards_way_back") ? std::string("api = 1") : "opshost " + printable(start->text("version"));
  return {"procedure.refused", "the run " + id + " began with " + began +
                                   ", whose rules this opshost does not have; nothing was changed. Finish the run "
                                   "with opshost 0.7.0, or abandon it: `" +
                                   program_for_runs() + " abandon " + id + " --reason TEXT`"};
}

std::optional<Error> refusal_of(Action action, const History& history, const std::string& id) {
  const auto run = "the run " + id;
  const auto state = history.state();
  if (action == Action::abandon) {
    if (state_allows(action, history)) return std::nullopt;
    return Error("usage.run", run + " is " + state + "; there is nothing to abandon");
  }
  const auto nothing_to_do = [&run](const std::string& why) { return Error("procedure.nothing_to_do", run + why); };
  if (history.start() == nullptr)
    return nothing_to_do(" was interrupted before it started; nothing was done. Run the procedure again");
  if (history.start()->flag("prompt")) {
    return nothing_to_do(" is the record of a prompt or `eval`, which cannot be resumed or rolled back. `" +
                         program_for_runs() + " show " + id + "` lists its changes");
  }
  if (history.start()->flag("script")) {
    return nothing_to_do(
        " belongs to a plain script, which cannot be resumed. Run it again, or make it a procedure (`opshost help "
        "procedures`)");
  }
  if (!state_allows(action, history)) {
    if (!state_allows(Action::cleanup, history)) return nothing_to_do(" is " + state + ", there is nothing to resume");
    return nothing_to_do(" is " + state + ", but has a pending clean-up; run it with `" + program_for_runs() +
                         " cleanup " + id + "`");
  }
  const bool rolls_back = action == Action::rollback || (action == Action::resume && history.rolling_back());
  // The shards of a fleet need the script.
  if (has_old_rules(history) && (!rolls_back || is_fleet(history))) return refusal_of_old_rules(history, id);
  const auto point = action == Action::rollback ? passed_point(history) : std::string();
  if (point.empty()) return std::nullopt;
  return Error("procedure.no_return", run + " cannot be rolled back, because it has passed the point of no return " +
                                          point + ". Nothing was undone");
}

NextState state_after(const ProcessEnd& end, const History& history) {
  if (history.rolled_back()) return {"rolled_back"};
  const bool only_cleans_up = history.last_process().mode == "cleanup";
  if (only_cleans_up && history.rolling_back() && history.pending().empty()) return {"rollback failed"};
  // The exit code of a finished run changes with its clean-ups, so it gets a new result.
  if (only_cleans_up) return {history.state_before(), end.returned.empty()};
  if (!end.returned.empty()) return {end.returned};
  if (failure_keeps_state(end, history)) return {history.state_before(), true};
  if (end.error_code == "procedure.paused") return {"paused"};
  return {history.is_bound_to_rollback() ? "rollback failed" : state_of_failure(end.exit_code)};
}

bool keeps_lock(const History& history, const std::string& host) {
  const bool has_only_pending_work = history.state() == "partial" || !state_allows(Action::resume, history);
  if (!history.unfinished() || !has_only_pending_work) return history.unfinished();
  const auto hosts = history.hosts();
  const auto names = [](const std::string& path, const std::string& name) {
    const auto own = path.substr(is_undo(path) ? kUndoStep.size() : 0);
    return ("/" + own + "/").find("/" + name + "/") != std::string::npos;
  };
  // Work that belongs to no known host may concern each of them.
  const auto concerns_host = [&](const Pending& work) {
    return work.host == host || names(work.path, host) || !hosts.contains(work.host);
  };
  const auto may_concern_host = [&](const Cleanup* cleanup) {
    return names(cleanup->group, host) ||
           std::ranges::none_of(hosts, [&](const std::string& other) { return names(cleanup->group, other); });
  };
  return std::ranges::any_of(history.pending(), concerns_host) || std::ranges::any_of(history.owed(), may_concern_host);
}

bool needs_undo(const History& history, const Step& step) {
  return !reverts(step.path) && !step.is_of_block && !is_coordinator_step(history, step.path) && history.changed(step);
}

bool lacks_undo(const History& history, const Step& step) {
  return needs_undo(history, step) && history.undo_of(step.path) == nullptr &&
         notes::find(history, notes::kNeedsNoUndo, step.path) == nullptr;
}

std::vector<std::string> due_handlers(const History& history) {
  std::set<std::string> due;
  for (const auto& [path, step] : history.steps()) {
    const auto* undo = history.undo_of(path);
    const auto undone = undo == nullptr ? 0 : history.last_sent(*undo);
    for (const auto& handler : step.handlers) {
      if (std::max(history.last_sent(step), undone) > last_round(history, handler)) due.insert(handler);
    }
  }
  return {due.begin(), due.end()};
}

}  // namespace opshost::journal
