#include "host/runtime/base/secrets/revealed.hpp"

namespace opshost {

const Secret* secret_in(const Value& value) {
  const auto* opaque = value.get_if<Opaque>();
  return opaque == nullptr ? nullptr : opaque->secret.get();
}

Value revealed(const Value& value) {
  if (const auto* secret = secret_in(value)) return secret->reveal();
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList plain;
    for (const auto& element : *list) plain.push_back(revealed(element));
    return plain;
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    ValueMap plain;
    for (const auto& [name, element] : *map) plain.emplace_back(name, revealed(element));
    return plain;
  }
  return value;
}

}  // namespace opshost
