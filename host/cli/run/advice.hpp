#pragma once
#include <string>
#include <string_view>

#include "host/runtime/runtime.hpp"

namespace opshost::cli {

/// The last words of an error's message if no resume can finish the run
/// (stdlib/internal/engine/tolerated.lua).
inline constexpr std::string_view kNeedsNewRun = ", then start a new run";
/// A library's message with these words says that no resume helps, and what to do instead.
inline constexpr std::string_view kAdvisesAbandon = "End this run with `opshost abandon";

/// Advice for an error, without a full stop: from the error's declaration, or the replacement for a name that other
/// Luas have. Empty: none.
std::string advice_for(const Error& error, Runtime& runtime);

}  // namespace opshost::cli
