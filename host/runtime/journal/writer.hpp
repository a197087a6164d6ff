#pragma once
// The thread that writes a journal's file. All lines of one turn of the loop are made durable by one fdatasync (group
// commit).
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/fiber/asio.hpp"
#include "host/runtime/journal/records.hpp"

namespace opshost::journal {

class CopySender;

/// When a line counts as done.
enum class Until : std::uint8_t {
  written,  ///< in the file: survives the death of this process, but not a power cut
  soon,     ///< as `written`, and durable after a tenth of a second if no other line has caused a sync
  durable,  ///< on the disk: survives a power cut
};

/// Disk space to reserve with a line.
enum class Room : std::uint8_t {
  none,      ///< none: fails if the disk is full
  outcome,   ///< for an intent: reserves space for its outcome, or fails
  reserved,  ///< for an outcome or an end: uses the reserved space
};

class Writer {
 public:
  /// Runs on the loop; nullopt: success.
  using Done = std::function<void(const std::optional<Error>& failure)>;

  /// A value stored in a file of its own.
  struct ValueFile {
    std::string name;  ///< in the run's folder
    std::string text;
  };

  struct Line {
    /// Of encode_unnumbered: the writer numbers it, so that a failed line leaves no gap. It is no Record, because
    /// freeing the many small blocks of one on the writer's thread costs more than writing it. Empty: the marker of
    /// flush().
    std::string text{};
    Room room = Room::none;
    Done done{};  ///< empty: nobody waits, so the line is synced with the next one that has `done`
    Until until = Until::durable;
    std::vector<ValueFile> files{};  ///< synced before the line
  };

  /// Appends to `file` at offset `end`. `last_number` is the number of the last record, `folder` the place for value
  /// files.
  Writer(asio::io_context& io, Descriptor file, std::uint64_t end, std::uint64_t last_number, std::string folder);
  /// Writes all queued lines and waits for that.
  ~Writer();
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  /// On the loop's thread. Reports the result through `done`. After one failed write or sync every later line fails.
  void append(Line line);
  /// On the loop's thread, outside of any fiber: writes all queued lines and waits until they are durable.
  std::optional<Error> flush();

  /// From now on a line is durable only when the copy has it, too. Once the copy is lost, lines are still written, but
  /// all fail except those with Room::reserved. Call it while no line is queued.
  void keep_copy(std::shared_ptr<CopySender> copy);
  /// Why the copy is lost; nullopt: it is not.
  std::optional<Error> copy_failure();

  /// Number of fdatasync calls.
  [[nodiscard]] std::uint64_t syncs() const { return syncs_.load(); }

 private:
  /// The callback of a line, and its result.
  struct Waiter {
    Done done;
    std::optional<Error> failure;
    bool needs_copy = false;  ///< the line fails if the copy is lost
  };

  void hand_over();
  void work();
  void write_batch(std::vector<Line>& lines);
  std::optional<Error> write_line(const Line& line);
  std::optional<Error> write_gathered();
  std::optional<Error> write_value(const ValueFile& value);
  void sync();
  void sync_when_due(std::unique_lock<std::mutex>& lock);
  /// False: the copy is lost.
  bool send_to_copy();
  void wait_for_lines(std::unique_lock<std::mutex>& lock);
  bool has_room(const Line& line, std::size_t size);
  bool reserve(std::uint64_t until);
  void report(std::vector<Waiter> waiters);
  Error broken(const std::string& what, int number);

  asio::io_context& io_;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
  std::vector<Line> queued_;  ///< lines of the loop's current turn
  bool hand_over_posted_ = false;

  // Only the writer's thread uses these.
  Descriptor file_;
  std::string gathered_;  ///< buffered lines, written with the next one to be durable, or at the end of the batch
  std::uint64_t end_;     ///< end of the file, including gathered_
  std::uint64_t last_number_;
  std::uint64_t reserved_until_;
  std::uint64_t outcomes_awaited_ = 0;
  bool can_reserve_ = true;
  bool is_named_ = false;  ///< the names of the journal and its folder are durable
  std::string folder_;
  std::optional<std::chrono::steady_clock::time_point> sync_due_;  ///< for lines with Until::soon
  std::optional<Error> broken_;
  std::shared_ptr<CopySender> copy_;

  std::atomic<std::uint64_t> syncs_{0};
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Line> inbox_;
  std::optional<Error> copy_failure_;  ///< set only by the writer's thread
  bool busy_ = false;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace opshost::journal
