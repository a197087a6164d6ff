#pragma once
// The inputs of a call: a command's `stdin`, and the new data of ZooKeeper nodes. Like the content of a file they can
// have a password in any form, which no pattern finds.
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost {

enum class CallInput : std::uint8_t { of_command, of_node };

/// The arguments with `replace(text, kind)` in place of each input that is a text and not empty. The passwords that a
/// known program reads from stdin are "***" in that text.
ValueList with_inputs_replaced(std::string_view function, ValueList arguments,
                               const std::function<Value(const std::string&, CallInput)>& replace);

/// What a journal has in place of a text: {bytes, sha256}.
Value size_and_checksum(const std::string& text);

/// The arguments with that in place of each input.
ValueList with_checksums_of_inputs(std::string_view function, ValueList arguments);

/// Shown as "<12 bytes>".
Value size_of_text(const std::string& text);

}  // namespace opshost
