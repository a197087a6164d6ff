#pragma once
// Reads the option `env`. A module whose options have one includes this file.
#include "bindings/common/environment.hpp"
#include "host/runtime/declare/convert.hpp"

namespace opshost::lua {

template <>
struct Convert<place::Environment> {
  static bool read(lua_State* state, int index, place::Environment& out, Mismatch& mismatch) {
    place::Environment::Given given;
    if (!lua::read(state, index, given, mismatch)) return false;
    out.clear();
    for (auto& [name, value] : given) {
      if (const auto* integer = std::get_if<std::int64_t>(&value)) {
        out.emplace(name, std::to_string(*integer));
      } else if (auto* text = std::get_if<std::string>(&value)) {
        out.emplace(name, std::move(*text));
      } else {
        out.emplace(name, std::get<Secret>(std::move(value)));
      }
    }
    return true;
  }
};

}  // namespace opshost::lua
