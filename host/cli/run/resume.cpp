// opshost resume RUN and opshost cleanup RUN: continue a run from its journal.
#include "host/cli/run/resume.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "host/cli/check/script_check.hpp"
#include "host/cli/check/script_kind.hpp"
#include "host/cli/commands.hpp"
#include "host/cli/fleet/fleet_options.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/plan/planned_command.hpp"
#include "host/cli/plan/resume_plan.hpp"
#include "host/cli/plan/saved_plan.hpp"
#include "host/cli/project.hpp"
#include "host/cli/run/checkout.hpp"
#include "host/cli/run/failure_report.hpp"
#include "host/cli/run/journal_copy.hpp"
#include "host/cli/run/next_resume.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/cli/run/recorded_setup.hpp"
#include "host/cli/run/run_choice.hpp"
#include "host/cli/stdout_damage.hpp"
#include "host/runtime/base/exit_code_of.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/base/timestamp.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/journal/stored_messages.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::cli {

namespace {

Error nothing_to_resume(const journal::RunFolder& folder, const std::string& state) {
  return {"procedure.nothing_to_do",
          "the run " + folder.id + " is " + state + ", there is nothing to resume" + journal::open_run_hint()};
}

void check_state_allows(journal::RunJournal& run, const std::string& mode, const RunOptions& options) {
  using journal::Action;
  const auto action = mode == "resume" ? Action::resume : mode == "cleanup" ? Action::cleanup : Action::rollback;
  const auto& folder = run.folder();
  const auto refusal = journal::is_fleet(run.history())
                           ? journal::refusal_of(action, journal::history_with_shards(folder), folder.id)
                           : journal::refusal_of(action, run.history(), folder.id);
  if (!refusal) return;
  // The point may be that of the skipped hosts, which only the replay shows
  // (stdlib/internal/rollback/undo_list.lua).
  if (refusal->code() == "procedure.no_return" && !options.skip_hosts.empty() && !journal::is_fleet(run.history()))
    return;
  const bool may_mean_other_run =
      refusal->code() == "procedure.nothing_to_do" && !run.history().unfinished() && !is_script(run.history());
  throw Error(refusal->code(), refusal->message() + (may_mean_other_run ? journal::open_run_hint() : ""));
}

/// True if a library can no longer continue the run (`oldest_run`). Throws, unless the journal alone can roll it back.
bool has_outdated_library(journal::RunJournal& run, const std::string& mode, Runtime& runtime) {
  const auto& folder = run.folder();
  const auto& history = run.history();
  const bool needs_script = journal::is_fleet(history) || journal::fetched_records(folder) > 0;
  const bool may_roll_back = !needs_script && !journal::refusal_of(journal::Action::rollback, history, folder.id);
  const auto refusal = front_end_text(runtime, "operator/outdated_library", {folder_table(folder), may_roll_back});
  if (refusal.empty()) return false;
  if (!needs_script && (mode.ends_with("rollback") || (mode == "resume" && history.rolling_back()))) return true;
  throw Error("procedure.refused", refusal).with(ValueMap{{"oldest_run", true}});
}

/// Throws if a later run is in the way. Returns the ids of those that are ignored, or null.
/// Sets `options.take_over` if the operator has confirmed that the run leaves a copy that does not answer.
Value check_later_runs(journal::RunJournal& run, const std::string& mode, bool plans, RunOptions& options,
                       Runtime& runtime) {
  if (mode == "cleanup") return {};
  const auto& history = run.history();
  const auto check = [&](bool may_be_unknown) {
    return call_front_end(runtime, "team/later_runs",
                          {folder_table(run.folder()),
                           ValueMap{{"rolls_back", mode != "resume" || history.rolling_back()},
                                    {"is_done", history.state() == "done"},
                                    {"ignore", options.ignore_later_runs}},
                           may_be_unknown});
  };
  try {
    return check(plans || history.start()->flag("copy_is_optional"));
  } catch (const Error& error) {
    const auto& copy = history.journal_copy();
    const bool leaves_copy = !copy.empty() && options.journal_copy.value_or(copy) != copy;
    if (error.code() != "journal.copy_lost" || !leaves_copy) throw;
    confirm_lost_copy(run, error, options);
    options.take_over = true;
    return check(true);
  }
}

/// Files of the run decide which steps follow, so a difference needs a confirmation. Returns the files that differ.
std::vector<std::string> check_files(journal::RunJournal& run, Runtime& runtime, bool only_warns,
                                     const RunOptions& options, const Checkout& checkout) {
  auto [edited, missing, libraries] = compare_files(run, runtime.vm().options().script_path, checkout);
  const auto lines = [](const std::vector<std::string>& files) {
    std::string text;
    for (const auto& file : files) text += "  " + file + "\n";
    return text;
  };
  if (!missing.empty() && !options.edited) {
    throw Error(
        "procedure.refused",
        "these files of the run are missing:\n" + lines(missing) +
            "Resume in a checkout that has them, or restore them, or name the folder that has them now with --scripts. "
            "--edited continues without them");
  }
  edited.insert(edited.end(), missing.begin(), missing.end());
  auto all = edited;
  all.insert(all.end(), libraries.begin(), libraries.end());
  if (all.empty() || options.edited) return all;
  const auto since_upgrade =
      " has changed since the run began with opshost " + printable(run.history().start()->text("version"));
  if (only_warns) {
    for (const auto& file : edited) log(Level::warn, file + " was edited since the run began");
    for (const auto& library : libraries) log(Level::warn, library + since_upgrade);
    return all;
  }
  std::string text;
  for (const auto& library : libraries) text += "T" + library.substr(1) + since_upgrade + ".\n";
  if (!edited.empty()) {
    text += (checkout.is_new ? "These files of this checkout differ from those of the run:\n"
                             : "These files of the run were edited since it began:\n") +
            lines(edited);
  }
  const auto answer = confirm(text + (edited.empty() ? "Resume with this opshost?" : "Resume with the edited files?"));
  if (!answer) {
    throw Error("answer.needed", text + "There is no terminal to confirm this; " +
                                     (edited.empty() ? "use that opshost, or resume with --edited"
                                                     : "check the differences, then resume with --edited"))
        .with(ValueMap{{"option", "--edited"}});
  }
  if (!*answer) throw Error("procedure.refused", "not resumed with edited files");
  return all;
}

/// `last` may be another run than the operator thinks, and a step without an undo may make the rollback harmful.
/// Without a terminal the rollback continues, as scripts expect.
void confirm_rollback(journal::RunJournal& run, const RunOptions& options, Runtime& runtime) {
  const auto& history = run.history();
  auto text = front_end_text(runtime, "operator/rollback_caution", {folder_table(run.folder())});
  if (history.state() == "done") {
    const auto age =
        parse_timestamp(journal::utc_now()).value_or(0) - parse_timestamp(history.result()->time).value_or(0);
    text = "The run " + run.folder().id + " of " + printable(redact(history.start()->text("procedure"))) +
           " succeeded " + humanize_duration(seconds_to_duration(std::max(age, 0.0)).value_or(Duration{})) + " ago." +
           (text.empty() ? "" : " " + text);
  }
  if (text.empty()) return;
  // The menu of a question has already named those steps (stdlib/internal/operator/questions/menu.lua).
  const bool is_confirmed = options.yes || std::ranges::contains(options.answers, "no undo=yes");
  const auto answer = is_confirmed ? std::nullopt : confirm(text + "\nUndo its changes?");
  if (!answer) return say(text + " Rolling it back.\n");
  if (!*answer)
    throw Error("procedure.refused", "the run " + run.folder().id + " is not rolled back; nothing was changed");
}

/// Changes to the folder in which the run began, or to that folder of its checkout, for its relative paths.
void go_to_folder_of(journal::RunJournal& run, const Checkout& checkout) {
  const auto* began_in = run.history().start()->field("cwd");
  if (began_in == nullptr) return;
  const auto named = journal::from_journal_form(*began_in);
  const auto* path = named.get_if<std::string>();
  if (path == nullptr) return;
  note_starting_folder();
  program_for_runs();  // resolves a relative OPSHOST_STATE
  std::error_code failed;
  std::filesystem::current_path(checkout.may_use(checkout.here(*path)) ? checkout.here(*path) : *checkout.bound,
                                failed);
  if (!failed) return;
  throw Error("procedure.refused",
              "the run " + run.folder().id + " has its relative paths in " + checkout.here(*path) +
                  ", which cannot be entered (" + errno_text(failed.value()) + "); restore that directory" +
                  (journal::is_fleet(run.history())
                       ? ""
                       : ", or resume in a checkout with the same files, or name one with --checkout"));
}

/// `last` passes over a run that could only read, but a resume takes it if the run before it needs none.
journal::RunFolder run_named(const std::string& name, const std::string& mode) {
  auto folder = journal::find_run_to_continue(name);
  if (name != "last") return folder;
  const auto latest = mode.ends_with("resume") ? journal::find_run(name) : folder;
  const auto start = latest.id == folder.id ? std::nullopt : journal::read_first(latest);
  auto summary = journal::read_summary(folder);
  if (start && !start->flag("script") && !(summary && summary->unfinished)) {
    folder = latest;
    summary = journal::read_summary(folder);
  }
  const auto others = journal::open_runs_text(folder.id);
  if (!summary || others.empty()) return folder;
  const auto chosen = "the latest run is " + folder.id + " of " + summary->start.text("procedure");
  if (summary->start.flag("script"))
    throw Error("procedure.nothing_to_do",
                chosen + ", a plain script, which cannot be resumed" + journal::open_run_hint());
  // The refusal of a finished run lists the others itself.
  const bool is_over = summary->state == "abandoned" || summary->state == "rolled_back" ||
                       (summary->state == "done" && !mode.ends_with("rollback"));
  if (summary->unfinished || !is_over) log(Level::warn, chosen + "; other runs are not finished: " + others);
  return folder;
}

/// The latest run that has replaced this one, and whose rollback undoes both; else that run itself.
journal::RunFolder last_successor(const journal::RunFolder& folder) {
  const auto last = journal::is_given_up(folder) ? std::nullopt : journal::read_last(folder);
  const auto id = last && last->kind == "abandon" ? journal::stored_messages::successor(last->text("reason")) : "";
  const auto next = id > folder.id ? journal::run_with_id(id) : std::nullopt;
  const auto start = journal::read_first(folder);
  const auto next_start = next ? journal::read_first(*next) : std::nullopt;
  if (!next || !start || !next_start || start->text("summary") != next_start->text("summary")) return folder;
  say("The run " + folder.id + " was replaced by the run " + id + "; the rollback begins with that one.\n");
  return last_successor(*next);
}

/// A fetched journal must not have a file outside of the checkout run, nor a plain script, which acts when it is
/// loaded.
lua::ScriptSource script_of_run(const std::string& name, const Checkout& checkout, Runtime& runtime) {
  const auto refuse = [&name](const char* why) {
    throw Error("procedure.refused", "the fetched journal names " + printable(name) + " as its procedure, " + why);
  };
  if (checkout.bound && (name == "-" || !checkout.may_use(name)))
    refuse("which is not in this checkout; take the run over in a checkout that has its files");
  auto script = find_named_script(name, runtime);
  if (checkout.bound && kind_of(script.text) == ScriptKind::script) refuse("but that is a plain script");
  refuse_missing_modules(script, runtime);
  return script;
}

/// Stands in for the script of a run with old rules. stdlib/internal/rollback/old_run.lua completes it.
lua::ScriptSource empty_procedure() {
  lua::ScriptSource script;
  script.text = "return require('ops.procedure').define { summary = '', uses = {}, run = function() end }";
  script.chunk_name = "=[opshost] rollback";
  return script;
}

/// The plan of a resume passes the same checks as the resume. That of a run that is rolling back is the rollback's.
std::string mode_for(const std::string& asked, const journal::History& history) {
  if (asked != "plan resume") return asked;
  return history.rolling_back() ? "plan rollback" : "resume";
}

int take_on(const journal::RunFolder& folder, const std::string& asked, const SessionOptions& session,
            RunOptions options, const Checkout& checkout, Runtime& runtime, const ContinueRun& then) {
  bool plans = asked.starts_with("plan ");
  if (journal::is_given_up(folder)) throw nothing_to_resume(folder, "abandoned");
  auto run = reopen_run(runtime.scheduler().io(), folder);
  auto mode = mode_for(asked, run->history());
  check_state_allows(*run, asked == "plan resume" ? "resume" : mode, options);
  const bool has_old_rules = journal::has_old_rules(run->history()) || has_outdated_library(*run, mode, runtime);
  // A fetched journal is only data, so it can undo nothing without the script, not even in a plan.
  if (has_old_rules && journal::fetched_records(folder) > 0)
    throw journal::refusal_of_old_rules(run->history(), folder.id);
  const auto plan = plans || mode == "rollback" ? nullptr : read_plan_for(*run, options);
  Value ignored_runs;
  Value refusal;
  try {
    ignored_runs = check_later_runs(*run, mode, plans, options, runtime);
  } catch (const Error& error) {
    if (mode != "rollback" || error.detail().field("later_runs") == nullptr || journal::is_fleet(run->history())) throw;
    // A plan finds the further reasons, and then refuses (stdlib/internal/rollback/all_reasons.lua).
    refusal = ValueMap{{"message", error.message()}, {"detail", error.detail()}};
    mode = "plan rollback";
    plans = true;
  }
  // Without a terminal, the question about edited files is one of those reasons.
  const bool may_plan = mode == "rollback" && !has_old_rules && !journal::is_fleet(run->history());
  if (may_plan && !options.edited && !Prompter::open()) {
    try {
      (void)check_files(*run, runtime, false, options, checkout);
    } catch (const Error& error) {
      if (error.code() != "answer.needed") throw;
      refusal = ValueMap{{"code", error.code()}, {"message", error.message()}, {"detail", error.detail()}};
      mode = "plan rollback";
      plans = true;
    }
  }
  // This warns of a rollback that has nothing to undo.
  const bool is_idle = mode.ends_with("rollback") && !run->history().rolling_back() &&
                       call_front_end(runtime, "operator/idle_rollback", {folder_table(folder)}) == Value(true);
  if (mode == "rollback" && !is_idle) confirm_rollback(*run, options, runtime);
  const auto hosts = take_on_hosts(*run, session.inventory, options.edited, checkout);
  // The reviewer of the resume's plan has accepted the edits that it was made with.
  const bool is_reviewed = plan && !resumed_run_of(*plan).empty() && other_files(plan->document()).empty();
  auto about_edits = options;
  about_edits.edited = options.edited || !text_field(refusal, "code").empty();
  const auto edited = has_old_rules ? std::vector<std::string>()
                                    : check_files(*run, runtime, plans || is_reviewed, about_edits, checkout);
  go_to_folder_of(*run, checkout);
  plans ? runtime.begin_plan() : hold_to_plan(plan, runtime, *run, mode == "rollback" || options.without_plan);
  const auto script_name = checkout.here(run->history().start()->text("script"));
  const auto script = has_old_rules ? empty_procedure() : script_of_run(script_name, checkout, runtime);
  ProcedureSlot procedure;
  const bool only_observes = runtime.gate().observe_only;
  runtime.gate().observe_only = only_observes || checkout.bound;
  const auto loaded = runtime.run_text(script.text, script.chunk_name, {}, procedure.keeper());
  runtime.gate().observe_only = only_observes;
  if (!loaded.returned) return report(loaded, session, runtime);
  if (!procedure.is_procedure()) {
    throw Error("procedure.nothing_to_do", script_name + " is no longer a procedure; the run " + folder.id +
                                               " cannot be resumed with it. Restore the file");
  }
  const auto* params = run->history().start()->field("params");
  ValueMap request{{"mode", mode},
                   {"run", folder.id},
                   {"name", checkout.here(run->history().start()->text("procedure"))},
                   {"recorded_name", run->history().start()->text("procedure")},
                   {"has_named_checkout", options.checkout.has_value()},
                   {"params", params == nullptr ? Value(ValueMap()) : run->value_of(*params)}};
  const auto* inventory = run->history().start()->field("inventory");
  if (const auto* unsafe = inventory == nullptr || checkout.bound ? nullptr : inventory->field("unsafe"))
    request.emplace_back("unsafe_texts", journal::from_journal_form(*unsafe));
  for (const auto& fields : {hosts, checkout.request()}) request.insert(request.end(), fields.begin(), fields.end());
  if (checkout.bound) request.emplace_back("own_checkout", *checkout.bound);
  if (has_old_rules) request.emplace_back("has_old_rules", true);
  if (!edited.empty()) request.emplace_back("edited", ValueList(edited.begin(), edited.end()));
  if (!ignored_runs.is_null()) request.emplace_back("ignored_runs", ignored_runs);
  if (!refusal.is_null()) request.emplace_back("refusal", refusal);
  const bool is_fleet = journal::is_fleet(run->history());
  if (plans && is_fleet) run->history() = journal::history_with_shards(folder);
  if (!plans && !is_fleet) {
    take_over(*run, options, runtime);
    settle_journal_copy(*run, options);
  }
  if (!plans) runtime.gate().journal = run;
  runtime.vm().context().run = run.get();
  return then(runtime, procedure, std::move(request));
}

int continue_run(const std::string& name, const std::string& mode, const SessionOptions& session,
                 const RunOptions& options, const Modules& modules) {
  return with_reopened_run(name, mode, session, options, modules,
                           [&](Runtime& runtime, const ProcedureSlot& procedure, ValueMap request) {
                             return run_procedure(runtime, procedure, std::move(request), options, session);
                           });
}

Option edited_option(RunOptions& options) {
  return {.name = "--edited",
          .value_name = "",
          .doc = "continue although files of the run were edited",
          .set = [&options](const std::string&) { options.edited = true; }};
}

/// Sorts the options of `resume`: the usual ones first, the others by the situation in which an operator needs them.
void group_by_situation(std::vector<Option>& options) {
  const std::vector<std::pair<const char*, std::vector<const char*>>> situations{
      {"Usual options", {"--rollback", "--answer", "--edited", "--skip-host"}},
      {"A rollback is refused or fails", {"--obstacles", "--ignore-later-runs", "--skip-step"}},
      {"Other ways to answer", {"--answers", "--yes", "--on-failure", "--in-doubt"}},
      {"Files have changed or moved",
       {"--checkout", "--scripts", "--project", "--inventory", "--limit", "--vault-password-file", "--as-planned",
        "--without-plan"}},
      {"A machine with the journal is lost", {"--take-over", "--journal-copy"}},
      {"The run is a fleet", {"--image", "--pod-template", "--with", "--parallel", "--max-fail"}},
      {"Output", {"--verbose", "--no-live", "--json", "--unmasked", "--masked", "--events", "--log"}},
      {"Limits and other options", {"--until"}}};
  auto next = options.begin();
  for (const auto& [heading, names] : situations) {
    const auto first = next;
    for (const char* name : names)
      next = std::stable_partition(next, options.end(), [name](const Option& option) { return option.name == name; });
    first->heading = heading;
  }
}

}  // namespace

