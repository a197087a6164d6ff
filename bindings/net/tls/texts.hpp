#pragma once
// TLS settings whose certificates are texts and not files, as a kubeconfig holds them.
#include <memory>
#include <string>

#include "bindings/net/tls/tls.hpp"
#include "host/runtime/base/secrets/secret.hpp"

namespace opshost::net {

struct TlsTexts {
  std::string ca{};                ///< PEM text of trusted authorities; empty: the system's
  std::string ca_from{};           ///< where it is from, for messages: "/root/.kube/config"
  std::string certificate{};       ///< PEM text of the client certificate and its chain; empty: none
  std::string certificate_from{};  ///< for messages: "of the user admin in /root/.kube/config"
  Secret key{};                    ///< PEM text of its key
  bool verify = true;              ///< false: do not verify the server
};

/// The same as TlsContext::load for texts. Throws Error("net.tls_file").
Awaitable<std::shared_ptr<const TlsContext>> load_tls_texts(Call& call, TlsTexts texts);

}  // namespace opshost::net
