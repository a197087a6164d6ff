#pragma once
// TLS over any ByteStream. Certificates and names are verified unless a connection disables it.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "bindings/net/byte_stream.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::net {

enum class TlsProblem : std::uint8_t {
  expired,         ///< the certificate has expired
  not_yet_valid,   ///< the certificate is not valid yet; often a wrong clock
  name_mismatch,   ///< the certificate is for another name
  unknown_ca,      ///< not signed by a trusted authority
  revoked,         ///< revoked by its issuer
  invalid,         ///< invalid for another reason
  client_wanted,   ///< the server requires a client certificate and got none
  client_refused,  ///< the server rejected the client certificate
  no_tls,          ///< the other side does not speak TLS
  protocol,        ///< no common version or cipher, or invalid records
};

/// Why a TLS connection failed. The message is a whole sentence with the address.
class TlsFailure : public Error {
 public:
  TlsFailure(TlsProblem problem, std::string message) : Error("net.tls", std::move(message)), problem_(problem) {}
  [[nodiscard]] TlsProblem problem() const { return problem_; }

 private:
  TlsProblem problem_;
};

struct TlsFiles {
  std::string ca{};           ///< PEM file of trusted authorities; empty: the system's
  std::string certificate{};  ///< PEM file of the client certificate; empty: none
  std::string key{};          ///< PEM file of its key; empty: in the certificate's file
  bool verify = true;         ///< false: do not verify the server
};

/// TLS settings shared by all connections with the same options.
class TlsContext {
 public:
  struct Native;

  /// Reads the files, off the loop. Throws Error("net.tls_file") for a file that is missing, unreadable, not PEM or
  /// writable for everybody, and for a key that does not match its certificate.
  static Awaitable<std::shared_ptr<const TlsContext>> load(Call& call, TlsFiles files);

  TlsContext(TlsFiles files, std::shared_ptr<Native> native);
  [[nodiscard]] const TlsFiles& files() const { return files_; }
  [[nodiscard]] Native& native() const { return *native_; }

 private:
  TlsFiles files_;
  std::shared_ptr<Native> native_;
};

/// Starts TLS over `stream`. `host`, a name or an address, has to match the certificate. Throws TlsFailure, or
/// Failure(Obstacle::cut).
Awaitable<std::unique_ptr<ByteStream>> start_tls(Call& call, std::unique_ptr<ByteStream> stream,
                                                 std::shared_ptr<const TlsContext> context, std::string host);

/// The meaning of an error on an established connection; nullopt: not a TLS error. Needed because servers reject a
/// client certificate only after the handshake.
std::optional<TlsFailure> tls_failure(const ErrorCode& error, const TlsContext& context, const std::string& host);

}  // namespace opshost::net
