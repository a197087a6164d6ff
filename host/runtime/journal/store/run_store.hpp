#pragma once
// The folder of runs: /var/lib/opshost for root, else $XDG_STATE_HOME/opshost (~/.local/state/opshost). OPSHOST_STATE
// overrides it. Folders have mode 0700, files 0600, unless a group shares them (shared_files.hpp).
//
//   runs/20260301-050211-250/journal.jsonl, values/, lock, pause
//   targets/NAME        the run that holds the target; locked while a process works on it
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/journal/history.hpp"

namespace opshost::journal {

/// The state folder; created if missing. Throws Error("journal.not_writable").
std::string state_folder();

struct RunFolder {
  std::string id;
  std::string path;

  [[nodiscard]] std::string journal() const { return path + "/journal.jsonl"; }
};

/// Creates an empty folder for a new run. Its id is greater than those of all earlier runs (order_time.hpp).
RunFolder new_run_folder();

/// Finds a run by its id, the first or last part of an id, or "last". Throws Error("usage.run") with the nearest ids.
RunFolder find_run(const std::string& name);

/// A run as read from its journal.
struct ReadRun {
  History history;
  std::uint64_t good_bytes = 0;  ///< length of the journal up to its last whole record
  bool torn = false;             ///< the file ends in an incomplete record
};

/// Throws Error("journal.damaged") if a record before the last is incomplete, Error("journal.newer") if a newer opshost
/// wrote a format unknown to this one, Error("journal.not_readable").
ReadRun read_run(const RunFolder& folder);
/// Throws Error("journal.newer") if the `start` or `session` record has a format that this opshost does not know.
void refuse_newer(const RunFolder& folder, const Record& record);
/// All records, unprocessed, for `show --json`.
std::vector<Record> read_records(const RunFolder& folder);

/// The end of a whole record in a journal.
struct JournalPlace {
  std::uint64_t bytes = 0;
  std::uint64_t records = 0;
};

/// Calls `each` with the number and the line of every whole record after `from`, and returns the end of the last one.
/// Throws Error("journal.damaged") and Error("journal.not_readable").
JournalPlace read_journal_lines(const RunFolder& folder, JournalPlace from,
                                const std::function<void(std::uint64_t, std::string_view)>& each);
/// Decodes such a line. Throws Error("journal.damaged") and Error("journal.newer").
Record record_in(const RunFolder& folder, std::uint64_t number, std::string_view line);

/// The first record, `start`, and the last one, without reading those between. nullopt: the record is incomplete. Both
/// throw Error("journal.not_readable").
std::optional<Record> read_first(const RunFolder& folder);
std::optional<Record> read_last(const RunFolder& folder);

/// True for the name of a file with a value: "values/3.json".
bool is_value_name(std::string_view name);
/// The text of a file in the run's folder. Throws Error("journal.not_readable").
std::string read_run_file(const RunFolder& folder, const std::string& name);

/// The value of a record's field, from the record or from its file in the run's folder. Throws Error("journal.damaged")
/// if the file was altered.
Value whole_value(const std::string& folder, const Value& field);

/// Marks a run with an unreadable journal as abandoned, in a file beside the journal. Throws
/// Error("journal.not_writable").
void give_up(const RunFolder& folder, const Value& why);
bool is_given_up(const RunFolder& folder);

/// The run's state for people: "done", "killed while running".
std::string state_text(const RunFolder& folder, const History& history);

/// Locks a run for this process. nullopt: another process works on it.
std::optional<Descriptor> lock_run(const RunFolder& folder);

/// Creates `path` and missing parent folders inside the state folder. Throws Error("journal.not_writable").
void make_private_folder(const std::string& path);

/// Throws Error("journal.not_writable") unless the errno `failure` is 0.
void check_written(const std::string& path, int failure);
[[noreturn]] void not_readable(const std::string& path, int number);

/// Calls History::note_process_gone if that matters and no process works on the run. read_run does it itself.
void check_process(const RunFolder& folder, History& history);

}  // namespace opshost::journal
