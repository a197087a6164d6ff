#pragma once
#include <cstddef>
#include <string>
#include <string_view>

#include "host/runtime/base/secrets/secret.hpp"

namespace opshost {

/// True if any secret is registered.
bool has_secrets();

/// The number of bytes at the end of the text that may be the start of a secret whose rest is not written yet.
std::size_t begun_secret_at_end(std::string_view text);

/// While it lives, this thread's new secrets are hidden as arguments, and not redacted elsewhere. For whole texts with
/// a password in them, such as a configuration: their other lines are ordinary words.
class UnregisteredSecrets {
 public:
  UnregisteredSecrets();
  ~UnregisteredSecrets();
  UnregisteredSecrets(const UnregisteredSecrets&) = delete;
  UnregisteredSecrets& operator=(const UnregisteredSecrets&) = delete;
};

/// A secret for a password that the script also has as plain text. Errors, logs and journals mask it, unless it is
/// short. What the script prints keeps it, because that may be its only copy.
Secret plain_password(std::string text, std::string origin);

}  // namespace opshost
