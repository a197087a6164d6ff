#pragma once
// Common answer of the engine to a creation, of a container or an exec.
#include <string>
#include <vector>

#include "host/runtime/base/value.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

struct Created {
  std::string id{};
};
OPSHOST_RECORD(Created, "What was made", (id, "its id"))

inline ValueList list_of(const std::vector<std::string>& words) { return {words.begin(), words.end()}; }

}  // namespace opshost::docker
