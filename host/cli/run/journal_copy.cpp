// The takeover of a run, and `opshost journal-copy`, which receives the copies of journals over ssh.
#include "host/cli/run/journal_copy.hpp"

#include "host/cli/commands.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/copy/machine.hpp"
#include "host/runtime/journal/copy/receiver.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::cli {

namespace {

using journal::CopySender;
using journal::RunJournal;

/// Not --yes: that one is given out of habit, for the questions of a procedure.
void ask_for_take_over(const std::string& text, const RunOptions& options) {
  if (options.take_over) return;
  const auto answer = confirm(text + "\nIs that so?");
  if (!answer) {
    throw Error("answer.needed", text + "\nThere is no terminal to confirm this; if you are sure, add --take-over")
        .with(ValueMap{{"option", "--take-over"}});
  }
  if (!*answer) throw Error("procedure.refused", "the run is not taken over; nothing was changed");
}

void record_end_of_copy(RunJournal& run, const char* state) {
  ValueMap fields{{"state", state}, {"who", journal::identity()}};
  if (!run.copy_target().empty()) fields.emplace_back("copy", run.copy_target());
  run.append("copy", std::move(fields), journal::Room::none, [](const std::optional<Error>&) {});
  if (auto failure = run.flush()) throw Error(std::move(*failure));
  if (auto failure = run.copy_failure()) throw Error(std::move(*failure));
}

void take_over_copy(RunJournal& run, const RunOptions& options) {
  const auto& history = run.history();
  const auto* uses = history.start()->field("uses");
  const bool uses_local = uses != nullptr && uses->field("local") != nullptr;
  ask_for_take_over("This is a copy of the journal of the run " + run.folder().id + ", last written at " +
                        history.last_time() + " by opshost on " + history.machine() + ".\n" +
                        (uses_local ? "The procedure uses `local`, which is this machine from now on.\n" : "") +
                        "Changes could be made twice, unless that opshost has ended and the run has not continued "
                        "there without this copy.",
                    options);
  record_end_of_copy(run, "taken over");
}

void give_up_copy(RunJournal& run, const RunOptions& options) {
  const auto target = run.history().journal_copy();
  try {
    CopySender(target, run.folder(), CopySender::Expect::existing).remove();
  } catch (const Error& error) {
    if (error.code() != "journal.copy_lost") throw;
    confirm_lost_copy(run, error, options);
    log(Level::warn, "a copy of the journal on " + target + " is out of date from now on; abandon the run " +
                         run.folder().id + " there");
  }
  record_end_of_copy(run, "given up");
}

std::unique_ptr<CopySender> connect_new_copy(const RunJournal& run, const std::string& target) {
  try {
    return std::make_unique<CopySender>(target, run.folder(), CopySender::Expect::anything);
  } catch (const Error& error) {
    if (error.code() != "journal.copy_taken") throw;
    // Not the usual advice to go on there: after a take-over that journal is the outdated one.
    throw Error("usage.option",
                target + " has another journal of the run " + run.folder().id +
                    ", so it cannot keep a copy; name another machine, or resume without --journal-copy");
  }
}

void warn_of_copy(const RunJournal& run, const Error& error) {
  // Such a run is another one's to finish.
  if (error.code() == "journal.copy_taken") return log(Level::warn, error.message());
  log(Level::warn, "the copy is missing the last records of the run " + run.folder().id +
                       "; `opshost runs` sends them when that machine answers: " + error.message());
}

}  // namespace

Option journal_copy_option(RunOptions& options) {
  return {.name = "--journal-copy",
          .value_name = "MACHINE",
          .doc = "keep a second journal there, for a takeover; none: no copy",
          .set =
              [&options](const std::string& target) {
                if (target.empty() || target.starts_with('-') || target.starts_with(':')) {
                  throw Error(
                      "usage.option",
                      "--journal-copy takes MACHINE (an ssh destination), MACHINE:/path/of/opshost or none, got \"" +
                          target + "\"");
                }
                options.journal_copy = target == "none" ? "" : target;
              },
          .behind = Behind::unless_flag,
          .is_for_procedures = true};
}

Option take_over_option(RunOptions& options) {
  return {.name = "--take-over",
          .value_name = "",
          .doc = "confirm that the run will not continue from its other journal",
          .set = [&options](const std::string&) { options.take_over = true; }};
}

std::string fetch_team_run(const std::string& name, const SessionOptions& session, const RunOptions& options,
                           const Modules& modules) {
  if (virtual_clock) return name;
  Runtime runtime({}, modules);
  return front_end_text(runtime, "team/continued_run",
                        {name, present_fields({{"target", options.journal_copy.value_or("")},
                                               {"without_copy", options.journal_copy == ""},
                                               {"takes_over", options.take_over},
                                               {"project", session.project.value_or("")},
                                               {"checkout", options.checkout.value_or("")},
                                               {"inventory", session.inventory.file.value_or("")}})});
}

