#include "host/cli/plan/resume_plan.hpp"

#include <algorithm>

#include "host/cli/history/run_words.hpp"
#include "host/cli/plan/planned_command.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/plan/saved_plan.hpp"

namespace opshost::cli {

namespace {

/// Written by stdlib/internal/plan/saved_command.lua.
Value resume_field(const gate::SignedPlan& plan) {
  const auto* command = plan.document().field("command");
  const auto* resume = command == nullptr ? nullptr : command->field("resume");
  return resume == nullptr ? Value() : *resume;
}

/// A resume that has only failed or asked a question leaves the plan valid.
bool has_acted_since(const journal::History& history, const gate::SignedPlan& plan) {
  const auto resume = resume_field(plan);
  const auto* number = resume.field("record") == nullptr ? nullptr : resume.field("record")->get_if<std::int64_t>();
  const auto record = static_cast<std::uint64_t>(number == nullptr ? 0 : *number);
  const auto is_later = [&](const std::string& task) { return history.answer(task)->record > record; };
  return history.last_number() < record || history.sent_any_change(record) ||
         std::ranges::any_of(history.done_by_hand(), is_later);
}

}  // namespace

std::string resumed_run_of(const gate::SignedPlan& plan) { return text_field(resume_field(plan), "run"); }

void refuse_plan_of_resume(const gate::SignedPlan& plan, const RunOptions& options) {
  const auto run = resumed_run_of(plan);
  if (run.empty()) return;
  throw Error("usage.option", "the plan " + plan.name() + " has only what is left of the run " + run +
                                  ", so it cannot start a new run; use `" + program_for_runs() + " resume " + run +
                                  " --as-planned " + shell_word(options.as_planned.value_or("")) + "`");
}

std::shared_ptr<gate::SignedPlan> read_plan_for(journal::RunJournal& run, const RunOptions& options) {
  if (options.as_planned && options.without_plan)
    throw Error("usage.option", "--as-planned and --without-plan exclude each other; give one of them");
  const auto& history = run.history();
  // A rollback needs no plan, so a missing file must not block it.
  if (!options.as_planned || (history.rolling_back() && !gate::begins_as_plan(*options.as_planned))) return nullptr;
  auto plan = read_plan_of(options);
  const auto planned_run = resumed_run_of(*plan);
  if (planned_run.empty()) return plan;
  const auto& id = run.folder().id;
  const auto plan_command = "`" + program_for_runs() + " plan --resume " + id;
  const auto save_again = "; save a new plan with " + plan_command + " --save " + shell_word(*options.as_planned) + "`";
  if (planned_run != id) {
    throw Error("usage.option", "the plan " + plan->name() + " is for the resume of the run " + planned_run +
                                    ", not of " + id + save_again);
  }
  const auto outdated = "the plan " + plan->name() + " is out of date: the run " + id;
  if (history.rolling_back()) {
    throw Error("procedure.refused", outdated + " is rolling back, so a resume would continue the rollback; " +
                                         plan_command + "` shows that");
  }
  const bool is_held_to_it = history.plan() != nullptr && text_field(*history.plan(), "sha256") == plan->sha256();
  if (!is_held_to_it && has_acted_since(history, *plan))
    throw Error("procedure.refused", outdated + " has made changes since it was saved" + save_again);
  return plan;
}

}  // namespace opshost::cli
