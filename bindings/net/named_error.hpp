#pragma once
// Renames the errors of net to those of a binding.
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::net {

struct TlsRefusal {
  std::string problem{};
};
OPSHOST_RECORD(TlsRefusal, "Why a TLS connection failed",
               (problem,
                "\"expired\", \"not_yet_valid\", \"name_mismatch\", \"unknown_ca\", \"revoked\", \"invalid\", "
                "\"client_wanted\", \"client_refused\", \"no_tls\" or \"protocol\""))

/// Converts an error of net to `module`.unreachable, .permission, .connection_lost, .tls (with a TlsRefusal),
/// .tls_file, .protocol, .too_large, .file or .local_port. Returns other errors unchanged. Keeps maybe_applied.
Error named_error(const std::string& module, const Error& failure, const std::string& target);

}  // namespace opshost::net
