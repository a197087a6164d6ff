#pragma once
// The downloads of a plan. A plan must not write their destinations, so each goes to a temporary copy, and later reads
// of the destination get that copy. This happens below the seam of tests: a recording has the script's own paths.
// Only the loop's thread calls these functions.
#include <cstddef>
#include <string>

namespace opshost::gate::downloads {

/// From now on `copy` stands for `destination`. The copy need not exist: then the content is unknown.
void divert(const std::string& destination, std::string copy);

/// Reverts the last `divert` of the destination, whose download has failed.
void withdraw(const std::string& destination);

/// The copy that stands for the path; the path itself if there is none, as always in a run.
std::string actual_path(const std::string& path);

/// Replaces the destinations that a word of a command names, alone or inside a shell line. Relative ones start at
/// `folder`; empty: the working directory.
std::string with_actual_paths(const std::string& word, const std::string& folder);

/// True if a destination is inside this directory.
bool has_any_in(const std::string& folder);

/// The number of destinations.
std::size_t count();

}  // namespace opshost::gate::downloads
