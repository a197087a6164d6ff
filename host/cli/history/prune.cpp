#include "host/cli/history/prune.hpp"

#include <array>
#include <map>

#include "host/cli/history/backups.hpp"
#include "host/cli/history/run_list.hpp"
#include "host/cli/session.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/journal/store/last_run.hpp"
#include "host/runtime/journal/store/remove_runs.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::cli {

namespace {

enum class Stays : std::uint8_t { no, unfinished, owes, in_progress, latest, unreadable };

/// For Stays, about one run and about several.
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kReasons{{
    {"", ""},
    {"is not finished", "are not finished"},
    {"owes a clean-up", "owe a clean-up"},
    {"is in progress", "are in progress"},
    {"is the latest of its procedure on a host, which others may ask for",
     "are the latest of their procedure on a host, which others may ask for"},
    {"cannot be read", "cannot be read"},
}};

struct Chosen {
  std::vector<journal::OldRun> runs;
  RunList list;
  std::array<std::size_t, kReasons.size()> staying{};

  void count(Stays why) { ++staying.at(static_cast<std::size_t>(why)); }
};

Stays why_it_stays(const journal::RunFolder& folder, const journal::RunSummary& run) {
  if (run.unfinished) return run.owed.empty() ? Stays::unfinished : Stays::owes;
  if (!journal::lock_run(folder)) return Stays::in_progress;
  // The summary is from the ends of the journal.
  return journal::read_run(folder).history.unfinished() ? Stays::unfinished : Stays::no;
}

Chosen choose(const PruneOptions& options, RunFilter& filter) {
  Chosen chosen;
  journal::LastRuns last_runs;
  for (const auto& folder : journal::list_runs()) {
    try {
      const auto run = journal::read_summary(folder);
      if (!run) continue;  // killed before its first record was written
      const bool is_latest = last_runs.has(folder, run->start);
      if (run->last_time >= options.before || !filter.fits(folder, *run)) continue;
      auto stays = why_it_stays(folder, *run);
      if (stays == Stays::no && is_latest) stays = Stays::latest;
      chosen.count(stays);
      if (stays != Stays::no) continue;
      chosen.runs.push_back({.folder = folder, .last_time = run->last_time});
      chosen.list.add(folder, *run);
    } catch (const Error& error) {
      if (journal::is_given_up(folder)) {
        chosen.count(Stays::unreadable);
      } else {
        log(Level::warn, error.message());
      }
    }
  }
  return chosen;
}

std::string staying_text(const Chosen& chosen) {
  std::string text;
  for (std::size_t reason = 1; reason < kReasons.size(); ++reason) {
    const auto count = chosen.staying.at(reason);
    if (count == 0) continue;
    const auto& [one, several] = kReasons.at(reason);
    text += (text.empty() ? "" : ", ") + std::to_string(count) + " " + std::string(count == 1 ? one : several);
  }
  return text.empty() ? text : "Others as old stay: " + text + ".\n";
}

std::string runs_text(std::size_t count) { return std::to_string(count) + (count == 1 ? " run" : " runs"); }

/// Exit code `done`: go on.
ExitCode ask_to_delete(const std::string& what) {
  const auto answer = confirm("Delete " + what + " for good?");
  if (!answer) {
    say("opshost: there is no terminal to confirm this; nothing was deleted. Delete " + what + " with --yes\n");
    return ExitCode::answer_needed;
  }
  if (!*answer) say("nothing was deleted\n");
  return *answer ? ExitCode::done : ExitCode::refused;
}

int delete_runs(const Chosen& chosen, bool json, const Modules& modules) {
  std::map<std::string, ValueList> backups;
  for (const auto& run : chosen.runs) backups[run.folder.id] = backups_of(run.folder);
  const auto stayed = journal::remove_runs(chosen.runs);
  for (const auto& id : stayed) log(Level::warn, "the run " + id + " was taken on in the meantime, and stays");
  if (!json) standard_output().write("deleted " + runs_text(chosen.runs.size() - stayed.size()) + "\n");
  for (const auto& id : stayed) backups.erase(id);
  ValueList unused;
  for (const auto& [id, of_run] : backups) unused.insert(unused.end(), of_run.begin(), of_run.end());
  return delete_backups(unused, modules);
}

}  // namespace

std::vector<Option> prune_options(const std::shared_ptr<PruneOptions>& options) {
  return {{.name = "--prune",
           .value_name = "TIME",
           .doc = "delete finished runs that ended before then: 90d, 2026-03-01",
           .set = [options](const std::string& time) { options->before = parse_time("--prune", time); }},
          {.name = "--plan",
           .value_name = "",
           .doc = "with --prune: show what it would delete, and delete nothing",
           .set = [options](const std::string&) { options->only_plan = true; }},
          {.name = "--yes", .value_name = "", .doc = "with --prune: do not ask", .set = [options](const std::string&) {
             options->yes = true;
           }}};
}

bool is_prune(const PruneOptions& options) {
  if (options.before.empty() && (options.only_plan || options.yes)) {
    throw Error("usage.option", std::string(options.yes ? "--yes" : "--plan") +
                                    " is for deleting old runs; say which ones with --prune 90d");
  }
  return !options.before.empty();
}

int prune_runs(const PruneOptions& options, bool json, RunFilter& filter, const Modules& modules) {
  const auto chosen = choose(options, filter);
  if (json) {
    standard_output().write(chosen.list.json());
  } else {
    standard_output().write(chosen.list.empty() ? "no runs to delete\n" : chosen.list.table_text());
    standard_output().write(staying_text(chosen));
  }
  if (chosen.runs.empty()) return 0;
  if (options.only_plan) return static_cast<int>(ExitCode::plan_has_changes);
  if (!options.yes) {
    standard_output().flush();
    const auto answer = ask_to_delete(runs_text(chosen.runs.size()));
    if (answer != ExitCode::done) return static_cast<int>(answer);
  }
  return delete_runs(chosen, json, modules);
}

}  // namespace opshost::cli
