#pragma once
// Published ports. The docker command checks them and expands their ranges; an engine does neither.
#include <map>
#include <string>

#include "host/runtime/base/value.hpp"

namespace opshost::docker {

/// The PortBindings of a request, for the option `ports`. Throws Error("usage.argument").
ValueMap port_bindings(const std::map<std::string, std::string>& ports);

}  // namespace opshost::docker
