#pragma once
// The names whose last lookup in this process has failed. The report of a run asks whether one of them is a target.
#include <string>

namespace opshost::unresolved_names {

/// Any thread may call these.
void note(const std::string& name, bool has_address);
bool has(const std::string& name);

}  // namespace opshost::unresolved_names
