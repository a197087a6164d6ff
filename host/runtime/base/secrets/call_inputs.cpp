#include "host/runtime/base/secrets/call_inputs.hpp"

#include <algorithm>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/secrets/account_passwords.hpp"
#include "host/runtime/base/secrets/secret.hpp"

namespace opshost {

namespace {

/// nullptr: the function has none.
const FileEffect* file_effect_of(std::string_view function) {
  const auto found = std::ranges::find_if(
      file_effects(), [function](const FileEffect& one) { return std::ranges::contains(one.functions, function); });
  return found == file_effects().end() ? nullptr : &*found;
}

}  // namespace

ValueList with_inputs_replaced(std::string_view function, ValueList arguments,
                               const std::function<Value(const std::string&, CallInput)>& replace) {
  if (arguments.empty()) return arguments;
  const auto replace_text = [&replace](Value& value, CallInput kind) {
    if (const auto* text = value.get_if<std::string>(); text != nullptr && !text->empty()) value = replace(*text, kind);
  };
  const auto replace_field = [&replace_text](Value& record, std::string_view wanted, CallInput kind) {
    auto* fields = record.get_if<ValueMap>();
    if (fields == nullptr) return;
    for (auto& [name, value] : *fields) {
      if (name == wanted) replace_text(value, kind);
    }
  };
  const auto* effect = file_effect_of(function);
  const auto action = effect == nullptr ? std::string_view() : effect->action;
  if (action == "set_node") {
    if (effect->content <= arguments.size()) replace_text(arguments[effect->content - 1], CallInput::of_node);
  } else if (auto* steps = action == "transaction" ? arguments.front().get_if<ValueList>() : nullptr) {
    for (auto& step : *steps) replace_field(step, "data", CallInput::of_node);
  } else {
    arguments = without_password_input(std::move(arguments));
    replace_field(arguments.back(), "stdin", CallInput::of_command);
  }
  return arguments;
}

Value size_and_checksum(const std::string& text) {
  return ValueMap{{"bytes", static_cast<std::int64_t>(text.size())}, {"sha256", sha256_hex(text)}};
}

ValueList with_checksums_of_inputs(std::string_view function, ValueList arguments) {
  return with_inputs_replaced(function, std::move(arguments), [](const std::string& text, CallInput kind) {
    // A checksum allows guessing, so what is known as a password is left out. A resume needs the exact one of a node.
    return size_and_checksum(kind == CallInput::of_node ? text : redact(text));
  });
}

Value size_of_text(const std::string& text) { return Opaque{"<" + std::to_string(text.size()) + " bytes>"}; }

}  // namespace opshost
