// opshost abandon RUN --reason TEXT: gives up a run and frees its targets.
#include "host/cli/history/abandon.hpp"

#include "host/cli/commands.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/project.hpp"
#include "host/cli/run/journal_copy.hpp"
#include "host/cli/session.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/private_files.hpp"
#include "host/runtime/journal/store/reserve.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// Abandons a run with an unreadable journal. Its clean-ups and targets are unknown; the locks of its targets check for
/// the mark.
std::string abandon_unread(const journal::RunFolder& folder, const std::string& reason) {
  const auto lock = journal::lock_run(folder);
  if (!lock) {
    throw Error("procedure.run_busy", "another process works on the run " + folder.id + "; wait until it has ended");
  }
  journal::give_up(folder, ValueMap{{"reason", journal::to_journal_form(reason)}, {"who", journal::identity()}});
  journal::release_reserve(folder);
  journal::delete_private_files(folder);
  return "The run " + folder.id +
         " is abandoned. Its journal is damaged, so its pending clean-ups are unknown: repair its targets "
         "by hand.\n";
}

/// nullptr: its journal is damaged.
std::shared_ptr<journal::RunJournal> reopened(asio::io_context& io, const journal::RunFolder& folder) {
  try {
    return reopen_run(io, folder);
  } catch (const Error& error) {
    if (error.code() != "journal.damaged") throw;
    return nullptr;
  }
}

/// What a resume would have done, and a new run will not do.
std::string given_up_text(const journal::History& history) {
  std::string text;
  if (history.rolling_back()) text += "Its rollback is not finished; `opshost show` lists which steps are undone.\n";
  for (const auto& work : history.pending()) text += "The skipped work \"" + printable(work.path) + "\" is given up.\n";
  for (const auto& handler : journal::due_handlers(history)) {
    text += "The handler \"" + printable(handler) +
            "\" has not finished since the last change in its body. A new run skips it if it finds nothing to change: "
            "do its work by hand.\n";
  }
  return text;
}

}  // namespace

journal::RunFolder find_unfinished_run(const std::string& name) {
  auto folder = journal::find_run(name);
  if (name != "last") return folder;
  const auto latest = folder;
  try {
    folder = journal::find_run_to_continue(name);
    const auto summary = journal::read_summary(folder);
    return summary && summary->unfinished ? folder : latest;
  } catch (const Error& error) {
    if (error.code() != "journal.damaged") throw;
    return folder;  // a damaged run counts as unfinished
  }
}

std::string abandon_run(const journal::RunFolder& folder, const std::string& reason) {
  asio::io_context io;
  const auto run = reopened(io, folder);
  if (!run) return abandon_unread(folder, reason);
  if (const auto refusal = journal::refusal_of(journal::Action::abandon, run->history(), folder.id))
    throw Error(refusal->code(), refusal->message() + journal::open_run_hint());
  if (journal::awaits_takeover(folder, run->history())) take_over_fetched(*run);
  std::string owed;
  const auto whole = journal::is_fleet(run->history()) ? journal::history_with_shards(folder) : run->history();
  std::string in_effect;
  for (const auto* cleanup : whole.owed()) {
    const auto block = block_of(*cleanup);
    auto& list = block.empty() ? owed : in_effect;
    list += (list.empty() ? "\"" : ", \"") + (block.empty() ? cleanup->path : block) + "\"";
  }
  run->append("abandon", {{"reason", reason}, {"who", journal::identity()}}, journal::Room::reserved,
              [](const std::optional<Error>&) {});
  if (const auto failure = run->flush()) throw Error(*failure);
  journal::release_reserve(folder);
  journal::delete_private_files(folder);
  journal::update_index(folder);
  tell_copy_of_abandon(*run);
  if (const auto* start = run->history().start()) journal::release_targets(journal::targets_of(*start), folder.id);
  return "The run " + folder.id + " is abandoned." +
         (owed.empty() ? "" : " Its clean-up " + owed + " did not run: do it by hand.") +
         (in_effect.empty() ? "" : " Still in effect: " + in_effect + ". End that by hand.") + "\n" +
         given_up_text(whole);
}

namespace {

/// Writes to the run's ssh hosts that it has been abandoned; warns if that fails.
void end_host_records(const journal::RunFolder& folder, const Modules& modules) {
  if (journal::is_given_up(folder)) return;
  try {
    const auto start = journal::read_first(folder);
    const auto* uses = start ? start->field("uses") : nullptr;
    if (uses == nullptr || uses->field("ssh") == nullptr) return;
    (void)use_project(std::nullopt, modules);
    InventoryChoice inventory;
    // An inventory may be a program, so a fetched journal does not choose it.
    const auto* recorded = journal::fetched_records(folder) > 0 ? nullptr : start->field("inventory");
    if (recorded != nullptr) inventory.file = text_field(*recorded, "file");
    choose_inventory(inventory);
    Runtime runtime({}, modules);
    call_front_end(runtime, "locks/other_runs/abandoned", {folder_table(folder)});
  } catch (const Error& error) {
    log(Level::warn, "the records on the hosts do not say that the run is abandoned: " + error.message());
  }
}

int abandon_named(const std::string& name, const std::string& reason, const RunOptions& options,
                  const Modules& modules) {
  if (reason.empty()) throw Error("usage.option", "abandon needs --reason TEXT, which is kept in the journal");
  try {
    const auto id = fetch_team_run(name == "last" ? find_unfinished_run(name).id : name, {}, options, modules);
    const auto folder = journal::find_run(id);
    if (journal::fetched_records(folder) > 0) {
      const auto history = journal::read_run(folder).history;
      Runtime runtime({}, modules);
      if (journal::awaits_takeover(folder, history) && !journal::refusal_of(journal::Action::abandon, history, id))
        confirm_takeover(folder, options, runtime);
    }
    standard_output().write(abandon_run(folder, reason));
    end_host_records(folder, modules);
    return 0;
  } catch (const Error& error) {
    if (error.code() != "answer.needed") throw;
    Runtime reporter({}, modules);
    return report_error(error, {}, reporter);
  }
}

}  // namespace

Command abandon_command(const Modules& modules) {
  auto options = std::make_shared<RunOptions>();
  auto reason = std::make_shared<std::string>();
  return {.name = "abandon",
          .summary = "abandon a run and free its targets",
          .arguments = "RUN",
          .required_arguments = 1,
          .options = {{.name = "--reason",
                       .value_name = "TEXT",
                       .doc = "the reason, kept in the journal",
                       .set = [reason](const std::string& text) { *reason = text; }},
                      take_over_option(*options),
                      journal_copy_option(*options)},
          .run = [reason, options, modules](const std::vector<std::string>& arguments) {
            return abandon_named(arguments.front(), *reason, *options, modules);
          }};
}

}  // namespace opshost::cli
