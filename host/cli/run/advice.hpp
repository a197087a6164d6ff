#pragma once
#include <string>

#include "host/runtime/runtime.hpp"

namespace opshost::cli {

/// See history.Hints in stdlib/internal/operator/messages.lua. nullptr: the error has none.
const Value* hints_of(const Error& error);

/// Advice for an error, without a full stop: its own, that of its declaration, or the replacement for a name that other
/// Luas have. Empty: none.
std::string advice_for(const Error& error, Runtime& runtime);

}  // namespace opshost::cli
