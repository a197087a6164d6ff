#include "host/runtime/gate/shown_call.hpp"

#include "host/runtime/base/text/call_text.hpp"

namespace opshost::gate {

ValueList hidden_arguments(const ValueList& arguments, const std::string& path) {
  ValueList hidden;
  hidden.reserve(arguments.size());
  for (const auto& argument : arguments) {
    const bool stays = argument.is_null() || (!path.empty() && argument == Value(path));
    hidden.push_back(stays ? argument : Value(Opaque{"***"}));
  }
  return hidden;
}

std::string shown_call(const journal::Intent& intent, const ValueList& arguments) {
  if (!intent.sensitive) return call_text(intent.function, arguments, intent.subject);
  return call_text(intent.function, hidden_arguments(arguments, intent.path), intent.subject);
}

}  // namespace opshost::gate
