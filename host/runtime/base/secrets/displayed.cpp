#include "host/runtime/base/secrets/displayed.hpp"

#include "host/runtime/base/secrets/redacted_ranges.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_index.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"

namespace opshost {

std::string without_short_secrets(std::string_view text) { return blank(text, short_secret_ranges(text)); }

std::string displayed(std::string_view text, Masks masks) {
  const MaskWatch watch(masks);
  auto safe = redact(text);
  return masks == Masks::own_secrets || masks == Masks::all ? without_short_secrets(safe) : safe;
}

Value displayed_value(const Value& value, Masks masks) {
  if (const auto* text = value.get_if<std::string>()) return displayed(*text, masks);
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList shown;
    for (const auto& element : *list) shown.push_back(displayed_value(element, masks));
    return shown;
  }
  const auto* map = value.get_if<ValueMap>();
  if (map == nullptr) return value;
  ValueMap shown;
  for (const auto& [name, element] : *map) {
    const bool is_hidden = masks > Masks::own_secrets && is_secret_field(name, element);
    shown.emplace_back(displayed(name, masks), is_hidden ? Value("***") : displayed_value(element, masks));
  }
  return shown;
}

Value value_without_short_secrets(Value value) {
  if (auto* text = value.get_if<std::string>()) {
    *text = without_short_secrets(*text);
  } else if (auto* list = value.get_if<ValueList>()) {
    for (auto& element : *list) element = value_without_short_secrets(std::move(element));
  } else if (auto* map = value.get_if<ValueMap>()) {
    for (auto& [name, element] : *map) element = value_without_short_secrets(std::move(element));
  }
  return value;
}

Value displayed_detail(Value detail) {
  auto* fields = detail.get_if<ValueMap>();
  if (fields == nullptr) return detail;
  for (auto& [name, value] : *fields) {
    if (name.starts_with("std") || name == "message" || name == "body") value = value_without_short_secrets(value);
  }
  return detail;
}

}  // namespace opshost
