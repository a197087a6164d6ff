#pragma once
// The file `index` in the state folder: a header, and an IndexEntry for each folder in runs/, sorted by id. It is
// changed in place under its lock. A torn or damaged file fails its checksums, and its intact entries are used again.
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "host/runtime/journal/store/index_entry.hpp"

namespace opshost::journal {

/// Differs after a folder is added to runs/ or removed from it, and after a reboot, which may have lost writes.
struct RunsStamp {
  std::uint64_t identity = 0;
  std::uint64_t times = 0;
  std::uint64_t links = 0;
  friend bool operator==(const RunsStamp&, const RunsStamp&) = default;
};

RunsStamp stamp_of(const std::string& runs);

struct IndexContent {
  RunsStamp stamp;            ///< of the runs/ that `entries` lists; empty: they may be incomplete
  std::int64_t swept_at = 0;  ///< when all entries were last compared with the journals; seconds of the epoch
  std::vector<IndexEntry> entries;
};

/// Has the lock while it exists. It never throws: without a usable file the index is only in memory.
class IndexFile {
 public:
  explicit IndexFile(const std::string& runs);

  /// `content` is what this process knew before, and is kept if the file has the same.
  void load(IndexContent& content);
  /// Writes the header, and the entries from `first_changed` on. Creates the file if there are enough runs.
  void save(const IndexContent& content, std::size_t first_changed);
  /// True if there is a file that this process cannot update.
  [[nodiscard]] bool is_out_of_reach() const { return is_out_of_reach_; }

 private:
  void open(bool creates);

  std::string path_;
  Descriptor file_;
  bool is_out_of_reach_ = false;
};

/// A few journals are read as fast as an index.
inline constexpr std::size_t kFewestIndexed = 16;

}  // namespace opshost::journal
