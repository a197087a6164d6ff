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

/// The record of a command that a timeout or a stop has ended. `was_killed`: the client has seen it end by its signal,
/// with all its processes. The journal keeps that, and a resume queries any other such command.
inline Value detail_of_stopped(Value record, bool was_killed) {
  record.get_if<ValueMap>()->emplace_back("internal", ValueMap{{"was_killed", was_killed}});
  return record;
}

/// nullptr: the error has no such field in `detail.internal`.
inline const Value* internal_field(const Error& error, std::string_view name) {
  const auto* internal = error.detail().field("internal");
  return internal == nullptr ? nullptr : internal->field(name);
}

}  // namespace opshost
