#pragma once
#include <cstdlib>
#include <string_view>

namespace opshost {

/// True if the variable CI says that this process is part of a CI job.
inline bool is_ci_job() {
  const char* given = std::getenv("CI");
  const std::string_view value = given == nullptr ? "" : given;
  return !value.empty() && value != "0" && value != "false";
}

}  // namespace opshost
