#pragma once
// The files `reads-*`, `variables-*` and `temp-*` beside a journal. They may hold a password that nothing labels as
// one.
#include <cstdint>
#include <string>
#include <vector>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

enum class Sharing : std::uint8_t {
  none,       ///< the state directory is private
  runs,       ///< its group can continue runs, but each user has private files of their own
  variables,  ///< its owner has created the file `share-variables`, so the group can also read those
};

Sharing state_sharing();

/// The results of `local.temp` that this user has kept under links that begin with `prefix`. Removes those links.
std::vector<std::string> take_temp_paths(const std::string& prefix);

/// For a run that can no longer be resumed or rolled back. A file that cannot be deleted goes with its run.
void delete_private_files(const RunFolder& folder);

}  // namespace opshost::journal
