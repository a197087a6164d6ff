#pragma once
// Reads secrets from the environment, files and the terminal. Errors never contain a value.
#include <string>
#include <vector>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/fiber/call.hpp"

namespace opshost {

/// Throws Error secret.not_found if the variable is unset or empty.
Secret secret_from_environment(const std::string& name);

/// The file must belong to this user or root, and nobody else may read it. A line break at its end is dropped. Throws
/// Error secret.not_found, secret.not_private, secret.empty, secret.too_large, secret.not_readable.
Awaitable<Secret> secret_from_file(Call& call, std::string path);

/// Asks at the terminal, with hidden input. Throws Error answer.needed without a terminal, secret.empty.
Awaitable<Secret> secret_from_person(Call& call, std::string question);

/// Creates the secret, without a line break at its end. Throws Error secret.empty.
Secret make_secret(std::string value, const std::string& origin);

struct ReadSecret {
  std::string source;  ///< "env DB_PASSWORD"; the same in a resume
  Secret secret;
};

/// Each value that a source has given in this process, for stdlib/internal/inputs/sent_secrets.lua.
const std::vector<ReadSecret>& read_secrets();
/// Adds the secret to them, and returns it.
Secret note_source(Secret secret, const std::string& source);

}  // namespace opshost
