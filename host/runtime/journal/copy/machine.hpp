#pragma once
// The machine with the copies of journals that this process uses, and what is read from it. stdlib/internal/team
// chooses the machine. All functions throw Error("journal.copy_lost") if it does not answer.
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "host/runtime/journal/copy/link.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

void use_copy_machine(CopyMachine machine);
/// The machine that was in use with this target, else one that ssh finds by itself.
CopyMachine copy_machine_named(const std::string& target);
/// Empty: none is in use.
const std::string& copy_target_in_use();

/// Calls `use` with a link to the machine in use. The link stays open for the next call.
void with_idle_link(const std::function<void(CopyLink&)>& use);
/// That link, for a sender; nullptr: there is none to this target.
std::unique_ptr<CopyLink> take_idle_link(const std::string& target);

/// Equal only for one state directory on one machine.
std::string place_of_state();
/// For an id from the other machine, before it becomes part of a path. Throws Error("usage.run").
void check_run_id(const std::string& id);

/// What the receiver says about a run.
struct CopyState {
  std::string word;  ///< ready, busy, free or taken; see receiver.hpp
  std::uint64_t size = 0;
  std::string sha256;
  std::uint64_t silent_ms = 0;  ///< since the run last reported
  std::string who;              ///< has last begun, continued or abandoned the run

  /// True if the journal there is a beginning of this one, or all of it.
  [[nodiscard]] bool is_beginning_of(const RunFolder& own) const;
};

/// `request`: state, open or create. nullopt: the machine has no such run.
std::optional<CopyState> ask_about_run(CopyLink& link, const std::string& request, const std::string& id);

}  // namespace opshost::journal
