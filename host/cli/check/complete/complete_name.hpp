#pragma once
// Completes names at the prompt: "dock" -> docker, "docker.con" -> connect, "engine:li" -> its methods, require "my ->
// mysql. It only reads tables and runs no code of scripts, so completion has no side effects.
#include <lua.hpp>
#include <string>
#include <string_view>

#include "host/cli/check/source/names.hpp"
#include "host/runtime/base/completion.hpp"

namespace opshost::lua {

class Vm;

/// Completes a name in the environment of the next chunk.
Completion complete_name(Vm& vm, std::string_view text);

/// The name that the help has for a value: "Container" for a container, "docker" for the module. `path` is a variable
/// or a field of one. Empty if there is none. Runs no code of scripts.
std::string documented_name(Vm& vm, std::string_view path);

/// Pushes the value of a variable, or of a field of one ("site.engine"); nil if there is none. Runs no code of scripts.
/// May raise (memory).
void push_at(lua_State* state, std::string_view path);

/// The declared meaning of a value: the type of a handle or of a result, or a module. Runs no code of scripts.
Meaning value_meaning(Vm& vm, const SourceNames& names, std::string_view path);

/// Completes the module name at the end of the text.
Completion complete_module(const Vm& vm, std::string_view text);

}  // namespace opshost::lua
