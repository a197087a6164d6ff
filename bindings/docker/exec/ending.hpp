#pragma once
// Ends a program in a container after its call was stopped.
#include <memory>
#include <optional>
#include <string>

#include "bindings/docker/container/container.hpp"

namespace opshost::docker {

struct ExecEnding {
  bool ended = false;      ///< all of its processes have ended
  bool signalled = false;  ///< at least one process got a signal
  std::optional<std::string> problem{};
};

/// Ends all processes with the mark, and their descendants: SIGTERM, after `grace` SIGKILL. Ignores that `call` was
/// stopped, and returns before the host gives up on it.
Awaitable<ExecEnding> end_exec(Call& call, std::shared_ptr<Container> container, std::string mark, std::string id,
                               Duration grace);

}  // namespace opshost::docker
