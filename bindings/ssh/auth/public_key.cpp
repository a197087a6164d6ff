#include "bindings/ssh/auth/public_key.hpp"

#include "bindings/ssh/auth/openssh_key.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

std::string public_key_of_line(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t\r\n");
  if (begin == std::string_view::npos) return {};
  text = text.substr(begin, text.find_first_of("\r\n", begin) - begin);
  const std::size_t blank = text.find_first_of(" \t");
  if (blank == std::string_view::npos) return {};
  const std::string_view type = text.substr(0, blank);
  text.remove_prefix(std::min(text.find_first_not_of(" \t", blank), text.size()));
  std::string key = from_base64(text.substr(0, text.find_first_of(" \t")));
  if (key_type(key) != type) return {};
  return key;
}

std::string public_key_of_private(std::string_view text) {
  if (!is_openssh_key(text)) return {};
  try {
    return public_half_of_openssh_key(text);
  } catch (const Error&) {  // damaged; the error is reported when the key is opened
    return {};
  }
}

bool is_certificate_type(std::string_view type) { return type.find("-cert-v") != std::string_view::npos; }

bool is_fido_type(std::string_view type) { return type.starts_with("sk-") || type.starts_with("webauthn-sk-"); }

std::string ecdsa_key_of_certificate(std::string_view certificate) {
  WireReader reader(certificate);
  const std::string_view type = reader.string();
  if (!type.starts_with("ecdsa-") || !is_certificate_type(type)) return {};
  reader.string();  // skip the nonce
  const std::string_view curve = reader.string();
  const std::string_view point = reader.string();
  if (!reader.good()) return {};
  return WireWriter().string("ecdsa-sha2-" + std::string(curve)).string(curve).string(point).take();
}

std::string why_not_possible(std::string_view type) {
  if (is_fido_type(type)) return library_name() + " cannot log in with FIDO keys";
  // libssh2 puts the certificate's type into the signature, but the server expects the key's type. Only for ecdsa does
  // libssh2 do it right.
  if (is_certificate_type(type) && !type.starts_with("ecdsa-")) {
    return library_name() + " cannot log in with certificates other than ecdsa ones";
  }
  return {};
}

}  // namespace opshost::ssh
