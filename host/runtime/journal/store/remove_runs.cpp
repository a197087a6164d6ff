#include "host/runtime/journal/store/remove_runs.hpp"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/store/condensed.hpp"
#include "host/runtime/journal/store/file_lock.hpp"
#include "host/runtime/journal/store/order_time.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

namespace fs = std::filesystem;

[[noreturn]] void cannot_remove(const std::string& path, int number) {
  throw Error("journal.not_writable",
              "the run in " + path + " cannot be deleted (" + errno_text(number) +
                  "); take ownership of the folder, or ask the user who started the run to delete it");
}

std::string note_path() { return state_folder() + "/latest-removed"; }

struct HeldRun {
  RunFolder folder;
  Descriptor lock;
  std::string changed_until;  ///< see latest_removed_run; "": it cannot block a rollback
};

std::map<std::string, HeldRun>& held_runs() {
  static std::map<std::string, HeldRun> runs;
  return runs;
}

/// Before the first run goes: after a crash in between, a rollback rather asks a person once too often.
void note_latest_removed(const std::vector<HeldRun>& runs) {
  auto latest = latest_removed_run();
  const auto known = latest;
  for (const auto& run : runs) latest = std::max(latest, run.changed_until);
  if (latest == known) return;
  if (const int failure = replace_state_file(note_path(), latest + "\n"); failure != 0) {
    throw Error("journal.not_writable", "cannot write " + note_path() + " (" + errno_text(failure) +
                                            "), so no run was deleted; check its folder");
  }
}

/// The id that a run would have if it had begun with the last change of this one. A resume can make that much later.
std::string id_at_last_change(const History& history) {
  // The shards of a fleet have journals of their own.
  auto time = is_fleet(history) || !history.done_by_hand().empty() ? history.last_order_time() : std::string();
  for (const auto& [id, change] : history.changes()) {
    if (change.sent()) time = std::max(time, change.order_time);
  }
  return id_at(time);
}

/// nullopt: the run is busy, or is not as it was chosen.
std::optional<HeldRun> hold(const OldRun& run) {
  auto lock = lock_run(run.folder);
  if (!lock) return std::nullopt;
  const auto history = condensed_history(run.folder);
  if (history.start() == nullptr || history.last_time() != run.last_time || history.unfinished()) return std::nullopt;
  // A prompt never blocks a rollback, so its deletion must not do that either.
  const bool can_block = !history.start()->flag("prompt") && (history.has_acted() || is_fleet(history));
  return HeldRun{run.folder, std::move(*lock), can_block ? std::max(run.folder.id, id_at_last_change(history)) : ""};
}

/// Processes take turns with the note and with the folder of removed runs.
Descriptor lock_removal() {
  const auto path = state_folder() + "/prune.lock";
  auto file = open_state_file(path, O_RDWR);
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (file && !take_lock(file, path)) {
    if (std::chrono::steady_clock::now() > until)
      throw Error("procedure.run_busy", "another process is deleting runs (it has locked " + path + "); try again");
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  if (file) return file;
  throw Error("journal.not_writable",
              "cannot write " + path + " (" + errno_text(errno) + "), so no run was deleted; check its folder");
}

}  // namespace

std::string latest_removed_run() {
  std::ifstream file(note_path());
  std::string id;
  std::getline(file, id);
  return id;
}

std::vector<std::string> hold_runs(const std::vector<OldRun>& runs) {
  held_runs().clear();
  std::vector<std::string> others;
  for (const auto& run : runs) {
    try {
      if (auto held = hold(run)) held_runs().emplace(run.folder.id, std::move(*held));
    } catch (const Error&) {
      if (run_with_id(run.folder.id)) throw;
    }
    if (!held_runs().contains(run.folder.id)) others.push_back(run.folder.id);
  }
  return others;
}

void remove_runs(const std::vector<std::string>& ids) {
  std::vector<HeldRun> runs;
  for (auto& [id, run] : std::exchange(held_runs(), {})) {
    if (std::ranges::contains(ids, id)) runs.push_back(std::move(run));
  }
  if (runs.empty()) return;
  const auto turn = lock_removal();
  note_latest_removed(runs);
  // A run that is being deleted has its folder here, on the same disk as the others. It is no run, because it has no
  // journal of its own. What a crash left goes first.
  const auto removed = state_folder() + "/runs/.removed";
  std::error_code failed;
  fs::remove_all(removed, failed);
  if (failed) cannot_remove(removed, failed.value());
  make_private_folder(removed);
  for (const auto& run : runs) {
    fs::rename(run.folder.path, removed + "/" + run.folder.id, failed);
    if (failed) cannot_remove(run.folder.path, failed.value());
    fault_point("prune.renamed");
  }
  // Otherwise a power cut could bring back the name of a run without all of its files.
  for (const auto& folder : {removed, state_folder() + "/runs"}) {
    if (const int failure = sync_folder(folder); failure != 0) cannot_remove(folder, failure);
  }
  fault_point("prune.synced");
  fs::remove_all(removed, failed);
  if (failed) cannot_remove(removed, failed.value());
}

}  // namespace opshost::journal