int with_reopened_run(const std::string& name, const std::string& mode, const SessionOptions& session,
                      const RunOptions& options, const Modules& modules, const ContinueRun& then) {
  std::unique_ptr<Runtime> runtime;
  journal::RunFolder folder;
  auto without_project = session;
  without_project.project = kNoProject;
  without_project.inventory.limit.reset();
  try {
    folder =
        journal::find_run(fetch_team_run(name == "last" ? run_named(name, mode).id : name, session, options, modules));
    if (mode.ends_with("rollback")) folder = last_successor(folder);
    const bool is_given_up = journal::is_given_up(folder);
    const auto checkout = is_given_up ? Checkout() : choose_checkout(folder, session, options);
    auto setup = is_given_up ? without_project : with_recorded_setup(session, folder, checkout);
    setup.inventory.limit.reset();  // it selects from the run's own inventory (take_on_hosts)
    runtime = open_session(setup, modules);
    return take_on(folder, mode, session, options, checkout, *runtime, then);
  } catch (const Error& error) {
    if (error.code().starts_with("usage.")) throw;
    if (!runtime) runtime = open_session(without_project, modules);
    runtime->vm().context().run = nullptr;  // take_on may have been its only owner
    (void)runtime->run_text("require 'ops.procedure'", "=[opshost] resume", {});  // declares the advice for this error
    const Outcome outcome{.error = error, .exit_code = exit_code_of(error)};
    // These errors come after the journal was read. The others are about the journal, or about the choice of the run.
    const bool is_refusal = error.code() == "procedure.no_return" || error.code() == "procedure.refused";
    const bool has_alternatives = is_refusal && error.detail().field("oldest_run") == nullptr &&
                                  error.detail().field("is_outdated_copy") == nullptr;
    if (!has_alternatives) return report(outcome, session, *runtime);
    report_refusal(outcome, folder, session, *runtime);
    return outcome.exit_code;
  }
}

