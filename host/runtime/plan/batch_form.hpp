#pragma once
// The calls of ctx:batches in a saved plan. The plan has only the first batch, so the plan and the run both replace
// numbers and bound values by placeholders before they are compared.
#include <string>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost::gate::batch_form {

/// The field of a planned change that has this form.
inline constexpr const char* kField = "in_batches";

/// The text with its secrets masked, and "<number>" for each number. The digits in a name such as "orders_2", in an
/// IP address and in the server of a URL stay.
std::string text(const std::string& original);
/// The same for the path at the end of a subject. The machine before it stays.
std::string subject(const std::string& original, const std::string& path);

/// Replaces the bound values and the numbers, but leaves the texts to PlannedForm, which finds unknown values in them.
ValueList planned_arguments(std::string_view function, ValueList arguments);
/// Replaces the numbers in the texts, too.
ValueList sent_arguments(std::string_view function, ValueList arguments);

}  // namespace opshost::gate::batch_form
