#pragma once
#include <cstddef>
#include <string_view>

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

}  // namespace opshost
