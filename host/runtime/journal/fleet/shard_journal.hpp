#pragma once
// The journals of a fleet's shards. They are in the run's folder on the coordinator, as shards/N/journal.jsonl and
// shards/N/values/. A pod has only a working copy in its memory.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/journal/fleet/messages.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// Begins the paths of the coordinator's own steps, which look after pods and not after hosts.
inline constexpr std::string_view kCoordinatorStep = "fleet: ";

/// True for such a step, or its clean-up, in the history of a fleet.
bool is_coordinator_step(const History& history, std::string_view path);

/// True for the run of a coordinator.
bool is_fleet(const History& history);

/// `number` counts from 1. The id is that of the shard's run in its pods, so the keys of its changes are its own.
RunFolder shard_folder(const RunFolder& run, std::uint64_t number);

/// The history of a shard; empty if it has not begun. Throws like read_run.
History shard_history(const RunFolder& shard);

/// Writes one shard's journal for one of its processes. Calls block, and throw Error.
class ShardJournal {
 public:
  explicit ShardJournal(RunFolder folder) : folder_(std::move(folder)) {}

  /// Call it first. Cuts off a torn last line, and returns the messages `value` and `records` with all that is kept.
  std::vector<Message> open();
  void add_value(const Message& value) const;
  /// Returns the records when they are durable. Refuses lines that do not continue the journal.
  std::vector<Record> add_records(const std::string& lines);

 private:
  RunFolder folder_;
  Descriptor file_;
  std::uint64_t last_number_ = 0;
};

/// For people: the records of a run and of its shards, merged by time and numbered anew. Those of a shard have the
/// field `shard`; those about its process have "shard " before their kind, so that they make one History.
std::vector<Record> records_with_shards(const RunFolder& run);
/// The same without the finished batches of a run that is no fleet (store/passed_batches.hpp).
std::vector<Record> records_with_shards_for_resume(const RunFolder& run);
/// The history of these records. No resume may use it.
inline History history_with_shards(const RunFolder& run) { return History(records_with_shards_for_resume(run)); }

}  // namespace opshost::journal
