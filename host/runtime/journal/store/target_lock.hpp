#pragma once
// Locks on targets: only one run at a time may work on a host, whatever its procedure. An unfinished run keeps its
// lock, also while another run works beside it. A lock's file has one id a line, the latest first.
#include <set>
#include <string>
#include <vector>

#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// The other runs that a run may share a target with.
struct Sharers {
  std::vector<std::string> beside;  ///< only while they are stopped, and have no command that may be running
  std::vector<std::string> passed;  ///< in any state, because the run is urgent
};

class TargetLocks {
 public:
  /// Locks the target for the run `id`; false: the run has the lock already. Throws Error("procedure.target_busy") if
  /// another process works on the target, Error("procedure.unfinished") if another run is unfinished there or owes a
  /// clean-up, unless that run is one of `sharers` or shares the lock already.
  bool take(const std::string& target, const std::string& id, const Sharers& sharers);
  /// Locks a subject until this process ends; the journal tells the subjects of a stopped run. `above`: the subjects
  /// that contain it, which others may share but not take. False: another process has one of them.
  bool take_subject(const std::string& subject, const std::vector<std::string>& above);
  /// Makes the new locks survive a power cut. Call it before a change is sent to their targets.
  void sync();
  /// Releases all targets. Call it when the run has ended and owes no clean-up.
  void give_back();

 private:
  std::string id_;
  std::set<std::string> targets_;
  std::vector<Descriptor> files_;
  std::vector<Descriptor> passing_;  ///< in place of the flock of a target, which a passed run holds
  Descriptor subjects_;
  std::size_t synced_ = 0;  ///< number of the first files that are durable
};

/// {run, target, is_shared} for each other live or unfinished run that locks one of the targets. `is_shared`: the run
/// `id` has these locks, too.
ValueList lock_holders(const std::vector<std::string>& targets, const std::string& id);

/// True for a command that no process has seen to end (stdlib/internal/locks/hand_over.lua).
bool blocks_other_runs(const Change& change);

/// Releases the targets of an abandoned run.
void release_targets(const std::vector<std::string>& targets, const std::string& id);

}  // namespace opshost::journal
