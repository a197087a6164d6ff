#pragma once
// The kind of a step, which the journal has in its path. stdlib/internal/step_kind.lua writes these paths.
#include <string_view>

namespace opshost::journal {

inline constexpr std::string_view kCleanupStep = "clean-up: ";
inline constexpr std::string_view kUndoStep = "undo: ";
inline constexpr std::string_view kLeaveStep = " (leave)";

[[nodiscard]] inline bool is_cleanup(std::string_view path) { return path.starts_with(kCleanupStep); }

[[nodiscard]] inline bool is_undo(std::string_view path) { return path.starts_with(kUndoStep); }

/// True for a clean-up or an undo.
[[nodiscard]] inline bool reverts(std::string_view path) { return is_cleanup(path) || is_undo(path); }

/// True for the group of the site's `begin` hook, and for what is inside it, also for its undos and clean-ups.
[[nodiscard]] inline bool is_of_begin_hook(std::string_view path) {
  constexpr std::string_view kGroup = "site: begin";
  path.remove_prefix(is_undo(path) ? kUndoStep.size() : is_cleanup(path) ? kCleanupStep.size() : 0);
  return path.starts_with(kGroup) &&
         (path.size() == kGroup.size() || path[kGroup.size()] == '/' || path.substr(kGroup.size()).starts_with(" ("));
}

/// True for the `leave` of a block, in any round: "drained (leave)", "drained (leave) (2)".
[[nodiscard]] inline bool is_leave(std::string_view path) {
  return path.ends_with(kLeaveStep) || path.substr(0, path.rfind(" (")).ends_with(kLeaveStep);
}

}  // namespace opshost::journal
