#pragma once
#include <string>

#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

/// An error about a key. The caller puts the file's name in front of the message.
inline Error key_error(const char* reason, std::string message) {
  return Error("ssh.key", std::move(message)).with(ValueMap{{"reason", reason}});
}

inline Error damaged_key(const std::string& what) {
  return key_error("damaged", "the key is damaged: " + what + "; restore it, or make a new one");
}

}  // namespace opshost::ssh
