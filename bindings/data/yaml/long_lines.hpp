#pragma once
// libfyaml reads a line with brackets to its end before it reports anything of it, in quadratic time for open
// brackets. Neither the limits of the tree nor an interrupt can stop it there, so such lines are checked before.
#include <string>
#include <string_view>

namespace opshost::data::yaml {

/// Throws Error data.limit for a line with a million values, and for far too many open brackets in a line or in all.
void check_long_lines(std::string_view text, const std::string& file);

}  // namespace opshost::data::yaml
