#pragma once
// Permissions for the gate: the procedure's `uses`, the current step, the guards.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/time.hpp"
#include "host/runtime/gate/place.hpp"
#include "host/runtime/gate/words.hpp"

namespace opshost::gate {

class Guard;

/// A step in progress, shared by the fibers started in it.
struct Step {
  std::string path;                 ///< "stop databases/ark-metadb/RO"
  bool repeatable = false;          ///< all its changes are declared repeatable
  bool only_repeatable = false;     ///< a clean-up: it may run again, so unrepeatable changes are refused
  bool unless_so = false;           ///< in a plan: the step is done already, unless an earlier change alters that
  std::string unrepeatable_change;  ///< the last such change that it has sent; empty: none yet
  bool is_whole = false;            ///< a resume cannot continue its function, so an unrepeatable change ends it
  Duration command_timeout{};       ///< the step's own `timeout`, which raises the default of its commands; 0: none
  Duration default_timeout{};       ///< its procedure's default for commands that make a change; 0: one hour
};

/// A function written in Lua that a plan has called. Its words stand for its change, if it makes exactly one.
struct WordsOfCaller {
  Words words;
  std::size_t changes = 0;
  std::shared_ptr<WordsOfCaller> outer{};
};

/// The scope of a fiber, inherited by fibers it starts. Immutable, except for the state of the step.
struct Scope {
  /// Module name -> strongest allowed effect. nullopt: outside of a procedure, everything is allowed.
  std::optional<std::map<std::string, Effect>> uses;
  std::shared_ptr<Step> step;                  ///< nullptr: outside of a step
  bool read_only = false;                      ///< read-only: in a fact, a guard or a step's `done`
  bool edits = false;                          ///< in an `edit`, whose new text depends on the old one
  bool sensitive = false;                      ///< arguments and results of changes are not recorded or shown
  std::string diff{};                          ///< of the text that the next change writes, for the journal
  std::uint64_t frame = 0;                     ///< id of the current group, item or call of the procedure; 0: none
  std::vector<std::shared_ptr<Guard>> guards;  ///< checked before each change, outermost first
  std::shared_ptr<Look> look;                  ///< in a plan: the reads of the current function
  std::vector<std::string> caught;             ///< error codes that the script catches: "local.*"
  std::shared_ptr<WordsOfCaller> caller;       ///< the innermost Lua function with words; in a run only a ready step
  std::vector<std::string> filled;             ///< options that stdlib adds to a call of the script, but not in a plan

  /// True if the change may be sent again without asking the operator. `change_says_so`: the change is declared
  /// repeatable.
  [[nodiscard]] bool may_repeat(bool change_says_so) const {
    return (step && step->repeatable) || (change_says_so && !edits);
  }
  /// The step that can no longer be repeated after this change; nullptr: it still can.
  /// Edits do not end a step and are allowed in clean-ups, because an edit usually finds its change made already. A
  /// resume still asks before it repeats one.
  [[nodiscard]] std::shared_ptr<Step> step_closed_by(bool repeatable) const {
    return repeatable || edits || !step || step->repeatable ? nullptr : step;
  }
};

}  // namespace opshost::gate
