#pragma once
// Refuses changes that would send a placeholder instead of a value: that of a secret, or an Ansible template.
#include <optional>
#include <string>

#include "host/runtime/base/value.hpp"

namespace opshost {

/// From now on a change must not contain this template, "{{ name }}". `origin` names it in the error: "the variable
/// app_root of web1". nullopt allows the template for good. Only for the loop's thread.
void refuse_template(const std::string& text, const std::optional<std::string>& origin);

/// Throws Error secret.placeholder or inventory.template.
void check_filled_in(const ValueList& arguments);

}  // namespace opshost
