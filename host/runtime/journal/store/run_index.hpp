#pragma once
// Finds runs without listing runs/ or reading all journals. The index only selects: what a command says or decides
// comes from the journals of the selected runs.
//
// This opshost notes each run that it begins, continues or ends. Other changes are found in three ways:
//   - If runs/ itself has changed, after a reboot, and once a day, all entries are compared with their journals.
//   - Every query compares the runs that can be resumed, are in progress or cannot be read, and the latest ones.
//   - A query for later changes also compares the latest thousand runs that an older opshost could roll back.
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/journal/store/index_entry.hpp"

namespace opshost::journal {

/// Empty fields select all runs. The result may have runs that do not match, because names are compared by hashes. An
/// unreadable run matches everything but the ids, unless `without` has its trait.
struct RunQuery {
  unsigned with = 0;     ///< any of these traits
  unsigned without = 0;  ///< none of these traits
  std::vector<std::string> procedures{};
  std::string target{};
  std::string project{};       ///< see IndexEntry
  std::string active_after{};  ///< its last record has a later order time than this
  std::string ended_before{};  ///< its last record is earlier than this time
  std::string part_of_id{};    ///< its beginning, or its end after a "-"
  std::string after_run{};     ///< the list continues after this id
  bool oldest_first = false;
  bool is_for_later_changes = false;
  std::size_t most = SIZE_MAX;
};

struct FoundRun {
  RunFolder folder;
  unsigned traits = 0;
};

/// Latest first. Throws Error("journal.not_readable") if runs/ cannot be listed.
std::vector<FoundRun> find_runs(const RunQuery& query);
/// The first run for which `accepts` returns true. Its cost depends on the number of runs before that one.
std::optional<RunFolder> first_run(RunQuery query, const std::function<bool(const RunFolder&)>& accepts);

/// The latest order time of all ids and last records; "": there is none.
std::string latest_indexed_time();

/// Calls `create`, which makes one folder in runs/, and notes that folder.
RunFolder add_to_index(const std::function<RunFolder()>& create);
/// Call it after a record that continues or ends a run, and before any change that follows.
void update_index(const RunFolder& folder);

// run_store.cpp defines these two.
/// The folder runs/, which may be missing.
std::string runs_folder();
/// nullopt: no run has exactly this id.
std::optional<RunFolder> run_with_id(const std::string& id);

}  // namespace opshost::journal