void confirm_takeover(const journal::RunFolder& folder, const RunOptions& options, Runtime& runtime) {
  // The run that starts a hand-over has got its answer from --if-locked.
  if (options.hand_over) return;
  const auto text = front_end_text(runtime, "team/takeover_text", {folder_table(folder)});
  if (options.take_over) say(text + "\n");
  ask_for_take_over(text, options);
}

void take_over(RunJournal& run, RunOptions& options, Runtime& runtime) {
  const bool is_fetched = journal::awaits_takeover(run.folder(), run.history());
  if (!is_fetched && !journal::is_copy(run.folder(), run.history())) return;
  const bool is_confirmed = call_front_end(runtime, "team/takeover_check", {folder_table(run.folder())}) == Value(true);
  if (!is_fetched) {
    options.take_over = options.take_over || is_confirmed;
    return;
  }
  if (!is_confirmed) {
    confirm_takeover(run.folder(), options, runtime);
  } else if (!options.hand_over) {
    say(front_end_text(runtime, "team/takeover_text", {folder_table(run.folder()), true}) + "\n");
  }
  take_over_fetched(run);
}

void confirm_lost_copy(const RunJournal& run, const Error& error, const RunOptions& options) {
  ask_for_take_over(error.message() + "\nChanges could be made twice. Make sure that nobody has resumed the run " +
                        run.folder().id +
                        " there, and nobody will.\nLater changes could be overwritten. Make sure that no later run of "
                        "the team has changed the same things.",
                    options);
}

void take_over_fetched(RunJournal& run) {
  const auto& target = journal::copy_target_in_use();
  if (target.empty())
    throw Error("procedure.refused", "the run " + run.folder().id + " is a colleague's; resume it to take it over");
  run.keep_copy(std::make_unique<CopySender>(target, run.folder(), CopySender::Expect::existing));
  record_end_of_copy(run, "taken over");
}

std::shared_ptr<RunJournal> reopen_run(asio::io_context& io, const journal::RunFolder& folder) {
  try {
    return RunJournal::reopen(io, folder);
  } catch (const Error& error) {
    if (error.code() != "procedure.run_busy" || !journal::is_marked_as_copy(folder)) throw;
    throw Error("procedure.run_busy",
                "this is a copy of the journal of the run " + folder.id +
                    ", and it is in use; if the run's machine is lost, the copy is unlocked after a "
                    "minute");
  }
}

void settle_journal_copy(RunJournal& run, const RunOptions& options) {
  const auto& history = run.history();
  if (journal::is_marked_as_copy(run.folder())) {
    if (journal::is_copy(run.folder(), history)) take_over_copy(run, options);
    journal::remove_copy_mark(run.folder());
  }
  const auto wanted = options.journal_copy.value_or(history.journal_copy());
  if (!wanted.empty() && wanted == run.copy_target()) return;
  run.keep_copy(nullptr);
  if (wanted == history.journal_copy()) {
    const auto expect = options.take_over ? CopySender::Expect::anything : CopySender::Expect::existing;
    if (!wanted.empty()) run.keep_copy(std::make_unique<CopySender>(wanted, run.folder(), expect));
    return;
  }
  // The new one first: a misspelt name must not cost the old copy.
  auto copy = wanted.empty() ? nullptr : connect_new_copy(run, wanted);
  if (!history.journal_copy().empty()) give_up_copy(run, options);
  if (copy) run.keep_copy(std::move(copy));
}

void tell_copy_of_abandon(RunJournal& run) {
  const auto target = run.history().journal_copy();
  if (target.empty() || journal::is_marked_as_copy(run.folder())) return;
  try {
    if (run.copy_target().empty())
      run.keep_copy(std::make_unique<CopySender>(target, run.folder(), CopySender::Expect::existing));
  } catch (const Error& error) {
    return warn_of_copy(run, error);
  }
  if (auto failure = run.flush()) throw Error(std::move(*failure));
  warn_if_copy_is_behind(run, true);
}

void warn_if_copy_is_behind(RunJournal& run, bool has_ended) {
  if (const auto left = run.copy() == nullptr ? std::nullopt : run.copy()->why_left()) {
    log(Level::warn,
        "the run has continued without its copy, so nobody may take it over; `opshost runs` sends the "
        "missing records when that machine answers: " +
            left->message());
  }
  const auto failure = run.copy_failure();
  if (failure && has_ended && !run.history().unfinished()) warn_of_copy(run, *failure);
}

Command journal_copy_command(const Modules& modules) {
  return {.name = "journal-copy",
          .summary = "receive a journal; `run --journal-copy` starts this over ssh",
          .arguments = "PROTOCOL",
          .required_arguments = 1,
          .run = [modules](const std::vector<std::string>& arguments) {
            std::optional<Runtime> runtime;
            journal::receive_copy(arguments.front(), [&](const Value& question) {
              if (!runtime) runtime.emplace(lua::VmOptions(), modules);
              return call_front_end(*runtime, "team/answers", {question});
            });
            return 0;
          }};
}

}  // namespace opshost::cli
