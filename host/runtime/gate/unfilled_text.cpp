#include "host/runtime/gate/unfilled_text.hpp"

#include <map>
#include <string_view>

#include "host/runtime/base/error.hpp"

namespace opshost {

namespace {

/// What tostring and string.format make of a secret.
constexpr std::string_view kPlaceholder = "<***>";

/// template -> its origin; nullopt: it is allowed
std::map<std::string, std::optional<std::string>, std::less<>>& known_templates() {
  static std::map<std::string, std::optional<std::string>, std::less<>> templates;
  return templates;
}

void check_templates(std::string_view text) {
  if (!text.contains("{{") && !text.contains("{%")) return;
  for (const auto& [unfilled, origin] : known_templates()) {
    if (!origin || !text.contains(unfilled)) continue;
    throw Error("inventory.template",
                "the change contains " + describe(Value(unfilled)) + " from " + *origin +
                    ", a template that only Ansible fills in; nothing was sent. Write the value into the inventory. To "
                    "send the text as it is, mark it with !unsafe there, or pass it through ops.inventory.raw");
  }
}

void check_value(const Value& value) {
  if (const auto* text = value.get_if<std::string>()) {
    if (text->contains(kPlaceholder)) {
      throw Error("secret.placeholder",
                  "the change contains the placeholder <***> of a secret instead of its value; nothing was sent. "
                  "string.format and tostring do not reveal a secret: use ops.secret.format");
    }
    if (!known_templates().empty()) check_templates(*text);
  } else if (const auto* list = value.get_if<ValueList>()) {
    check_filled_in(*list);
  } else if (const auto* map = value.get_if<ValueMap>()) {
    for (const auto& [name, element] : *map) check_value(element);
  }
}

}  // namespace

void refuse_template(const std::string& text, const std::optional<std::string>& origin) {
  const auto [known, is_new] = known_templates().emplace(text, origin);
  if (!origin) known->second.reset();
}

void check_filled_in(const ValueList& arguments) {
  for (const auto& argument : arguments) check_value(argument);
}

}  // namespace opshost
