#include "host/runtime/plan/batch_form.hpp"

#include <algorithm>
#include <cctype>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"

namespace opshost::gate::batch_form {

namespace {

constexpr const char* kAnyNumber = "<number>";
constexpr const char* kAnyBoundValues = "<bound values>";
constexpr std::string_view kDecimalDigits = "0123456789";

bool is_of_name(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return std::isalnum(byte) != 0 || c == '_' || byte >= 0x80;
}

/// Removes the first `size` bytes, or all, and returns them.
std::string_view take_front(std::string_view& rest, std::size_t size) {
  const auto front = rest.substr(0, size);
  rest.remove_prefix(front.size());
  return front;
}

/// `rest` begins with a digit. Further numbers in the same word count too, as in the time "01T08".
void take_numbers(std::string_view& rest, std::string& result) {
  const auto dotted = rest.substr(0, rest.find_first_not_of("0123456789."));
  const auto number = take_front(rest, dotted.find_last_of(kDecimalDigits) + 1);
  if (std::ranges::count(number, '.') > 1) {
    result += number;
    return;
  }
  // The "-" after a word, a number or another "-" is no sign.
  const char before_sign = result.size() < 2 ? ' ' : result[result.size() - 2];
  const bool follows_number = result.ends_with(std::string(kAnyNumber) + "-");
  if (result.ends_with('-') && !is_of_name(before_sign) && before_sign != '-' && !follows_number) result.pop_back();
  result += kAnyNumber;
  while (!rest.empty() && is_of_name(rest.front()) && !kDecimalDigits.contains(rest.front()))
    result += take_front(rest, 1);
}

void replace_numbers(Value& value, bool in_texts) {
  if (auto* list = value.get_if<ValueList>()) {
    for (auto& element : *list) replace_numbers(element, in_texts);
  } else if (auto* map = value.get_if<ValueMap>()) {
    for (auto& [name, element] : *map) {
      if (!is_secret_field(name, element)) replace_numbers(element, in_texts);
    }
  } else if (auto* plain = value.get_if<std::string>()) {
    if (in_texts) *plain = text(*plain);
  } else if (auto* opaque = value.get_if<Opaque>()) {
    if (in_texts) opaque->shown = text(opaque->shown);
  } else if (!value.is_null() && value.get_if<bool>() == nullptr) {
    value = Opaque{kAnyNumber};
  }
}

/// A transaction has its statements with one "?" for each value of a list.
Value with_one_mark_for_lists(Value statement) {
  auto* sql = statement.get_if<std::string>();
  for (const std::string_view marks : {"?, ?", "?,?"}) {
    for (std::size_t at = 0; sql != nullptr && (at = sql->find(marks, at)) != std::string::npos;)
      sql->erase(at + 1, marks.size() - 1);
  }
  return statement;
}

void replace_bound_values(std::string_view function, ValueList& arguments) {
  const bool binds =
      function == "Database:execute" || function == "Session:execute" || function == "Database:insert_many";
  if (binds && arguments.size() > 1 && !arguments[1].is_null()) arguments[1] = Opaque{kAnyBoundValues};
  if (function != "Transaction:commit" || arguments.empty()) return;
  auto* statements = arguments.front().get_if<ValueList>();
  if (statements == nullptr) return;
  // Each is a list of its text and its values.
  for (auto& statement : *statements) {
    auto* record = statement.get_if<ValueList>();
    if (record != nullptr && record->size() > 1)
      *record = {with_one_mark_for_lists(record->front()), Value(Opaque{kAnyBoundValues})};
  }
}

ValueList with_placeholders(std::string_view function, ValueList arguments, bool in_texts) {
  replace_bound_values(function, arguments);
  for (auto& argument : arguments) replace_numbers(argument, in_texts);
  return arguments;
}

}  // namespace

std::string text(const std::string& original) {
  // First, because a secret with other digits would not be found.
  const auto safe = redact(original, TextKind::stored);
  std::string result;
  for (std::string_view rest = safe; !rest.empty();) {
    if (rest.starts_with("://")) {
      result += take_front(rest, rest.find_first_of("/? \t\n'\"", 3));
    } else if (kDecimalDigits.contains(rest.front())) {
      take_numbers(rest, result);
    } else {
      const auto name = static_cast<std::size_t>(std::ranges::find_if_not(rest, is_of_name) - rest.begin());
      result += take_front(rest, std::max<std::size_t>(name, 1));
    }
  }
  return redact(result, TextKind::stored);
}

std::string subject(const std::string& original, const std::string& path) {
  if (path.empty() || !original.ends_with(path)) return original;
  return original.substr(0, original.size() - path.size()) + text(path);
}

ValueList planned_arguments(std::string_view function, ValueList arguments) {
  return with_placeholders(function, std::move(arguments), false);
}

ValueList sent_arguments(std::string_view function, ValueList arguments) {
  return with_placeholders(function, std::move(arguments), true);
}

}  // namespace opshost::gate::batch_form
