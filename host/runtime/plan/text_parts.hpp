#pragma once
// Texts of a saved plan that are not in it as they are: by their SHA-256, because they are long or may have a secret,
// or by the parts that are known before the run.
//
//   {"bytes": 22, "sha256": "..."}                        this text
//   {"$parts": ["--pid=", ""]}                            a text that has these parts, with anything between them
//   {"$parts": [{"bytes", "sum", "sha256"}, ""]}          the same; the sum of its bytes helps to find a part
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost::gate {

inline constexpr std::string_view kTextParts = "$parts";

/// The mark of a whole text, and of a part of one.
Value text_digest(std::string_view text);
Value part_digest(std::string_view part);

/// nullptr: the value is not {mark: content}.
const Value* content_of_mark(const Value& value, std::string_view mark);

/// True if the text is the one of the mark.
bool is_text_of(const Value& digest, std::string_view text);
/// The size of the part, if the text begins with it.
std::optional<std::size_t> size_of_part_at_start(std::string_view text, const Value& part);
/// True if the text has these parts in this order, the first at its beginning and the last at its end.
bool has_parts(std::string_view text, const ValueList& parts);

}  // namespace opshost::gate
