#pragma once
// Output of programs, shortened for messages.
#include <string>
#include <string_view>

namespace opshost {

/// Untrusted text as one line that is safe for a terminal; after `limit` bytes it is cut and ends in "...".
std::string one_line(std::string_view text, std::size_t limit);

/// The last non-empty lines of stderr, or else of stdout: "; stderr: a | b | c".
std::string what_it_wrote(std::string_view output, std::string_view errors);

/// The last non-empty lines of both streams: "; stderr: a | b; stdout: c". For the commands of scripts. opshost's own
/// commands use what_it_wrote, because their stdout may be the content of a file.
std::string what_it_wrote_to_both(std::string_view output, std::string_view errors);

}  // namespace opshost
