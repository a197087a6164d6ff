#pragma once
// Checks of paths that all bindings with files share.
#include <string>

namespace opshost::place {

/// Throws Error("usage.argument") for a path that a shell would expand: "~", "~/x", "~anna/x". Taken literally, it
/// would name another file than the script means. `advice`: how to name the home directory instead.
void refuse_tilde(const std::string& path, const char* advice);

/// The advice for a path of this machine.
inline constexpr const char* kLocalHomeAdvice = R"(write os.getenv("HOME") .. "/...")";

}  // namespace opshost::place
