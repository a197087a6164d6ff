#include "host/runtime/journal/change_text.hpp"

#include "host/runtime/base/text/call_text.hpp"

namespace opshost::journal {

std::string call_text(const Change& change) {
  if (!change.description.empty()) return change.description;
  const auto arguments = from_journal_form(change.arguments);
  const auto* list = arguments.get_if<ValueList>();
  return whole_call_text(change.function, list == nullptr ? ValueList() : *list, change.subject);
}

std::string change_text(const Change& change) {
  std::string text = call_text(change) + ": " + change.state();
  for (const auto& [key, value] : change.notes) {
    if (key == kTracked && value.field("pid") != nullptr) continue;  // which is a note of its own
    const Value* name = key == kTracked ? value.field("name") : nullptr;
    text += ", " + key + (name == nullptr ? " " : " as ") + describe(name == nullptr ? value : *name);
  }
  return text;
}

}  // namespace opshost::journal
