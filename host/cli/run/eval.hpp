#pragma once
#include <functional>
#include <string>
#include <vector>

#include "host/runtime/runtime.hpp"

namespace opshost::cli {

/// Receives the returned values, which are on top of the stack.
using OnReturn = std::function<void(lua_State* thread, int count)>;

/// Runs Lua text: an expression or statements.
Outcome evaluate(Runtime& runtime, const std::string& text, const std::string& chunk_name,
                 const std::vector<std::string>& arguments, const OnReturn& on_return);

/// Runs Lua text, and prints its values.
Outcome evaluate_line(Runtime& runtime, const std::string& text, const std::string& chunk_name);

}  // namespace opshost::cli
