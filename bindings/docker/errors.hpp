#pragma once
// Translates errors of an engine, or of the connection to it.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::docker {

struct EngineRefusal {
  std::int64_t status = 0;
  std::string message{};
  std::string request{};
};
OPSHOST_RECORD(EngineRefusal, "The engine's refusal", (status, "the HTTP status"), (message, "the engine's message"),
               (request, "the request: \"POST /containers/web-1/stop\""))

/// Converts an error of net to one of this binding; returns others unchanged. Keeps maybe_applied.
Error docker_error(const Error& failure, const std::string& engine);

/// The error for an answer with an error status. `request`: method and path without the version. `changes`: the request
/// was a change, so if the engine failed while handling it, maybe_applied is set.
Error refusal(unsigned status, std::string_view body, const std::string& request, bool changes,
              const std::string& engine);

/// The engine's message in a body: "message" in JSON, or the plain text of old engines.
std::string message_of(std::string_view body);

}  // namespace opshost::docker
