#pragma once
// What lines from a terminal and lines from a pipe have in common.
#include <string>
#include <vector>

#include "host/runtime/runtime.hpp"

namespace opshost::cli {

inline constexpr const char* kReplChunk = "=repl";

/// True if Lua can read the text, as a statement.
bool is_lua(Runtime& runtime, const std::string& text);

/// True if Lua expects more input: the syntax error is at the end of the text, both as an expression and as a
/// statement.
bool is_unfinished(Runtime& runtime, const std::string& text);

/// The words of a text, without blanks.
std::vector<std::string> words_of(const std::string& text);

/// The name of a help page for what was given a name here: "s" as "docker.Container", "s:stop" as
/// "docker.Container:stop". Other words are returned as they are.
std::string documented(Runtime& runtime, const std::vector<ModuleInfo>& modules, const std::string& word);

}  // namespace opshost::cli
