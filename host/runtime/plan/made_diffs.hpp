#pragma once
// Holds a run to the diffs of its saved plan. The plan has the content of a file only as a checksum, by which a
// reviewer cannot verify a diff. So the run makes each diff again (stdlib/internal/plan/saved_diffs.lua), and the gate
// compares the two. Only the loop's thread calls these functions.
#include <cstddef>
#include <optional>
#include <string>

#include "host/runtime/base/value.hpp"

namespace opshost::gate::made_diffs {

/// The step is about to write the file. `lines`: its diff; nullopt: the file has the new content already.
void note(const std::string& step, const std::string& file, const std::optional<std::string>& lines);

/// The change with this number was sent. A repetition may find the file in any state, so it is not compared.
void note_sent(std::size_t number);

/// The file, if the `diff` of this element of the plan's `changes` is not the one that the step makes.
std::optional<std::string> file_with_other_diff(const Value& change, std::size_t number, const std::string& step);

}  // namespace opshost::gate::made_diffs
