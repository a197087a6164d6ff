#pragma once
// A luacheck standard with the globals that scripts have.
#include <string>

#include "host/cli/help/catalog.hpp"

namespace opshost::docs {

/// A .luacheckrc that defines and selects the std "opshost". It covers globals and fields of Lua's libraries only,
/// because luacheck does not follow `require`. `opshost check` and the editor stubs cover functions of modules.
std::string luacheck_std();

}  // namespace opshost::docs
