#include "bindings/ssh/auth/public_key.hpp"

#include "bindings/ssh/auth/openssh_key.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/error.hpp"

#include "host/runtime/base/text/base64.hpp"

namespace opshost::ssh {

std::string public_key_of_line(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t\r\n");
  if (begin == std::string_view::npos) return {};
  text = text.substr(begin, text.find_first_of("\r\n", begin) - begin);
  const std::size_t blank = text.find_first_of(" \t");
  if (blank == std::string_view::npos) return {};
  const std::string_view type = text.substr(0, blank);
  text.remove_prefix(std::min(text.find_first_not_of(" \t", blank), text.size()));
  std::string key = base64_decoded(text.substr(0, text.find_first_of(" \t"))).value_or("");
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

bool is_certificate_type(std::string_view type) { return type.contains("-cert-v"); }

bool is_fido_type(std::string_view type) { return type.starts_with("sk-") || type.starts_with("webauthn-sk-"); }

std::string_view plain_type(std::string_view type) {
  if (type.ends_with(kCertificateSuffix)) type.remove_suffix(kCertificateSuffix.size());
  return type;
}

std::string read_certified_key(WireReader& certificate) {
  const std::string_view type = certificate.string();
  const std::string_view plain = plain_type(type);
  const bool has_two_fields = plain == "ssh-rsa" || plain.starts_with("ecdsa-sha2-");
  if (plain == type || (!has_two_fields && plain != "ssh-ed25519")) return {};
  certificate.string();  // skip the nonce
  WireWriter key;
  key.string(plain).string(certificate.string());
  if (has_two_fields) key.string(certificate.string());
  return certificate.good() ? key.take() : std::string();
}

std::string plain_key(std::string_view public_key) {
  WireReader reader(public_key);
  const std::string key = read_certified_key(reader);
  return key.empty() ? std::string(public_key) : key;
}

std::string why_not_possible(std::string_view type) {
  return is_fido_type(type) ? library_name() + " cannot log in with FIDO keys" : std::string();
}

}  // namespace opshost::ssh
