#pragma once
// The checks that a plan makes of the arguments of file functions (lua::Checks), the same for all bindings with files.
#include <string>

#include "bindings/common/files.hpp"
#include "host/runtime/declare/module.hpp"

namespace opshost::place {

/// For a function whose first argument is a path. A further string is a mode, and options may have one.
inline auto checks_path_and_mode(void (*check_path)(const std::string&)) {
  return lua::Checks{[check_path](const std::string& path, const auto&... rest) {
    check_path(path);
    const auto check_mode = [](const auto& argument) {
      if constexpr (requires { argument.mode.has_value(); }) {
        if (argument.mode) parse_mode(*argument.mode);
      } else if constexpr (std::is_same_v<decltype(argument), const std::string&>) {
        parse_mode(argument);
      }
    };
    (check_mode(rest), ...);
  }};
}

}  // namespace opshost::place
