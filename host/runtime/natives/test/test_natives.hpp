#pragma once
// The natives of stdlib/internal/test/. They are added on request, so that an ordinary run does not pay for them.
#include <lua.hpp>

namespace opshost::lua {

class Module;

/// add_test_natives(): adds them to the table of natives.
int add_test_natives(lua_State* state);

/// Calls `native.end_seam`, if the run has a seam. Call it before the VM is closed.
void end_seam(lua_State* state);

void add_mock_natives(lua_State* state);
void declare_child_natives(Module& natives);

}  // namespace opshost::lua
