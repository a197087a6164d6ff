#pragma once
// Words that people know from ansible, kubectl, terraform and the like, and what opshost has instead.
#include <string_view>

namespace opshost {

/// For an option ("--check", "-i"): a part of a sentence; empty: not known. If it begins with an option of opshost, in
/// backticks, it holds only for commands that have this option.
std::string_view habit_of_option(std::string_view option);

/// The same for a command ("apply", "get").
std::string_view habit_of_command(std::string_view command);

}  // namespace opshost
