#pragma once
// Masks for text that people read. Unlike redact() they include the secrets of fewer than 6 characters. Those are often
// ordinary words, so nothing that is compared, refused or given back to a script may depend on these masks.
#include <string>
#include <string_view>

#include "host/runtime/base/secrets/mask_watch.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost {

/// The text with "***" for these masks, whatever MaskWatch is in effect.
std::string displayed(std::string_view text, Masks masks = Masks::all);

/// The same for each text in a value, and for its fields with the name of a secret.
Value displayed_value(const Value& value, Masks masks);

/// Masks only the short secrets, where they are whole words.
std::string without_short_secrets(std::string_view text);

/// The same for the texts in a value, but not for the names of its fields.
Value value_without_short_secrets(Value value);

/// The same for the output in the detail of an error. Its other fields are names, which a resume compares.
Value displayed_detail(Value detail);

}  // namespace opshost
