#pragma once
// One call as one line of text, for plans, reports and messages.
#include <string>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost {

/// Separates a subject from the one inside it: "host a > container web-1".
inline constexpr std::string_view kWithin = " > ";

/// "local.run({"systemctl", "stop", "docker"}, {cwd = "/"})", "Container:stop() on container web-1": for plans and
/// messages.
std::string call_text(const std::string& function, const ValueList& arguments, const std::string& subject);
/// The same for plans and questions: commands are whole, and other texts up to 128 KiB.
std::string whole_call_text(const std::string& function, const ValueList& arguments, const std::string& subject);

}  // namespace opshost
