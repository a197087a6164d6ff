#include "bindings/ssh/transport/library.hpp"

#include <libssh2.h>

#include <algorithm>
#include <array>

namespace opshost::ssh {

bool has_rsa_sha2() {
  static const bool has = libssh2_version(0x010b00) != nullptr;
  return has;
}

std::string library_name() { return std::string("libssh2 ") + libssh2_version(0); }

std::string library_version_and_limits() {
  const char* old = "RSA host keys and their certificates only with SHA-1; no -etm MACs; ";
  return libssh2_version(0) + std::string(" (") + (has_rsa_sha2() ? "" : old) + "no FIDO keys)";
}

std::string host_key_preference(const std::vector<std::string>& known_types) {
  struct Algorithm {
    const char* name;
    const char* key_type;
  };
  static constexpr std::array kAlgorithms{
      Algorithm{"ssh-ed25519", "ssh-ed25519"},
      Algorithm{"ecdsa-sha2-nistp256", "ecdsa-sha2-nistp256"},
      Algorithm{"ecdsa-sha2-nistp384", "ecdsa-sha2-nistp384"},
      Algorithm{"ecdsa-sha2-nistp521", "ecdsa-sha2-nistp521"},
      Algorithm{"rsa-sha2-512", "ssh-rsa"},
      Algorithm{"rsa-sha2-256", "ssh-rsa"},
      Algorithm{"ssh-rsa", "ssh-rsa"},
  };
  std::string preference;
  for (const Algorithm& algorithm : kAlgorithms) {
    const bool wanted = known_types.empty() || std::ranges::contains(known_types, algorithm.key_type);
    const bool possible = has_rsa_sha2() || !std::string_view(algorithm.name).starts_with("rsa-sha2");
    if (wanted && possible) preference += (preference.empty() ? "" : ",") + std::string(algorithm.name);
  }
  return preference;
}

}  // namespace opshost::ssh
