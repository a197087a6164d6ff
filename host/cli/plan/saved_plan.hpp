#pragma once
// Plans that are kept: `plan --save FILE`, and `run` and `resume` with --as-planned FILE.
#include <string>
#include <vector>

#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/plan/plan.hpp"

namespace opshost::cli {

/// --as-planned. `options` must outlive the option.
Option as_planned_option(RunOptions& options);
Option without_plan_option(RunOptions& options);

/// Behind a script's name, --as-planned is an option of opshost if its file is a saved plan. Takes it out of the words
/// before anything of the script runs: a file of a procedure may make changes while it is loaded, and a plain script
/// would get the words as its arguments.
void take_saved_plan(std::vector<std::string>& words, RunOptions& options, const std::string& script_text);

/// Under --as-planned, lets the gate refuse every change that is not in the plan, and throws if the plan is used up.
/// Returns the run that takes the place of a new one (stdlib/internal/operator/plan_use.lua), or null.
/// Throws Error("usage.option").
[[nodiscard]] Value hold_to_plan(const RunOptions& options, Runtime& runtime);
/// The same for a run that is continued: without a `given` plan, it is held to the one that it had. A rollback
/// `needs_no_plan`, because no plan of it can be saved, and so does --without-plan.
void hold_to_plan(const std::shared_ptr<gate::SignedPlan>& given, Runtime& runtime, journal::RunJournal& run,
                  bool needs_no_plan);

/// The id of the run of --as-planned, here or in the team. Throws Error("usage.run").
std::string run_of_plan(const RunOptions& options, const SessionOptions& session, const Modules& modules);

/// What a plain script is about: its name and arguments.
gate::About about_script(const std::string& name, const std::vector<std::string>& arguments);

/// Writes the plan to the file, readable only by its owner, and says what fits everything in it. `words`: the name of
/// the script and its own arguments; empty for the plan of a resume. Throws Error("usage.option").
void save_plan_to(const std::string& path, const std::vector<std::string>& words, const SessionOptions& session,
                  Runtime& runtime);

}  // namespace opshost::cli