Command resume_command(const Modules& modules) {
  auto session = std::make_shared<SessionOptions>();
  auto options = std::make_shared<RunOptions>();
  auto rollback = std::make_shared<bool>(false);
  Command command{.name = "resume",
                  .summary = "resume an interrupted or failed run; without RUN: choose one",
                  .arguments = "[RUN]",
                  .options = session_options(session)};
  for (auto& option : run_options(options)) command.options.push_back(std::move(option));
  command.options.push_back(as_planned_option(*options));
  command.options.push_back(without_plan_option(*options));
  command.options.push_back(edited_option(*options));
  command.options.push_back(
      {.name = "--rollback", .value_name = "", .doc = "undo the run's changes", .set = [rollback](const std::string&) {
         *rollback = true;
       }});
  command.options.push_back(journal_copy_option(*options));
  command.options.push_back(take_over_option(*options));
  command.options.push_back(checkout_option(*options));
  for (auto& option : watching_options(*options)) command.options.push_back(std::move(option));
  for (auto& option : resumed_fleet_options(*options)) command.options.push_back(std::move(option));
  command.options.push_back(json_option(session, "also print the result and errors as JSON on stdout"));
  for (auto& option : mask_options()) command.options.push_back(std::move(option));
  for (auto& option : skip_options(*options)) command.options.push_back(std::move(option));
  group_by_situation(command.options);
  command.run = [=](const std::vector<std::string>& arguments) {
    if (arguments.size() > 1) {
      throw Error("usage.argument", arguments[1] == "rollback"
                                        ? "resume takes only RUN; to roll the run back, give --rollback"
                                        : "resume takes only RUN, and the run keeps its parameters; remove \"" +
                                              printable(redact(arguments[1])) + "\"");
    }
    const auto name = !arguments.empty()    ? arguments.front()
                      : options->as_planned ? run_of_plan(*options, *session, modules)
                                            : choose_unfinished_run(*rollback);
    if (!name) {
      say("opshost: no run was chosen; nothing was changed\n");
      return static_cast<int>(ExitCode::refused);
    }
    if (arguments.empty()) note_chosen_run();
    return continue_run(*name, *rollback ? "rollback" : "resume", *session, *options, modules);
  };
  return command;
}

Command cleanup_command(const Modules& modules) {
  auto session = std::make_shared<SessionOptions>();
  auto options = std::make_shared<RunOptions>();
  Command command{.name = "cleanup",
                  .summary = "run only the pending clean-ups of a run",
                  .arguments = "RUN",
                  .required_arguments = 1,
                  .options = session_options(session)};
  command.options.push_back(edited_option(*options));
  for (auto& option : run_options(options)) {
    if (option.name != "--until") command.options.push_back(std::move(option));
  }
  command.options.push_back(as_planned_option(*options));
  command.options.push_back(without_plan_option(*options));
  command.options.push_back(journal_copy_option(*options));
  command.options.push_back(take_over_option(*options));
  command.options.push_back(checkout_option(*options));
  for (auto& option : watching_options(*options)) {
    if (option.name != "--on-failure") command.options.push_back(std::move(option));
  }
  command.options.push_back(json_option(session, "also print the result and errors as JSON on stdout"));
  command.run = [=](const std::vector<std::string>& arguments) {
    return continue_run(arguments.front(), "cleanup", *session, *options, modules);
  };
  return command;
}

}  // namespace opshost::cli
