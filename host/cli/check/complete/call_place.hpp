#pragma once
// What stands around the cursor in Lua that is being typed: for completion.
#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace opshost {

/// All parts are source text. For `web:run({"ls"}, {cwd = "/e`: callee `web:run`, argument 1, field `cwd`, text `/e`.
struct CallPlace {
  std::string_view callee{};               ///< the function that is called; empty: the cursor is in no call
  std::size_t argument = 0;                ///< from 0
  std::vector<std::string_view> fields{};  ///< leads from the argument to the table around the cursor; "": an element
  std::string_view field{};                ///< of that table: its value is being typed
  bool expects_field = false;              ///< the name of a field may be typed here
  std::optional<std::string_view> text{};  ///< a string that has no end yet

  // Outside of a string: the name that is being typed, and what stands before it.
  std::string_view name{};
  std::string_view owner{};  ///< `engine:container("web")` of `engine:container("web"):st`
  char joint = '\0';         ///< '.' or ':'
};

CallPlace call_place(std::string_view before_cursor);

}  // namespace opshost
