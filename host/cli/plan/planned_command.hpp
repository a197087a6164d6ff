#pragma once
// `opshost run --as-planned FILE` without a procedure: the command line comes from the plan.
#include <memory>
#include <string>
#include <vector>

#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/plan/signed_plan.hpp"

namespace opshost::cli {

/// Returns the name of the script and its arguments, and sets the options that the plan was made with, unless they are
/// given. Sets `options.whole_plan`. Throws Error if the plan cannot run in the working directory.
std::vector<std::string> take_planned_command(SessionOptions& session, RunOptions& options);

/// Lets the plan's local paths mean those of the checkout in which `folder` corresponds to the plan's working
/// directory. False: it cannot correspond.
bool move_plan_to(const gate::SignedPlan& plan, const std::string& folder);

/// One line for each Lua file or built-in library of the plan that is missing here, or differs.
std::string other_files(const Value& document);

/// Reads the file of --as-planned. Throws Error("usage.option").
std::shared_ptr<gate::SignedPlan> read_plan_of(const RunOptions& options);

/// The same. It also throws if this opshost cannot start a run with the plan.
std::shared_ptr<gate::SignedPlan> read_plan_of_new_run(const RunOptions& options);

/// Throws Error("gate.not_planned") with the advice if the plan is older than kOldestPlanToRun.
void refuse_old_format(const gate::SignedPlan& plan, const std::string& advice);

}  // namespace opshost::cli
