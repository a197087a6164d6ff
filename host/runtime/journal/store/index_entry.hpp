#pragma once
// What the index of runs (run_index.hpp) stores about one run.
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// The bits of IndexEntry::traits.
namespace trait {
inline constexpr unsigned kChanging = 1U << 0U;    ///< it may have changed something
inline constexpr unsigned kUnfinished = 1U << 1U;  ///< it may need a resume or a clean-up
inline constexpr unsigned kAbandoned = 1U << 2U;
inline constexpr unsigned kHandlersDue = 1U << 3U;  ///< stdlib/internal/locks/due_handlers.lua
inline constexpr unsigned kScript = 1U << 4U;       ///< a plain script or a prompt
inline constexpr unsigned kPrompt = 1U << 5U;
inline constexpr unsigned kStatus = 1U << 6U;  ///< see is_status_run
inline constexpr unsigned kDone = 1U << 7U;
inline constexpr unsigned kNoResult = 1U << 8U;       ///< it is in progress, or was killed
inline constexpr unsigned kUnreadable = 1U << 9U;     ///< damaged, of a newer format, or of another account
inline constexpr unsigned kNoJournal = 1U << 10U;     ///< the folder is no run, or not yet
inline constexpr unsigned kTrimmed = 1U << 11U;       ///< its reserve was released
inline constexpr unsigned kLongName = 1U << 12U;      ///< see index_key
inline constexpr unsigned kAheadOfClock = 1U << 13U;  ///< the time of its last record is earlier than `last_time`
}  // namespace trait

/// Stored as it is in memory.
struct IndexEntry {
  std::array<char, 30> key{};  ///< index_key, with zeros after it
  std::uint16_t traits = 0;
  std::uint64_t journal = 0;    ///< digest of the size and the mtime of the journal that the other fields describe
  std::uint64_t last_time = 0;  ///< time_number of its last order time
  std::uint32_t procedure = 0;  ///< name_hash
  std::uint32_t project = 0;    ///< name_hash of the project's directory; of a plain script, its working directory
  std::uint32_t targets = 0;    ///< target_bit of each
  std::uint32_t checksum = 0;

  [[nodiscard]] std::string_view name() const {
    return {key.data(), std::string_view(key.data(), key.size()).find('\0')};
  }
  [[nodiscard]] bool has(unsigned any_trait) const { return (traits & any_trait) != 0; }
  [[nodiscard]] std::uint32_t right_checksum() const;
  friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
};

/// The id itself. A longer name, which a person has given to a copy, is cut and gets a hash.
std::string index_key(const std::string& id);
std::uint32_t name_hash(std::string_view name);
std::uint32_t target_bit(std::string_view target);
/// The digits of a record's time, or of its beginning, as a number that compares as the text does.
std::uint64_t time_number(std::string_view time);

/// True if the last record of a run says that it has ended, and needs no resume.
bool needs_no_resume(const Record& last);

/// True for a run that only observes and has only observed. `last` passes over it.
bool is_status_run(const Record& start, const History& history);

/// The entry for the run as it is now. Reads the journal only if it is not the one that `known` describes. Also
/// releases a reserve that a killed process or an older opshost has left.
IndexEntry current_entry(const RunFolder& folder, const IndexEntry* known);

}  // namespace opshost::journal
