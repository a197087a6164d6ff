// Reads the file of a saved plan, for the run and for `opshost show`: both must accept and refuse the same files.
#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/plan/saved_plan.hpp"
#include "host/runtime/plan/signed_plan.hpp"

namespace opshost::gate {

namespace {

/// A name that one object has twice. C++ would take the first value and Lua the last.
std::optional<std::string> repeated_name(const Value& value) {
  if (const auto* list = value.get_if<ValueList>()) {
    for (const auto& element : *list) {
      if (auto name = repeated_name(element)) return name;
    }
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    std::set<std::string_view> names;
    for (const auto& [name, element] : *map) {
      // Masking may have made two names equal.
      if (!names.insert(name).second && !name.contains("***")) return name;
      if (auto inner = repeated_name(element)) return inner;
    }
  }
  return std::nullopt;
}

/// Diffs belong to the changes, where the run compares them. In the page nothing would.
bool has_diff_in_page(const Value& document) {
  const auto* page = document.field("page");
  const auto* rows = page == nullptr ? nullptr : page->get_if<ValueList>();
  return rows != nullptr && std::ranges::any_of(*rows, [](const Value& row) { return row.field("sign") != nullptr; });
}

/// ` (in "page", "changes")`; empty: the file does not tell.
std::string damaged_fields(const Value& document) {
  const auto* field = document.field(kPlanChecksums);
  const auto* saved = field == nullptr ? nullptr : field->get_if<ValueMap>();
  if (saved == nullptr) return {};
  const auto present = checksums_of(*document.get_if<ValueMap>());
  std::set<std::string> names;
  const auto add_missing = [&names](const ValueMap& these, const ValueMap& others) {
    for (const auto& one : these) {
      if (!std::ranges::contains(others, one)) names.insert(one.first);
    }
  };
  add_missing(present, *saved);
  add_missing(*saved, present);
  std::string text;
  for (const auto& name : names) text += (text.empty() ? " (in " : ", ") + describe(Value(name));
  return text.empty() ? text : text + ")";
}

}  // namespace

std::shared_ptr<SignedPlan> SignedPlan::read(const std::string& path) {
  const std::ifstream file(path, std::ios::binary);
  if (!file) throw Error("usage.option", "cannot read " + path + ": " + errno_text(errno));
  std::ostringstream text;
  text << file.rdbuf();
  auto json = std::move(text).str();
  if (const auto problem = decode_text(json, OtherBytes::keep))
    throw Error("usage.option", path + ": " + problem->text);
  auto document = parse_json(json);
  const auto* version = document ? document->field("version") : nullptr;
  if (version == nullptr || text_field(*document, "format") != kPlanFormatName) {
    throw Error("usage.option",
                path + " is not a saved plan, or is truncated; make one with `opshost plan --save FILE PROCEDURE`");
  }
  const auto* number = version->get_if<std::int64_t>();
  if (number == nullptr || *number < 1 || *number > kPlanFormat) {
    throw Error("usage.option", path + " has the format " + describe(*version) +
                                    ", and this opshost knows the formats up to " + std::to_string(kPlanFormat) +
                                    "; make the plan and the run with the same opshost");
  }
  // Nobody has signed an edited plan: its page may say something else than its changes.
  const auto repeated = repeated_name(*document);
  const auto saved_as = text_field(*document, kPlanDigest);
  std::erase_if(*document->get_if<ValueMap>(), [](const auto& field) { return field.first == kPlanDigest; });
  auto plan = std::make_shared<SignedPlan>(std::move(*document), std::filesystem::path(path).filename().string());
  if (plan->sha256() == saved_as && !repeated && !has_diff_in_page(plan->document())) return plan;
  if (plan->document().get_if<ValueMap>()->front().first != "format") {
    throw Error("usage.option", path +
                                    " has its keys in another order than when it was saved, as after `jq -S` or a "
                                    "formatter. Its checksum covers that order, so it cannot be verified; use the "
                                    "original file, or make a new plan with `opshost plan --save FILE PROCEDURE`");
  }
  auto where = repeated ? " (it has " + describe(Value(*repeated)) + " twice)" : damaged_fields(plan->document());
  if (where.empty() && has_diff_in_page(plan->document())) where = " (in \"page\")";
  throw Error("usage.option", path + " was edited or damaged since it was saved" + where +
                                  ", so it is not what was signed; make a new plan with `opshost plan --save FILE "
                                  "PROCEDURE`");
}

}  // namespace opshost::gate
