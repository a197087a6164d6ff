#pragma once
// Pulls images. The engine does the download; only its report passes through opshost.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "bindings/docker/engine/connection.hpp"
#include "bindings/docker/engine/registry.hpp"
#include "host/runtime/fiber/callback.hpp"

namespace opshost::docker {

struct PullOptions : LoginOptions {
  std::optional<std::string> platform{};
  Callback<std::int64_t, std::int64_t> on_progress{};
  Duration timeout = std::chrono::minutes(30);
};
OPSHOST_DERIVED_RECORD(PullOptions, LoginOptions, "Options for pulling an image",
                       (platform, "\"linux/arm64\"; default is the engine's"),
                       (on_progress,
                        "called with the bytes downloaded and the total known so far, at most once a second and at the "
                        "end; the total grows as further layers begin"),
                       (timeout, "timeout for the whole download"))

struct PulledImage {
  std::string name{};
  std::string id{};
  std::optional<std::string> digest{};
  std::optional<std::string> pinned{};
  bool changed = false;
};
OPSHOST_RECORD(PulledImage, "An image that was pulled", (name, "its name on the engine, with tag or digest"),
               (changed, "false: the name already referred to this image"),
               (digest, "its digest in the registry: \"sha256:...\"; nil if the registry has no digests"),
               (pinned, "the name that always refers to this content: \"shop@sha256:...\"; nil without a digest"),
               (id, "its id on the engine"))

/// Throws Error("usage.argument").
void check_pull(const std::string& name, const PullOptions& options);

Awaitable<PulledImage> pull_image(Call& call, std::shared_ptr<Connection> engine, std::string name,
                                  PullOptions options);

Awaitable<std::string> registry_digest(Call& call, std::shared_ptr<Connection> engine, std::string name,
                                       LoginOptions options);

}  // namespace opshost::docker
