#include "host/runtime/plan/planned_form.hpp"

#include <algorithm>

#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/secrets/call_inputs.hpp"
#include "host/runtime/base/secrets/command_patterns.hpp"
#include "host/runtime/base/secrets/credentials.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_names.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/plan/batch_form.hpp"
#include "host/runtime/plan/signed_form.hpp"
#include "host/runtime/plan/text_parts.hpp"

namespace opshost::gate {

namespace {

/// True for a text that a saved plan may have as it is. Scripts, settings and long texts of any kind may have a secret.
bool may_be_shown(const std::string& safe) {
  constexpr std::size_t kLongest = 1024;
  return safe.size() <= kLongest && !safe.contains('\n') && without_credentials(safe) == safe && redact(safe) == safe;
}

Value unknown_mark(const std::vector<std::string>& names) {
  std::string all;
  for (const auto& name : names) all += (all.empty() ? "" : ", ") + name;
  return ValueMap{{std::string(kUnknownValue), without_credentials(redact(all, TextKind::stored))}};
}

}  // namespace

Value PlannedForm::form_of_text(const std::string& text, Shown shown) {
  auto found = texts_.find_in(text, differing_);
  for (const auto& name : found.names) open_.insert(without_credentials(redact(name, TextKind::stored)));
  const auto safe = redact(text, TextKind::stored);
  const bool is_shown = shown == Shown::clear || (shown == Shown::careful && may_be_shown(safe));
  // Bytes have a form of their own, in which no part can be found.
  const auto is_plain = [is_shown](const std::string& part) {
    return part.empty() || (is_shown && journal::to_journal_form(part).get_if<std::string>() != nullptr);
  };
  const auto form_of_parts = [&is_plain](const std::vector<std::string>& texts) {
    ValueList parts;
    for (const auto& part : texts) {
      parts.push_back(is_plain(part) ? Value(redact(part, TextKind::stored))
                                     : part_digest(redact(part, TextKind::stored)));
    }
    return parts;
  };
  const bool has_any_numbers = is_in_batches_ && shown != Shown::clear;
  if (has_any_numbers) {
    for (auto& part : found.parts) part = batch_form::text(part);
    if (found.names.empty()) return is_plain(text) ? Value(found.parts.front()) : text_digest(found.parts.front());
  }
  // A secret may begin before an unknown value and end in it. Only kTextParts allows for that.
  const bool may_have_times =
      !has_any_numbers && (found.names.empty() || safe == text) && !std::ranges::contains(differing_, text);
  if (auto timed = may_have_times ? texts_.find_with_times(safe, !is_shown) : std::nullopt) {
    has_times_ = true;
    return ValueMap{{std::string(kTimedText),
                     ValueMap{{"parts", form_of_parts(timed->parts)}, {"between", std::move(timed->between)}}}};
  }
  if (found.names.empty()) return is_plain(text) ? Value(safe) : text_digest(safe);
  const auto is_empty = [](const std::string& part) { return part.empty(); };
  if (std::all_of(found.parts.begin(), found.parts.end(), is_empty)) return unknown_mark(found.names);
  return ValueMap{{std::string(kTextParts), form_of_parts(found.parts)}};
}

/// The words of a command: behind "--password" comes one.
ValueList PlannedForm::form_of_list(const ValueList& list, Shown shown) {
  ValueList form;
  WordsInDoubt words;
  const auto masked = shown == Shown::careful ? without_passwords_in_commands(list) : Value(list);
  for (const auto& element : list) {
    const auto* text = element.get_if<std::string>();
    const bool is_doubtful = shown == Shown::careful && text != nullptr &&
                             (words.may_be_secret(*text) || (*masked.get_if<ValueList>())[form.size()] != element);
    form.push_back(form_of(element, is_doubtful ? Shown::by_digest : shown));
  }
  return form;
}

Value PlannedForm::form_of(const Value& value, Shown shown) {
  if (const auto* text = value.get_if<std::string>()) return form_of_text(*text, shown);
  if (const auto* opaque = value.get_if<Opaque>()) return form_of_text(opaque->shown, shown);
  if (const auto* list = value.get_if<ValueList>()) return form_of_list(*list, shown);
  if (const auto* map = value.get_if<ValueMap>()) {
    ValueMap form;
    for (const auto& [name, element] : *map) {
      const bool is_input = name == "stdin" || (name == "data" && value.field("op") != nullptr);  // call_inputs.hpp
      const bool is_doubtful =
          shown == Shown::careful && (is_input || speaks_of_credentials(name) || is_masked_name(name));
      form.emplace_back(redact(name, TextKind::stored), is_secret_field(name, element)
                                                            ? Value(std::string(kAnySecret))
                                                            : form_of(element, is_doubtful ? Shown::by_digest : shown));
    }
    return journal::map_form(std::move(form));
  }
  auto form = journal::to_journal_form(value);
  const bool is_number = !value.is_null() && value.get_if<bool>() == nullptr;
  if (is_number) {
    // The plain time is a text that differs in each run, too, but only texts match such a mark.
    auto time = texts_.clock().form_of_number(json_text(form), shown == Shown::by_digest);
    if (!time.is_null()) {
      has_times_ = true;
      return ValueMap{{std::string(kTimedText),
                       ValueMap{{"parts", ValueList{Value(""), Value("")}}, {"between", ValueList{std::move(time)}}}}};
    }
  }
  return is_number && shown == Shown::by_digest ? text_digest(json_text(form)) : form;
}

Value PlannedForm::name(const std::string& text) { return form_of_text(text, Shown::clear); }

Value PlannedForm::unknown(const std::string& name) {
  open_.insert(without_credentials(redact(name, TextKind::stored)));
  return unknown_mark({name});
}

Value PlannedForm::document(const std::string& text) { return form_of_text(text, Shown::by_digest); }

ValueList PlannedForm::arguments(const std::string& function, const ValueList& arguments) {
  ValueList form;
  auto given = without_empty_options(arguments);
  if (is_in_batches_) given = batch_form::planned_arguments(function, std::move(given));
  // z:set("/app/password", VALUE): the word for credentials stands before the secret.
  bool is_doubtful = is_sensitive_;
  const auto masked = with_inputs_replaced(function, given, [](const std::string&, CallInput) { return Value(); });
  for (std::size_t i = 0; i < given.size(); ++i) {
    const bool is_content = i + 1 == new_content_position(function) || masked[i].is_null();
    form.push_back(form_of(given[i], is_doubtful || is_content ? Shown::by_digest : Shown::careful));
    is_doubtful = is_doubtful || speaks_of_credentials(describe(given[i], std::string::npos));
  }
  return form;
}

}  // namespace opshost::gate
