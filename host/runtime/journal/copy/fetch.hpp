#pragma once
// Brings a run from the machine with the copies to this one. A folder with such a journal has the file `fetched`.
// Somebody may have edited the journal there, so it stays data: stdlib/internal/team/fetched.lua has the rules.
#include <cstdint>
#include <string>
#include <string_view>

#include "host/runtime/journal/copy/link.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// For reading, in a temporary folder that lasts until this process ends. A run that `is_connected` there is locked
/// here, so that it counts as running. Throws Error.
RunFolder fetch_for_reading(CopyLink& link, const std::string& id, bool is_connected);

/// The same in the state directory, where it replaces an older journal of the run. A new folder is deleted at the end
/// of this process, unless the run has got a further record.
RunFolder fetch_into_state(CopyLink& link, const std::string& id, bool is_connected);

/// The number of the last record that has come from the other machine; 0: the journal is not fetched.
std::uint64_t fetched_records(const RunFolder& folder);
/// True if this machine has not taken the fetched run over yet.
bool awaits_takeover(const RunFolder& folder, const History& history);

/// True for a file beside the journal that may hold a password, and is copied only with `share-variables`.
bool is_private_name(std::string_view name);

}  // namespace opshost::journal
