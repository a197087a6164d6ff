#pragma once
// One request to log in with a key or a certificate (RFC 4252 7). opshost creates the signature, libssh2 sends it.
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "bindings/ssh/transport/session.hpp"

namespace opshost::ssh {

/// libssh2 1.10 takes the name of the request's algorithm, and that of the signature, from the start of the public key.
/// The three differ for RSA with SHA-2 (RFC 8332) and for certificates. This class corrects the request while libssh2
/// builds it, from libssh2's allocator: there is no other callback in between. Since 1.11 nothing is corrected.
class KeyRequest final : private Session::MemoryWatcher {
 public:
  /// `rsa_algorithm`: "rsa-sha2-256", "rsa-sha2-512" or "ssh-rsa". Other keys ignore it, and libssh2 1.11 chooses by
  /// itself.
  KeyRequest(Session& session, std::string user, std::string public_key, std::string_view rsa_algorithm);

  /// An answer of `attempt`: the server accepts the key. Call `sign` or `give_up`, then `attempt` again.
  static constexpr long kWantsSignature = 1;
  /// Pass it to Session::repeat. Returns libssh2's answer, or kWantsSignature.
  long attempt();

  /// The bytes to sign; empty: the server has not asked for a signature.
  [[nodiscard]] const std::string& data() const { return data_; }
  /// The algorithm to sign them with: "rsa-sha2-256".
  [[nodiscard]] std::string algorithm() const;
  void sign(std::string signature) { signature_ = std::move(signature); }
  void give_up() { given_up_ = true; }

 private:
  static int on_sign(LIBSSH2_SESSION*, unsigned char** signature, size_t* size, const unsigned char* data,
                     size_t data_size, void** self);
  void allocated(std::span<char> block) override;
  void freeing(const void* block) override;
  /// The signature for libssh2. If it will be corrected: a placeholder that gives the request its final size.
  [[nodiscard]] std::string signature_for_library() const;

  Session& session_;
  std::string user_;
  std::string public_key_;
  std::string method_;   ///< name of the request's algorithm
  std::string offered_;  ///< the public key for libssh2; starts with `method_` until libssh2 has copied that name
  int allocations_ = 0;
  std::span<char> packet_;  ///< libssh2's buffer for the request
  std::string data_;
  std::optional<std::string> signature_;
  const void* placeholder_ = nullptr;
  bool given_up_ = false;
};

}  // namespace opshost::ssh
