#include "host/runtime/plan/signed_form.hpp"

#include <algorithm>
#include <filesystem>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/gate/place.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/plan/plan.hpp"
#include "host/runtime/plan/planned_times.hpp"
#include "host/runtime/plan/text_parts.hpp"

namespace opshost::gate {

ValueList without_empty_options(ValueList arguments) {
  while (!arguments.empty()) {
    const auto* map = arguments.back().get_if<ValueMap>();
    if (!arguments.back().is_null() && (map == nullptr || !map->empty())) break;
    arguments.pop_back();
  }
  return arguments;
}

ValueList sent_arguments(ValueList arguments, const std::vector<std::string>& filled) {
  if (auto* options = arguments.empty() ? nullptr : arguments.back().get_if<ValueMap>()) {
    std::erase_if(*options, [&filled](const auto& field) { return std::ranges::contains(filled, field.first); });
  }
  return without_empty_options(std::move(arguments));
}

// Comparing

namespace {

/// Secrets are blanked on both sides: what stands beside one has to be the same.
bool fits_text(const Value& planned, const std::string& sent) {
  const auto safe = redact(sent, TextKind::stored);
  if (const auto* text = planned.get_if<std::string>()) return *text == safe;
  if (const auto* timed = content_of_mark(planned, kTimedText)) return fits_timed(*timed, safe);
  const auto* marked = content_of_mark(planned, kTextParts);
  const auto* parts = marked == nullptr ? nullptr : marked->get_if<ValueList>();
  if (parts == nullptr) return is_text_of(planned, safe);
  // A secret may begin in one part and end in what only the run knows.
  return has_parts(safe, *parts) || has_parts(sent, *parts);
}

bool fits_list(const ValueList& planned, const ValueList& sent) {
  return std::equal(planned.begin(), planned.end(), sent.begin(), sent.end(), fits);
}

bool fits_map(const ValueMap& planned, const ValueMap& sent) {
  return std::equal(planned.begin(), planned.end(), sent.begin(), sent.end(), [](const auto& one, const auto& other) {
    if (one.first != redact(other.first, TextKind::stored)) return false;
    if (is_secret_field(other.first, other.second)) return one.second == Value(std::string(kAnySecret));
    return fits(one.second, other.second);
  });
}

}  // namespace

bool fits(const Value& planned, const Value& sent) {
  if (content_of_mark(planned, kUnknownValue) != nullptr) return true;
  if (const auto* text = sent.get_if<std::string>()) return fits_text(planned, *text);
  if (const auto* opaque = sent.get_if<Opaque>()) return fits_text(planned, opaque->shown);
  if (const auto* list = sent.get_if<ValueList>()) {
    const auto* other = planned.get_if<ValueList>();
    return other != nullptr && fits_list(*other, *list);
  }
  if (const auto* map = sent.get_if<ValueMap>()) {
    const auto* other = planned.get_if<ValueMap>();
    return other != nullptr && fits_map(journal::members_of(*other), *map);
  }
  // As text, because the file does not say which type a number had.
  const auto text = json_text(journal::to_journal_form(sent));
  if (const auto* timed = content_of_mark(planned, kTimedText)) return fits_timed(*timed, text);
  return json_text(planned) == text || is_text_of(planned, text);
}

namespace {

Value shown_value(const Value& planned) {
  if (const auto* unknown = content_of_mark(planned, kUnknownValue)) {
    const auto* name = unknown->get_if<std::string>();
    return Opaque{"<" + (name == nullptr ? "unknown" : *name) + ">"};
  }
  const auto* timed = content_of_mark(planned, kTimedText);
  const auto* parts = timed == nullptr ? content_of_mark(planned, kTextParts) : timed->field("parts");
  if (const auto* list = parts == nullptr ? nullptr : parts->get_if<ValueList>()) {
    const auto* field = timed == nullptr ? nullptr : timed->field("between");
    const auto* between = field == nullptr ? nullptr : field->get_if<ValueList>();
    std::string text;
    for (std::size_t i = 0; i < list->size(); ++i) {
      if (i > 0) text += shown_time(between != nullptr && i <= between->size() ? (*between)[i - 1] : Value());
      const auto* known = (*list)[i].get_if<std::string>();
      text += known == nullptr ? describe(shown_value((*list)[i])) : *known;
    }
    return text;
  }
  const auto* bytes = planned.field("sha256") == nullptr ? nullptr : planned.field("bytes");
  if (bytes != nullptr) return Opaque{"<" + describe(*bytes) + " bytes>"};
  if (const auto* list = planned.get_if<ValueList>()) return shown_arguments(*list);
  if (const auto* map = planned.get_if<ValueMap>()) {
    ValueMap shown;
    for (const auto& [name, element] : journal::members_of(*map)) shown.emplace_back(name, shown_value(element));
    return shown;
  }
  return journal::from_journal_form(planned);
}

}  // namespace

ValueList shown_arguments(const ValueList& planned) {
  ValueList shown;
  for (const auto& argument : planned) shown.push_back(shown_value(argument));
  return shown;
}

// Places and parameters

std::string signed_path(const std::string& subject, const std::string& path) {
  namespace fs = std::filesystem;
  if (path.empty() || !subject.starts_with(kThisMachine)) return redact(path, TextKind::stored);
  std::error_code failed;
  // Links stay as they are: a change before this one may alter where they lead.
  const auto whole = fs::absolute(path, failed);
  return redact(failed ? path : whole.lexically_normal().string(), TextKind::stored);
}

std::vector<std::pair<std::string, std::string>> signed_parameters(const About& about) {
  std::vector<std::pair<std::string, std::string>> parameters;
  WordsInDoubt arguments;  // of a plain script, where a name and its value are two of them
  for (const auto& [flag, value] : about.parameters) {
    const auto safe = redact(value, TextKind::stored);
    WordsInDoubt words;
    if (!about.is_script) (void)words.may_be_secret(flag);
    const bool is_doubtful =
        (about.is_script ? arguments : words).may_be_secret(safe) || without_credentials(safe) != safe;
    if (is_secret_name(flag) && !value.empty()) {
      parameters.emplace_back(flag, kAnySecret);
    } else {
      parameters.emplace_back(flag, is_doubtful && !safe.empty() ? "SHA-256 " + sha256_hex(safe) : safe);
    }
  }
  return parameters;
}

}  // namespace opshost::gate
