#pragma once
// Finds containers that depend on another one. Engines store links and shared networks by id, so recreating a container
// breaks them.
#include <string>
#include <string_view>

#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

/// Reads an engine's list of all containers. Returns a text: "side uses its network, web links to it"; empty: there are
/// none.
std::string dependents_in(std::string_view listed, const std::string& id, const std::string& name);

/// Logs a warning that names them, if there are any.
Awaitable<void> warn_of_dependents(Call& call, Container& container);

}  // namespace opshost::docker
