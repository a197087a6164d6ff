#pragma once
// What an API server says when it does not do what was asked.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::k8s {

struct Cause {
  std::string reason{};
  std::string message{};
  std::string field{};
};
OPSHOST_RECORD(Cause, "One cause of an API error", (reason, "a machine-readable reason"),
               (message, "the server's message"), (field, "the field of the object"))

struct Refusal {
  std::int64_t status = 0;
  std::string reason{};
  std::string message{};
  std::vector<Cause> causes{};
  std::string request{};
  std::optional<std::string> go_on{};
};
OPSHOST_RECORD(Refusal, "The server's error response", (status, "the status code"),
               (reason, "a machine-readable reason: \"NotFound\"; empty if the response has none"),
               (message, "the server's message"), (causes, "the individual causes"),
               (request, "the request: \"GET /api/v1/nodes/n1\""), (go_on, "where a list can go on that took too long"))

struct RefusedRequest {
  std::string text;      ///< "PATCH /api/v1/nodes/n1"
  bool changes = false;  ///< false: a read, or a dry run
};

/// The error for an answer with this status and body. A change counts as maybe applied where the answer leaves that
/// open: most failures of the server itself.
Error refusal(std::int64_t status, std::string_view body, const RefusedRequest& request, const std::string& cluster);

/// The message in the answer that `refusal` was made of; empty for any other error.
std::string servers_words(const Error& refusal);

/// True if the server did not carry out the request because it has too much to do, so that it can be sent again. An
/// eviction that a disruption budget does not allow has the same status.
bool is_overload(const Error& refusal);

}  // namespace opshost::k8s
