#pragma once
#include <optional>
#include <string>

#include "host/runtime/base/type.hpp"

namespace opshost::cli {

/// What a plan shows of a certificate: {expires, subject = {"CN=shop.example", ...}, names}. The subject has CN, O and
/// OU, and the names are the DNS names and IPv4 addresses among the alternative names. nullopt: it is no certificate.
std::optional<Any> read_certificate(const std::string& der);

}  // namespace opshost::cli
