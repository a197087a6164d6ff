#include "host/cli/plan/saved_plan.hpp"

#include <algorithm>
#include <filesystem>

#include "host/cli/natives/front_end.hpp"
#include "host/cli/plan/planned_command.hpp"
#include "host/cli/plan/resume_plan.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/base/os/replace_file.hpp"
#include "host/runtime/base/timestamp.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/declare/procedure.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/plan/planned_times.hpp"
#include "host/runtime/plan/saved_plan.hpp"

namespace opshost::cli {

namespace {

constexpr std::string_view kAsPlanned = "--as-planned";

}  // namespace

Option as_planned_option(RunOptions& options) {
  return {.name = std::string(kAsPlanned),
          .value_name = "FILE",
          .doc = "make only the changes of this plan (`plan --save`); it names the SCRIPT",
          .set = [&options](const std::string& file) { options.as_planned = std::filesystem::absolute(file).string(); },
          .behind = Behind::unless_flag};
}

Option without_plan_option(RunOptions& options) {
  return {.name = "--without-plan",
          .value_name = "",
          .doc = "continue without the run's saved plan; the journal records who has done so",
          .set = [&options](const std::string&) { options.without_plan = true; }};
}

void take_saved_plan(std::vector<std::string>& words, RunOptions& options, const std::string& script_text) {
  const auto word = std::find_if(words.begin(), words.end(), [](const std::string& candidate) {
    return candidate == kAsPlanned || candidate.starts_with(std::string(kAsPlanned) + "=");
  });
  if (word == words.end()) return;
  const bool has_value = word->size() > kAsPlanned.size();
  const auto value = has_value ? word : std::next(word);
  // A procedure's own parameter may have this name. A plain script must not run free because the file is missing or is
  // no plan.
  const bool may_be_procedure = script_text.contains(".define");
  if (value == words.end()) {
    if (may_be_procedure) return;
    throw Error("usage.option", "--as-planned needs a value: --as-planned FILE");
  }
  const auto file = has_value ? word->substr(kAsPlanned.size() + 1) : *value;
  if (may_be_procedure && !gate::begins_as_plan(file)) return;
  options.as_planned = std::filesystem::absolute(file).string();
  words.erase(word, std::next(value));
}

namespace {

ValueList loaded_files(const lua::Vm& vm) {
  ValueList files;
  for (const auto& file : lua::files_of(vm)) files.push_back(journal::file_fields(file));
  return files;
}

/// team.PlanQuery of stdlib/internal/team/plan_runs.lua.
Value plan_table(const gate::SignedPlan& plan, const RunOptions& options, ValueMap fields) {
  const auto* command = plan.document().field("command");
  fields.emplace_back("name", plan.name());
  fields.emplace_back("checksum", plan.sha256());
  fields.emplace_back("saved", command == nullptr ? "" : text_field(*command, "saved"));
  fields.emplace_back("target", options.journal_copy.value_or(""));
  fields.emplace_back("without_copy", options.journal_copy == "" || virtual_clock.has_value());
  return present_fields(std::move(fields));
}

void hold_to(std::shared_ptr<gate::SignedPlan> plan, Runtime& runtime) {
  gate::note_start_of_run(std::chrono::system_clock::to_time_t(script_date()));
  plan->compare_files([&vm = runtime.vm()] { return loaded_files(vm); });
  runtime.gate().signed_plan = std::move(plan);
  call_front_end(runtime, "plan/compare_writes", {});
}

}  // namespace

Value hold_to_plan(const RunOptions& options, Runtime& runtime) {
  if (!options.as_planned || runtime.gate().signed_plan) return {};
  const auto plan = read_plan_of_new_run(options);
  hold_to(plan, runtime);
  // A whole command line may have other parameters, and an answer that names a run wants a new one.
  const auto names_run = [](const std::string& word) { return word.contains(':'); };
  const bool starts_anew = !options.fleet.empty() || std::ranges::any_of(options.if_locked, names_run);
  const bool may_continue = options.whole_plan != nullptr && !starts_anew;
  return call_front_end(runtime, "operator/plan_use", {plan_table(*plan, options, {{"may_continue", may_continue}})});
}

std::string run_of_plan(const RunOptions& options, const SessionOptions& session, const Modules& modules) {
  const auto plan = read_plan_of(options);
  if (auto run = resumed_run_of(*plan); !run.empty()) return run;
  auto given = plan_table(
      *plan, options, {{"project", session.project.value_or("")}, {"inventory", session.inventory.file.value_or("")}});
  Runtime runtime({}, modules);
  return front_end_text(runtime, "operator/run_of_plan", {std::move(given)});
}

void hold_to_plan(const std::shared_ptr<gate::SignedPlan>& given, Runtime& runtime, journal::RunJournal& run,
                  bool needs_no_plan) {
  if (needs_no_plan || run.history().rolling_back() || run.history().rolled_back()) return;
  const auto* known = run.history().plan();
  if (known != nullptr && (!given || given->sha256() == text_field(*known, "sha256"))) {
    auto plan = std::make_shared<gate::SignedPlan>(run.value_of(*known->field("document")), text_field(*known, "name"));
    plan->resume(run.history());
    hold_to(std::move(plan), runtime);
  } else if (given) {
    hold_to(given, runtime);
  }
  if (const auto& plan = runtime.gate().signed_plan) refuse_old_format(*plan, "Continue with --without-plan");
  // The move to the checkout in which the run began. stdlib/internal/inputs/checkout.lua adds the later ones.
  const auto& start = *run.history().start();
  if (const auto time = parse_timestamp(start.time)) gate::note_start_of_run(static_cast<std::int64_t>(*time));
  const auto began_in = journal::bytes_field(start.fields, "cwd");
  std::error_code ignored;
  const bool may_move = start.field("plan_checksum") != nullptr || std::filesystem::current_path(ignored) != began_in;
  if (const auto& plan = runtime.gate().signed_plan; plan && may_move) move_plan_to(*plan, began_in);
}

gate::About about_script(const std::string& name, const std::vector<std::string>& arguments) {
  gate::About about{.procedure = name};
  for (std::size_t i = 0; i < arguments.size(); ++i)
    about.parameters.emplace_back("argument " + std::to_string(i + 1), arguments[i]);
  return about;
}

void save_plan_to(const std::string& path, const std::vector<std::string>& words, const SessionOptions& session,
                  Runtime& runtime) {
  const auto& plan = runtime.gate().plan;
  const auto page = call_front_end(runtime, "plan/show", {ValueMap{{"is_kept", true}}});
  const auto* diffs = page.field("diffs")->get_if<ValueMap>();
  const gate::PageNotes notes{.diffs = diffs == nullptr ? ValueMap() : *diffs,
                              .withheld = text_list_field(page, "withheld"),
                              .clock = page.field("clock") == nullptr ? Value() : *page.field("clock"),
                              .batches = text_list_field(page, "batches")};
  const auto inputs = plan.about().is_script ? Value() : call_front_end(runtime, "inputs/of_plan", {});
  const auto command = call_front_end(runtime, "plan/saved_command",
                                      {present_fields({{"words", text_list(words)},
                                                       {"is_script", plan.about().is_script},
                                                       {"saved", journal::utc_now()},
                                                       {"scripts", text_list(session.script_folders)},
                                                       {"project", session.project.value_or("")}})});
  const auto saved = gate::save_plan(plan, *page.field("rows"), lua::unknown_labels(runtime.vm().state()),
                                     loaded_files(runtime.vm()), inputs, command, notes);
  if (const int failed = replace_file(path, saved.text); failed != 0)
    throw Error("usage.option", "--save: cannot write " + path + ": " + errno_text(failed));
  const auto withheld = text_list_field(command, "withheld");
  const bool is_whole = withheld.empty() && command.field("words") != nullptr;
  std::string text = command.field("resume") != nullptr
                         ? front_end_text(runtime, "operator/saved_resume", {path, command})
                         : "The plan is saved. `opshost run --as-planned " + shell_word(path) +
                               (is_whole ? "" : " ...") + "` stops before the first change that is not in it.\n";
  for (const auto& name : withheld) text += "The file lacks " + name + ", which may be a secret.\n";
  if (!saved.open.empty()) {
    text += "These values are unknown until run time, so they match any value:\n";
    for (const auto& open : saved.open) text += "  " + open + "\n";
  }
  if (saved.has_times)
    text += "A time in a change matches the planned time, or the time at the same distance from the run's clock.\n";
  if (!notes.batches.empty())
    text += "It allows any number of batches, in which only numbers and bound values differ from the first.\n";
  // The further batches of a step are one of the unknowns.
  if (plan.unknowns().size() > notes.batches.size())
    text += "This plan is incomplete: if the run has a change that could not be planned, it stops there.\n";
  if (!plan.stale_reads().empty())
    text += "Some changes depend on the results of earlier ones. If they differ in the run, it stops there.\n";
  say(text);
}

}  // namespace opshost::cli
