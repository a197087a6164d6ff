#pragma once
// Whether a call of a run is the one that a saved plan has. planned_form.hpp writes what is compared here.
#include <string>
#include <utility>
#include <vector>

#include "host/runtime/base/value.hpp"

namespace opshost::gate {

struct About;

inline constexpr std::string_view kUnknownValue = "$unknown";
inline constexpr std::string_view kAnySecret = "***";

/// A call without options equals one with an empty table of them.
ValueList without_empty_options(ValueList arguments);
/// The arguments of a call in the run, without the options that stdlib has filled in.
ValueList sent_arguments(ValueList arguments, const std::vector<std::string>& filled);

/// True if the value of the run is the planned one. `planned`: as in the file; `sent`: as it is.
bool fits(const Value& planned, const Value& sent);
/// The planned arguments for a message.
ValueList shown_arguments(const ValueList& planned);

/// The path in the subject; on this machine from the root on.
std::string signed_path(const std::string& subject, const std::string& path);
/// The parameters without secrets. Other values in doubt are there as their SHA-256.
std::vector<std::pair<std::string, std::string>> signed_parameters(const About& about);

}  // namespace opshost::gate
