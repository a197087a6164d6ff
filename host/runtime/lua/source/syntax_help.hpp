#pragma once
#include <string>
#include <string_view>

namespace opshost {

/// LuaJIT's syntax error with a hint if the text is from another language ("~=" instead of "!="), and without secrets
/// that the message may quote.
std::string explained_syntax(std::string message, std::string_view source);

}  // namespace opshost
