#pragma once
// What an engine says of itself.
#include <memory>
#include <optional>
#include <string>

#include "bindings/docker/engine/connection.hpp"
#include "host/runtime/declare/record.hpp"
#include "host/runtime/json/document.hpp"

namespace opshost::docker {

struct EngineVersion {
  std::string version{};
  std::string api_version{};
  std::optional<std::string> min_api_version{};
  std::string os{};
  std::string arch{};
  std::string kernel_version{};
  std::string spoken{};
};
OPSHOST_RECORD(EngineVersion, "Version of an engine", (version, "version of the engine: \"20.10.24\""),
               (api_version, "newest API version it supports"),
               (min_api_version, "oldest API version it supports; nil: not reported"), (os, "\"linux\""),
               (arch, "\"amd64\""), (kernel_version, "kernel version of its machine"),
               (spoken, "API version used by this connection"))

/// False if nothing answers. Throws if the engine refuses us (certificates, permission).
Awaitable<bool> engine_alive(Call& call, std::shared_ptr<Connection> engine);
Awaitable<EngineVersion> engine_version(Call& call, std::shared_ptr<Connection> engine);
/// The engine's complete description of itself.
Awaitable<json::Document> engine_info(Call& call, std::shared_ptr<Connection> engine);

}  // namespace opshost::docker
