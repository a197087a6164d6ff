#pragma once
// Finds unregistered secrets by the words before them: SQL's IDENTIFIED BY, a variable named PASSWORD.
#include <string_view>
#include <vector>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/unescape.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost {

/// True for the name of a variable or field that holds a secret: DB_PASSWORD, api_token, AWS_SECRET_ACCESS_KEY. False
/// for names of references, such as PASSWORD_FILE.
bool is_secret_name(std::string_view name);

/// True for a reference to a secret: "env:NAME", "file:PATH", "command:PROGRAM ARGUMENT...", "input".
bool is_secret_reference(std::string_view text);

/// The places of values to blank: after IDENTIFIED BY, SET PASSWORD ... = and PASSWORD(, in scheme://name:value@host,
/// and in NAME=value, "NAME": "value", NAME = "value" if NAME is a secret's name. Numbers count from six digits on.
/// Quotes may be escaped, as in JSON. References are not blanked.
std::vector<TextRange> find_secret_values(std::string_view text, TextKind kind = TextKind::any);

/// True for a text or number in a field with a secret's name, unless it is a reference.
bool is_secret_field(std::string_view name, const Value& value);

}  // namespace opshost
