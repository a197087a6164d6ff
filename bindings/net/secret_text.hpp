#pragma once
// A text or a secret: the value of a header or variable, or input for a program.
#include <string>
#include <utility>
#include <variant>

#include "host/runtime/base/secrets/secret.hpp"

namespace opshost::net {

using SecretText = std::variant<std::string, Secret>;

inline bool is_secret(const SecretText& text) { return std::holds_alternative<Secret>(text); }

/// Returns the plain text. Call it only where the text is used; never store or print the result.
inline const std::string& reveal(const SecretText& text) {
  const auto* secret = std::get_if<Secret>(&text);
  return secret != nullptr ? secret->reveal() : std::get<std::string>(text);
}

/// The same without a copy of a plain text, which may be large.
inline std::string take_revealed(SecretText text) {
  if (is_secret(text)) return reveal(text);
  return std::get<std::string>(std::move(text));
}

}  // namespace opshost::net
