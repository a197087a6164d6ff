#pragma once
// Certificates of hosts (PROTOCOL.certkeys of OpenSSH).
//
// libssh2 cannot exchange keys with a certificate. But a server sends its certificate before encryption starts, so a
// second connection fetches it. That connection needs no trust: the authority's signature binds the host's name to a
// key, and libssh2's own key exchange proves that the host has this key.
#include <memory>
#include <string>

#include "bindings/ssh/transport/opening.hpp"

namespace opshost::ssh {

struct CertifiedKey {
  std::string key;        ///< the host key that an authority of the plan vouches for; empty: none
  std::string authority;  ///< the key that the certificate names as its signer; empty: no certificate
  std::string problem;    ///< why `key` is empty: "its certificate has expired"
};

/// Checks a certificate for the plan's host. `now`: seconds since 1970.
CertifiedKey check_host_certificate(std::string_view certificate, const Plan& plan, std::uint64_t now);

/// Fetches and checks the host's certificate, preferably the one for its key of `type`. Throws
/// Error("ssh.unreachable").
Awaitable<CertifiedKey> certified_key(Call& call, std::shared_ptr<net::Route> route, const Progress& progress,
                                      std::string type);

}  // namespace opshost::ssh
