#include "host/runtime/journal/store/remove_runs.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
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

/// Before the first run goes: after a crash in between, a rollback rather asks a person once too often.
void note_latest_removed(const std::vector<OldRun>& runs) {
  auto latest = latest_removed_run();
  const auto known = latest;
  for (const auto& run : runs) {
    // A prompt never blocks a rollback, so its deletion must not do that either.
    const auto start = read_first(run.folder);
    if (!start || !start->flag("prompt")) latest = std::max(latest, run.folder.id);
  }
  if (latest == known) return;
  if (const int failure = replace_state_file(note_path(), latest + "\n"); failure != 0) {
    throw Error("journal.not_writable", "cannot write " + note_path() + " (" + errno_text(failure) +
                                            "), so no run was deleted; check its folder");
  }
}

bool is_as_chosen(const OldRun& run) {
  const auto history = read_run(run.folder).history;
  return history.last_time() == run.last_time && !history.unfinished();
}

}  // namespace

std::string latest_removed_run() {
  std::ifstream file(note_path());
  std::string id;
  std::getline(file, id);
  return id;
}

std::vector<std::string> remove_runs(const std::vector<OldRun>& runs) {
  note_latest_removed(runs);
  // A run that is being deleted has its folder here, on the same disk as the others. It is no run, because it has no
  // journal of its own. What a crash left goes first.
  const auto removed = state_folder() + "/runs/.removed";
  std::error_code failed;
  fs::remove_all(removed, failed);
  if (failed) cannot_remove(removed, failed.value());
  make_private_folder(removed);
  std::vector<std::string> stayed;
  for (const auto& run : runs) {
    const auto lock = lock_run(run.folder);
    if (!lock || !is_as_chosen(run)) {
      stayed.push_back(run.folder.id);
      continue;
    }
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
  return stayed;
}

}  // namespace opshost::journal
