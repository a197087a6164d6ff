#pragma once
// Finds the steps and questions of a procedure in its source, without running it.
#include <string>
#include <string_view>
#include <vector>

namespace opshost::lua {

struct NamedCall {
  std::string method;  ///< "step", "confirm", "cleanup", ...
  std::string name;    ///< its name; if the name is computed, the literal text it begins with
  std::size_t line;
  std::string pattern{};  ///< of a computed name, with its variable parts in angle brackets: "stop <db.name> now"
};

/// All calls such as `ctx:step("...", ...)` that have literal text in their name, in source order.
std::vector<NamedCall> named_calls(std::string_view source);

}  // namespace opshost::lua
