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
// Only one journal goes on:
// - The receiver locks the run and its targets there while it hears from this process, which reports every 2 s.
// - A takeover, there or from a fetched journal (fetch.hpp), takes that lock and first writes a record `copy`. That is
//   the fence: the journal there is no longer a beginning of this one, so this one gets no further record to it.
// - A resume that gives up the copy has it deleted first.
// - No program can tell a machine that is dead from one that is cut off, with a change on its way or a resume of its
//   own. So the records on the hosts are asked, or else a person (stdlib/internal/team/takeover_check.lua).
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/journal/copy/link.hpp"
#include "host/runtime/journal/store/run_store.hpp"
#include "host/runtime/journal/store/target_lock.hpp"

namespace opshost::journal {

/// The writer's thread and the loop take turns at it.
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
  /// Also deletes there the files with variables that the end of the run has deleted here.
  ~CopySender();
  CopySender(const CopySender&) = delete;
  CopySender& operator=(const CopySender&) = delete;

  /// From now on the run continues without the copy if that is lost. A takeover still stops it.
  void make_optional();
  /// Why the run has continued without the copy; nullopt: it has not.
  std::optional<Error> why_left();

  [[nodiscard]] const std::string& target() const { return target_; }
  [[nodiscard]] bool is_of_shard() const { return !may_connect_; }
  /// A new file of the run's folder, "values/3.json". It is sent before the next records.
  void add_value(std::string name);
  /// Waits until the first `size` bytes of the journal are on the disk there. nullopt: they are.
  std::optional<Error> catch_up(std::uint64_t size);

  /// Takes the locks of the targets there, too, and again after each new connection. Throws as TargetLocks::take does.
  void lock(const std::vector<std::string>& targets, const Sharers& sharers);
  /// Lets other runs take the targets, as far as the journal allows that.
  void unlock();
  /// Calls `use` with the link, for a request about other runs. Throws Error.
  void with_link(const std::function<void(CopyLink&)>& use);

  /// When keep_alive() is due.
  [[nodiscard]] std::chrono::steady_clock::time_point next_report() const { return next_report_; }
  /// Keeps the run locked there while no record is written.
  void keep_alive();

  /// Deletes the copy. Throws Error("journal.copy_lost").
  void remove();

 private:
  void connect(Expect expect);
  void open_run(CopyLink& link, Expect expect);
  void send_up_to(std::uint64_t size);
  std::string private_requests();
  std::optional<Error> attempt(const std::function<void()>& work);
  void note_report();
  [[nodiscard]] std::string read_own(const std::string& name, std::uint64_t from, std::uint64_t size) const;
  [[nodiscard]] std::uint64_t own_size(const std::string& name) const;

  std::string target_;
  RunFolder folder_;
  std::unique_ptr<CopyLink> link_;
  bool may_connect_ = true;
  std::uint64_t sent_ = 0;           ///< bytes of the journal that the copy has
  std::vector<std::string> values_;  ///< files that the copy may lack
  std::atomic<std::chrono::steady_clock::time_point> next_report_{};
  std::map<std::string, std::string> private_files_;  ///< as the copy has them, by name
  std::vector<std::string> locked_;
  Sharers sharers_;
  bool is_optional_ = false;
  /// A colleague is taking the run over. Only the next record connects again, and finds out whether that is done.
  std::atomic<bool> is_revoked_ = false;
  std::optional<Error> left_;
  std::mutex mutex_;
};

}  // namespace opshost::journal
