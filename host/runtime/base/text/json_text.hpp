#pragma once
#include <cstddef>
#include <string>

#include "host/runtime/base/value.hpp"

namespace opshost {

/// The value as one line of JSON. Bytes that are not UTF-8 become U+FFFD, NaN and infinity become null, an Opaque its
/// text. Names of a map that become equal by U+FFFD are numbered: " (2)", " (3)".
std::string json_text(const Value& value);
/// Appends the same to `json`.
void append_json_text(std::string& json, const Value& value);
/// An upper bound of json_text(value).size(), much faster to compute.
std::size_t json_size_bound(const Value& value);

}  // namespace opshost
