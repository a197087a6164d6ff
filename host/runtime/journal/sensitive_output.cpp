#include "host/runtime/journal/sensitive_output.hpp"

#include <ranges>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::journal {

void SensitiveOutput::add(const Error& error) {
  const auto output = text_field(error.detail(), "stdout") + text_field(error.detail(), "stdout_tail");
  const auto errors = text_field(error.detail(), "stderr") + text_field(error.detail(), "stderr_tail");
  for (const auto& quote : {what_it_wrote(output, errors), what_it_wrote_to_both(output, errors)}) {
    if (quote == what_it_wrote("", "")) return;
    // The error of a fan-out has the first line of each item's message.
    for (const auto& form : {quote, redact(quote), redact(quote, TextKind::stored)}) {
      quotes_.insert(form);
      quotes_.insert(form.substr(0, form.find('\n')));
    }
  }
}

Value SensitiveOutput::left_out_of(const Value& value) const {
  if (quotes_.empty()) return value;
  if (const auto* text = value.get_if<std::string>()) {
    auto rest = *text;
    // Backwards, so that a whole quote comes before its first line.
    for (const auto& quote : std::views::reverse(quotes_)) {
      for (auto at = rest.find(quote); at != std::string::npos; at = rest.find(quote, at + 1))
        rest.replace(at, quote.size(), kOutputNotRecorded);
    }
    return rest;
  }
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList kept;
    for (const auto& element : *list) kept.push_back(left_out_of(element));
    return kept;
  }
  const auto* map = value.get_if<ValueMap>();
  if (map == nullptr) return value;
  const auto* message = value.field("message");
  const bool had_output = message != nullptr && left_out_of(*message) != *message;
  ValueMap kept;
  for (const auto& [name, element] : *map) {
    if (!had_output || name != "detail") kept.emplace_back(name, left_out_of(element));
  }
  return kept;
}

}  // namespace opshost::journal
