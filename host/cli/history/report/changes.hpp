#pragma once
#include "host/cli/history/report/html.hpp"
#include "host/cli/history/report/story.hpp"

namespace opshost::cli {

/// Adds one change: the call, what became of it, its diff, the output of its command. Texts beyond `most` bytes are
/// shortened.
void add_change(const Story& story, const journal::Change& change, std::size_t most, Html& page);

/// Adds the changes of a plain script, which has no steps.
void add_changes_of_script(const Story& story, Html& page);

/// Adds what a person changed at the prompt of a failed step, and the lines for the shell that were typed there.
void add_typed_changes(const Story& story, Html& page);

/// The length to which a run's texts are shortened, so that a browser can open the page of a run with many changes.
std::size_t longest_text(const Story& story);

}  // namespace opshost::cli
