#pragma once
// Containers that depend on another one. Engines store links and shared networks by id, so recreating a container
// breaks them. The new container lists them in a label, so that recreating a dependent connects it to the new one.
#include "bindings/docker/container/blueprint.hpp"
#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

/// Adjusts `config`, the request that creates `container` again, and logs a warning that names its dependents. Throws
/// Error("docker.conflict") if it shares a namespace with a container that is gone: then it could not be started again.
Awaitable<void> keep_dependencies(Call& call, Container& container, const Value& inspected, ValueMap& config);

}  // namespace opshost::docker
