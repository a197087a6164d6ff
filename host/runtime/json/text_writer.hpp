#pragma once
// Writes numbers as JSON.
#include <string>

namespace opshost::json {

/// Appends the shortest text that reads back as the same number, whole numbers without a point. Not for NaN and
/// infinity.
void append_number(std::string& json, double number);

}  // namespace opshost::json
