#include "host/runtime/journal/store/index_entry.hpp"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "host/runtime/base/error.hpp"
#include "host/runtime/journal/store/condensed.hpp"
#include "host/runtime/journal/store/reserve.hpp"

namespace opshost::journal {

namespace {

std::uint64_t mixed(std::uint64_t digest, std::uint64_t word) {
  return std::rotl((digest ^ word) * 0x9E3779B97F4A7C15ULL, 29) + 1;
}

std::uint64_t journal_digest(const struct stat& status) {
  std::uint64_t digest = 0;
  for (const auto part : {status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec})
    digest = mixed(digest, static_cast<std::uint64_t>(part));
  return digest;
}

/// Stops at the first one, so a large journal with changes is not read.
bool has_intent(const RunFolder& folder) {
  std::ifstream file(folder.journal(), std::ios::binary);
  for (std::string line; std::getline(file, line);) {
    if (line.find(R"("k":"intent")") != std::string::npos) return true;
  }
  return false;
}

unsigned traits_from_last(const std::optional<Record>& last) {
  if (last && last->kind == "abandon") return trait::kAbandoned;
  if (!last || last->kind != "result") return trait::kNoResult | trait::kUnfinished;
  if (!needs_no_resume(*last)) return trait::kUnfinished;
  return last->text("state") == "done" ? trait::kDone : 0;
}

/// Not with read_run, whose test for a live process could make a resume find the run busy.
unsigned traits_from_records(const RunFolder& folder, const Record& start) {
  const History history(read_condensed(folder).records);
  return (history.has_acted() ? trait::kChanging : 0) | (history.unfinished() ? trait::kUnfinished : 0) |
         (is_status_run(start, history) ? trait::kStatus : 0);
}

std::string project_directory(const Record& start) {
  if (start.flag("script")) return start.text("cwd");
  const auto* setup = start.field("setup");
  return setup == nullptr ? "" : std::filesystem::path(bytes_field(*setup, "project")).parent_path().string();
}

/// Returns the traits, and sets the other fields that come from records.
unsigned read_into(IndexEntry& entry, const RunFolder& folder) {
  const auto start = read_first(folder);
  if (!start) return read_records(folder).empty() ? trait::kNoResult : trait::kUnreadable;
  refuse_newer(folder, *start);
  entry.procedure = name_hash(start->text("procedure"));
  entry.project = name_hash(project_directory(*start));
  for (const auto& target : start->texts("targets")) entry.targets |= target_bit(target);
  const auto last = read_last(folder);
  entry.last_time = last ? time_number(last->order_time()) : UINT64_MAX;
  auto traits = traits_from_last(last);
  if (last && last->order_time() != last->time) traits |= trait::kAheadOfClock;
  if (start->flag("script")) traits |= trait::kScript;
  if (start->flag("prompt")) traits |= trait::kScript | trait::kPrompt;
  if (::access((folder.path + "/due-handlers").c_str(), F_OK) == 0) traits |= trait::kHandlersDue;
  if (is_given_up(folder)) traits |= trait::kAbandoned;
  if (start->field("fleet") != nullptr || has_intent(folder)) return traits | trait::kChanging;
  return (traits & ~trait::kUnfinished) | traits_from_records(folder, *start);
}

bool has_useless_reserve(const IndexEntry& entry, const struct stat& status) {
  const bool may_resume = entry.has(trait::kUnfinished) && !entry.has(trait::kScript);
  return !may_resume && !entry.has(trait::kTrimmed | trait::kUnreadable) && has_reserve(status);
}

/// False: a process works on the run, or this account may only read it.
bool trim(const RunFolder& folder) {
  try {
    const auto lock = lock_run(folder);
    if (lock) release_reserve(folder);
    return lock.has_value();
  } catch (const Error&) {
    return false;
  }
}

IndexEntry described(const RunFolder& folder, const IndexEntry* known, bool trims) {
  struct stat status{};
  const int failure = ::stat(folder.journal().c_str(), &status) == 0 ? 0 : errno;
  IndexEntry entry;
  entry.journal = journal_digest(status);
  if (failure == 0 && known != nullptr && known->journal == entry.journal && !known->has(trait::kUnreadable)) {
    entry = *known;
  } else {
    const auto key = index_key(folder.id);
    std::ranges::copy(key, entry.key.begin());
    // A run that this account cannot read counts: it may hold the lock of a host.
    const bool is_hidden = failure != ENOENT && failure != ENOTDIR && folder.id.starts_with('2');
    unsigned traits = failure == 0 || is_hidden ? trait::kUnreadable : trait::kNoJournal;
    try {
      if (failure == 0) traits = read_into(entry, folder);
    } catch (const Error&) {
      traits = trait::kUnreadable;  // the command that needs this run reports the error
    }
    entry.traits = static_cast<std::uint16_t>(traits | (key == folder.id ? 0 : trait::kLongName));
  }
  if (trims && has_useless_reserve(entry, status) && trim(folder)) {
    entry = described(folder, nullptr, false);
    entry.traits = static_cast<std::uint16_t>(entry.traits | trait::kTrimmed);
  }
  return entry;
}

}  // namespace

std::uint32_t IndexEntry::right_checksum() const {
  auto words = std::bit_cast<std::array<std::uint64_t, 8>>(*this);
  words.back() = targets;  // without `checksum`
  std::uint64_t digest = 0;
  for (const auto word : words) digest = mixed(digest, word);
  return static_cast<std::uint32_t>(digest ^ (digest >> 32U));
}

std::string index_key(const std::string& id) {
  constexpr std::size_t kKept = 19;  // with the ten digits of a hash, it leaves room for a zero
  return id.size() < sizeof(IndexEntry::key) ? id : id.substr(0, kKept) + std::to_string(name_hash(id));
}

std::uint32_t name_hash(std::string_view name) {
  std::uint64_t digest = 0;
  for (const char c : name) digest = mixed(digest, static_cast<unsigned char>(c));
  return static_cast<std::uint32_t>(mixed(digest, 0));
}

std::uint32_t target_bit(std::string_view target) { return 1U << (name_hash(target) % 32); }

std::uint64_t time_number(std::string_view time) {
  constexpr int kDigits = 17;  // to the millisecond
  std::uint64_t number = 0;
  int count = 0;
  for (const char c : time) {
    if (c < '0' || c > '9' || count == kDigits) continue;
    number = number * 10 + static_cast<std::uint64_t>(c - '0');
    ++count;
  }
  for (; count < kDigits; ++count) number *= 10;
  return number;
}

bool needs_no_resume(const Record& last) {
  if (last.kind != "result" || last.field("owed") != nullptr) return false;
  return last.field("unfinished") != nullptr ? !last.flag("unfinished") : last.text("state") == "done";
}

bool is_status_run(const Record& start, const History& history) {
  const auto* field = start.field("uses");
  const auto* uses = field == nullptr ? nullptr : field->get_if<ValueMap>();
  const auto observes = [](const auto& use) { return use.second == Value("observe"); };
  if (uses == nullptr || uses->empty() || !std::ranges::all_of(*uses, observes)) return false;
  // Steps of the site and of people may have made changes in spite of `uses`. An operator who adds an answer means the
  // run that has asked.
  return !history.has_acted() && history.owed().empty() && history.state() != "waiting for an answer" &&
         history.state() != "paused";
}

IndexEntry current_entry(const RunFolder& folder, const IndexEntry* known) {
  auto entry = described(folder, known, true);
  entry.checksum = entry.right_checksum();
  return entry;
}

}  // namespace opshost::journal
