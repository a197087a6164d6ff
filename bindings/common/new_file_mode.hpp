#pragma once
#include <cstdint>

#include "bindings/net/secret_text.hpp"

namespace opshost::place {

/// The mode of a file that `write_file` creates without a `mode`: 0600 for a secret or a private key, otherwise 0644.
std::uint32_t mode_of_new_file(const net::SecretText& content);

}  // namespace opshost::place
