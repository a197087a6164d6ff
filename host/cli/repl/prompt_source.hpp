#pragma once
// Lua as people type it at the prompt.
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "host/cli/repl/editor/line_view.hpp"

namespace opshost {

/// The text as Lua: `local.run` becomes the module of that name, and variables that are `local` outside of every block
/// become variables of the session, because they would end with their line. Lines keep their numbers.
std::string prompt_source(std::string_view typed);

/// True if the text ends inside of a quoted string, which no further line can close.
bool ends_in_quotes(std::string_view text);

/// The indentation that the last line should have: two blanks for each line that opened a block or bracket. nullopt: it
/// is inside of a long string or comment.
std::optional<std::size_t> indentation(std::string_view text);

/// Keywords, strings and comments in their styles.
std::vector<StyledText> painted_source(std::string_view text);

}  // namespace opshost
