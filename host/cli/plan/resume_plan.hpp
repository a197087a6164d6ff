#pragma once
// A saved plan of a resume (`plan --resume RUN --save FILE`) holds only for that run, in the state that it had then.
#include <memory>
#include <string>

#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/journal/run_journal.hpp"

namespace opshost::cli {

/// The id of the run whose resume the plan is for; empty: it is the plan of a new run.
std::string resumed_run_of(const gate::SignedPlan& plan);

/// Throws Error("usage.option") for the plan of a resume.
void refuse_plan_of_resume(const gate::SignedPlan& plan, const RunOptions& options);

/// The plan of --as-planned for a run that goes on; nullptr: none. Throws Error if it is that of another resume.
std::shared_ptr<gate::SignedPlan> read_plan_for(journal::RunJournal& run, const RunOptions& options);

}  // namespace opshost::cli
