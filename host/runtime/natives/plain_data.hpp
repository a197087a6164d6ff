#pragma once
// Checks that a value is plain data and can be stored for a resume.
#include <lua.hpp>
#include <string>

#include "host/runtime/base/value.hpp"

namespace opshost::lua {

/// Reads the value at `index`. False: it contains a handle, a function, a secret, a key that is not a name, or a list
/// with a hole; `problem` names it (".env[2] is function"). Throws PlanUnknown for a plan's unknown.
bool read_plain_data(lua_State* state, int index, Value& out, std::string& problem);

}  // namespace opshost::lua
