#pragma once
// What a Lua file is for, by its text, without running it.
#include <cstdint>
#include <string>
#include <string_view>

namespace opshost::cli {

/// What a file returns at its end decides: a procedure, a library's table, or nothing, as a plain script.
enum class ScriptKind : std::uint8_t { script, procedure, library };

ScriptKind kind_of(std::string_view text);

/// The `summary` of a procedure, else the first comment; empty: it has neither.
std::string summary_of(std::string_view text);

}  // namespace opshost::cli
