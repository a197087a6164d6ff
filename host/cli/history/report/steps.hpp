#pragma once
#include "host/cli/history/report/html.hpp"
#include "host/cli/history/report/story.hpp"

namespace opshost::cli {

/// Adds the steps as a tree of their groups, in the order in which they began. What failed is open.
void add_steps(const Story& story, Html& page);

/// The steps that did not come to their end, latest first.
std::vector<const journal::Step*> steps_in_trouble(const Story& story);

/// A link to the step, with its path as text.
void add_link(const journal::Step& step, Html& page);

}  // namespace opshost::cli
