#pragma once
// A second journal on another machine, from which a run is resumed if this machine is lost: `--journal-copy MACHINE`.
//
// The copy knows every change that may have been made. The writer's thread sends what it has synced, the receiver
// (receiver.hpp) syncs it and answers, and only then the record counts as durable.
//
// A broken connection is made anew once. If that fails the copy is lost for this process: records fail as on a full
// disk, so no further change is sent, not even of a clean-up. The run may be going on from the copy already. Changes in
// flight end, and this journal has their outcomes. A resume sends the copy what it lacks.
//
// Only one of the two journals goes on:
// - The receiver locks the run there while it hears from this process, which reports every 15 s.
// - A resume from the copy takes that lock and first writes a record `copy`. From then on the receiver refuses this
//   journal: neither this process nor a resume of it sends another change.
// - A resume that gives up the copy has it deleted first.
// - No program can tell a machine that is dead from one that is cut off, with a change on its way or a resume of its
//   own. So wherever the other journal cannot be asked, a person is (host/cli/run/journal_copy.hpp).
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/journal/copy/link.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// Used by one thread at a time.
class CopySender {
 public:
  enum class Expect : std::uint8_t {
    existing,  ///< a missing copy is lost: the run may have gone on there, and been pruned since
    anything,  ///< a missing copy is made
  };

  /// Connects. Throws Error("journal.copy_lost"), or Error("journal.copy_taken") if the journal there is not a
  /// beginning of this one.
  CopySender(std::string target, RunFolder folder, Expect expect);
  /// For a shard of a fleet: the other end has the journal as it is now. This link is never made anew.
  CopySender(std::unique_ptr<CopyLink> link, RunFolder folder);

  [[nodiscard]] const std::string& target() const { return target_; }
  /// A new file of the run's folder, "values/3.json". It is sent before the next records.
  void add_value(std::string name) { values_.push_back(std::move(name)); }
  /// Waits until the first `size` bytes of the journal are on the disk there. nullopt: they are.
  std::optional<Error> catch_up(std::uint64_t size);

  /// When keep_alive() is due.
  [[nodiscard]] std::chrono::steady_clock::time_point next_report() const { return next_report_; }
  /// Keeps the run locked there while no record is written.
  void keep_alive();

  /// Deletes the copy. Throws Error("journal.copy_lost").
  void remove();

 private:
  void connect(Expect expect);
  void send_up_to(std::uint64_t size);
  [[nodiscard]] std::string read_own(const std::string& name, std::uint64_t from, std::uint64_t size) const;
  [[nodiscard]] std::uint64_t own_size(const std::string& name) const;

  std::string target_;
  RunFolder folder_;
  std::unique_ptr<CopyLink> link_;
  bool may_connect_ = true;
  std::uint64_t sent_ = 0;           ///< bytes of the journal that the copy has
  std::vector<std::string> values_;  ///< files that the copy may lack
  std::chrono::steady_clock::time_point next_report_{};
};

}  // namespace opshost::journal
