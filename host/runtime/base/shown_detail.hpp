#pragma once
// `detail.internal` of an error has values for other parts of opshost, so that none of them has to read its message.
#include "host/runtime/base/error.hpp"

namespace opshost {

/// The detail as journals and JSON have it: without `internal`. If nothing else is there: `internal.rest`, or null.
inline Value shown_detail(const Error& error) {
  const auto* internal = error.detail().field("internal");
  if (internal == nullptr) return error.detail();
  auto fields = *error.detail().get_if<ValueMap>();
  std::erase_if(fields, [](const auto& field) { return field.first == "internal"; });
  if (!fields.empty()) return fields;
  return internal->field("rest") == nullptr ? Value() : *internal->field("rest");
}

}  // namespace opshost
