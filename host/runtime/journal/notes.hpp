#pragma once
// The notes of the engine that C++ reads. stdlib/internal/journal/notes.lua declares and describes all notes.
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/journal/history.hpp"

namespace opshost::journal::notes {

struct Note {
  std::string_view kind;   ///< fact or mark
  std::string_view owner;  ///< its name
  std::string_view start;  ///< of its path; the key follows
};

inline constexpr Note kScriptFact{"fact", "script_fact", ""};
inline constexpr Note kBatchCursor{"fact", "batch_cursor", "cursor of "};
inline constexpr Note kComparison{"fact", "comparison", "result of the last comparison"};
inline constexpr Note kForeignBlocks{"fact", "foreign_blocks", "blocks of foreign runs"};
inline constexpr Note kHandlersLeftDue{"fact", "handlers_left_due", "handlers left due"};
inline constexpr Note kLeft{"fact", "left", "what is left"};
inline constexpr Note kNeedsNoUndo{"mark", "needs_no_undo", "needs no undo: "};
inline constexpr Note kNoChange{"fact", "no_change", "no change by "};
inline constexpr Note kNotRestored{"fact", "not_restored", "not restored: "};
inline constexpr Note kOldContent{"fact", "old_content", "steps with old content"};
inline constexpr Note kOrderedTask{"fact", "ordered_task", "manual task with an undo: "};
inline constexpr Note kReplaces{"mark", "replaces", "replaces "};
inline constexpr Note kStateLeft{"fact", "state_left", "state left by "};
inline constexpr Note kWithoutPast{"mark", "without_past", "the resume begins without a past"};

/// The last record of the note with this key; nullptr: none. A record without an owner belongs to its path.
inline const Record* find(const History& history, const Note& note, const std::string& key = {}) {
  const auto path = std::string(note.start) + key;
  const auto* owned = history.recorded(std::string(note.kind) + " " + std::string(note.owner), path);
  const auto* older = history.recorded(std::string(note.kind), path);
  return older != nullptr && (owned == nullptr || older->number > owned->number) ? older : owned;
}

/// The last record of the note for each key.
inline std::vector<const Record*> find_all(const History& history, const Note& note) {
  std::vector<const Record*> found;
  for (const auto& [key, record] : history.recorded()) {
    if (record.kind != note.kind) continue;
    const auto path = record.text("path");
    if (path.starts_with(note.start) && find(history, note, path.substr(note.start.size())) == &record)
      found.push_back(&record);
  }
  return found;
}

}  // namespace opshost::journal::notes
