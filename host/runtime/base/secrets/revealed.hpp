#pragma once
// Secrets inside a value that a binding sends, such as the values of SQL or a JSON body.
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost {

/// nullptr: the value is no secret.
const Secret* secret_in(const Value& value);

/// The value with the text of each secret in its place. Call it only where the value is sent; never record the result.
Value revealed(const Value& value);

}  // namespace opshost
