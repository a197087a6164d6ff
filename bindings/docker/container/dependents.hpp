#pragma once
// Containers that depend on another one. Engines store links and shared networks by id, so recreating a container
// breaks them. The new container lists them in a label, so that recreating a dependent connects it to the new one.
#include "bindings/docker/container/blueprint.hpp"
#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

struct Dependent {
  std::string id{};
  std::string name{};
  std::vector<std::string> shares{};
  std::vector<std::string> aliases{};
};
OPSHOST_RECORD(Dependent, "A container that refers to another one by its id", (id, "its id"), (name, "its name"),
               (shares, "the other's namespaces that it uses: \"NetworkMode\", \"IpcMode\", \"PidMode\""),
               (aliases, "the names of its links to the other"))

/// These inspect each container in that state, because a listing has neither IpcMode nor PidMode.
Awaitable<std::vector<Dependent>> running_dependents(Call& call, std::shared_ptr<Container> container);
Awaitable<std::vector<Dependent>> stopped_dependents(Call& call, std::shared_ptr<Container> container);

/// Adjusts `config`, the request that creates `container` again, and lists its dependents in the label. Throws
/// Error("docker.conflict") if it shares a namespace with a container that is gone: then it could not be started again.
Awaitable<void> keep_dependencies(Call& call, Container& container, const Value& inspected, ValueMap& config);

}  // namespace opshost::docker
