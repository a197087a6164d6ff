#include "host/runtime/journal/fleet/shard_journal.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <iterator>

#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/journal/store/passed_batches.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

/// Keeps the ids of changes apart in merged records.
constexpr std::uint64_t kIdsOfShard = 1'000'000'000;

/// Only "no such file" means that a shard has not begun: else its hosts would be changed again.
bool has_begun(const RunFolder& shard) { return ::access(shard.journal().c_str(), F_OK) == 0 || errno != ENOENT; }

void check_kept(const std::string& path, int failure) {
  if (failure == 0) return;
  throw Error("journal.broken", path + " cannot be written (" + errno_text(failure) +
                                    "); the shard sends no further change; repair the disk");
}

std::uint64_t shard_count(const Record& start) {
  const auto* fleet = start.field("fleet");
  const auto* shards = fleet == nullptr ? nullptr : fleet->field("shards");
  const auto* count = shards == nullptr ? nullptr : shards->get_if<std::int64_t>();
  return count == nullptr ? 0 : static_cast<std::uint64_t>(*count);
}

void mark_as_of_shard(Record& record, std::uint64_t number) {
  constexpr std::array<std::string_view, 7> kAboutProcess{"start", "session", "result", "rollback",
                                                          "file",  "target",  "skip"};
  if (std::ranges::contains(kAboutProcess, record.kind)) record.kind.insert(0, "shard ");
  const auto id = record.count("id");
  for (auto& [name, value] : record.fields) {
    if (name == "id") value = number * kIdsOfShard + id;
    if (value.field("$file") == nullptr) continue;
    for (auto& [part, file] : *value.get_if<ValueMap>()) {
      if (auto* path = file.get_if<std::string>(); part == "$file" && path != nullptr)
        path->insert(0, "shards/" + std::to_string(number) + "/");
    }
  }
  record.fields.emplace_back("shard", number);
}

}  // namespace

bool is_coordinator_step(const History& history, std::string_view path) {
  if (is_cleanup(path)) path.remove_prefix(kCleanupStep.size());
  return path.starts_with(kCoordinatorStep) && is_fleet(history);
}

bool is_fleet(const History& history) {
  return history.start() != nullptr && history.start()->field("fleet") != nullptr;
}

RunFolder shard_folder(const RunFolder& run, std::uint64_t number) {
  return {.id = run.id + "-" + std::to_string(number), .path = run.path + "/shards/" + std::to_string(number)};
}

History shard_history(const RunFolder& shard) { return has_begun(shard) ? read_run(shard).history : History(); }

std::vector<Message> ShardJournal::open() {
  make_private_folder(folder_.path + "/values");
  const auto path = folder_.journal();
  file_ = open_state_file(path, O_WRONLY | O_APPEND);
  if (!file_) check_kept(path, errno);
  const auto read = read_run(folder_);
  last_number_ = read.history.last_number();
  // A coordinator that was killed may have left records that are not synced.
  if (::ftruncate(file_.get(), static_cast<off_t>(read.good_bytes)) != 0 || ::fdatasync(file_.get()) != 0)
    check_kept(path, errno);
  check_kept(folder_.path, sync_folder(folder_.path));
  std::vector<Message> kept;
  for (const auto& entry : std::filesystem::directory_iterator(folder_.path + "/values")) {
    const auto name = "values/" + entry.path().filename().string();
    if (is_value_name(name)) kept.push_back({.word = "value", .text = read_run_file(folder_, name), .name = name});
  }
  kept.push_back({.word = "records", .text = read_run_file(folder_, "journal.jsonl")});
  return kept;
}

void ShardJournal::add_value(const Message& value) const {
  if (!is_value_name(value.name))
    throw Error("fleet.protocol", describe(Value(value.name)) + " is not a file of a shard's journal");
  const auto path = folder_.path + "/" + value.name;
  check_kept(path, replace_state_file(path, value.text));
}

std::vector<Record> ShardJournal::add_records(const std::string& lines) {
  std::vector<Record> records;
  for (std::size_t at = 0; at < lines.size();) {
    const auto end = lines.find('\n', at);
    auto record = end == std::string::npos ? std::nullopt : decode(std::string_view(lines).substr(at, end - at));
    const auto expected = last_number_ + records.size() + 1;
    if (!record || record->number != expected)
      throw Error("fleet.protocol", "the shard sent unexpected data instead of its record " + std::to_string(expected));
    records.push_back(std::move(*record));
    at = end + 1;
  }
  if (records.empty()) return records;
  check_kept(folder_.journal(), write_file(file_.get(), lines));
  if (::fdatasync(file_.get()) != 0) check_kept(folder_.journal(), errno);
  last_number_ += records.size();
  return records;
}

namespace {

std::vector<Record> merged_with_shards(const RunFolder& run, std::vector<Record> own) {
  const auto count = own.empty() ? 0 : shard_count(own.front());
  if (count == 0) return own;
  // Clocks differ and jump. The start stays first, and each journal keeps its order.
  const auto began = own.front().time;
  std::vector<std::pair<std::string, Record>> timed;
  const auto add = [&](std::vector<Record> records) {
    auto time = began;
    for (auto& record : records) {
      time = std::max(time, record.time);
      timed.emplace_back(time, std::move(record));
    }
  };
  add(std::move(own));
  for (std::uint64_t number = 1; number <= count; ++number) {
    const auto shard = shard_folder(run, number);
    auto records = has_begun(shard) ? read_records(shard) : std::vector<Record>();
    for (auto& record : records) mark_as_of_shard(record, number);
    add(std::move(records));
  }
  std::ranges::stable_sort(timed, {}, &std::pair<std::string, Record>::first);
  std::vector<Record> merged;
  merged.reserve(timed.size());
  for (auto& [time, record] : timed) {
    record.number = merged.size() + 1;
    // A pod does not know the order time of the state folder.
    if (!merged.empty() && merged.back().order_time() > record.order_time())
      record.later_order_time = merged.back().order_time();
    merged.push_back(std::move(record));
  }
  return merged;
}

}  // namespace

std::vector<Record> records_with_shards(const RunFolder& run) { return merged_with_shards(run, read_records(run)); }

std::vector<Record> records_with_shards_for_resume(const RunFolder& run) {
  return merged_with_shards(run, read_records_for_resume(run));
}

}  // namespace opshost::journal
