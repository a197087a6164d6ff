#pragma once
// The option `env` of programs and containers. environment_from_lua.hpp reads it.
#include <map>
#include <string>

#include "bindings/net/secret_text.hpp"
#include "host/runtime/base/type.hpp"

namespace opshost::place {

/// A script may give a value as an integer, which is stored as its digits.
struct Environment : std::map<std::string, net::SecretText> {
  using map::map;
  using Given = std::map<std::string, std::variant<std::string, std::int64_t, Secret>>;
};

}  // namespace opshost::place

template <>
struct opshost::TypeOf<opshost::place::Environment> : opshost::TypeOf<opshost::place::Environment::Given> {};
