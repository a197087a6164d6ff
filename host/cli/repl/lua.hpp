#pragma once
// What lines from a terminal and lines from a pipe have in common.
#include <string>

#include "host/runtime/runtime.hpp"

namespace opshost::cli {

inline constexpr const char* kReplChunk = "=repl";

/// True if Lua expects more input: the syntax error is at the end of the text, both as an expression and as a
/// statement.
bool is_unfinished(Runtime& runtime, const std::string& text);

}  // namespace opshost::cli
