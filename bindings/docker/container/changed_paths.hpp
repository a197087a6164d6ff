#pragma once
// The paths of a container that differ from its image, like `docker diff`.
#include <memory>
#include <set>
#include <string>

#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

/// The engine's answer: a list of {Path, Kind}.
Awaitable<json::Document> changed_paths(Call& call, std::shared_ptr<Container> container);

/// Only the added and modified paths, without their parents and without the parents of deleted ones.
Awaitable<std::set<std::string>> written_paths(Call& call, Container& container);

}  // namespace opshost::docker
