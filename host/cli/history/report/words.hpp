#pragma once
// Words and classes that all parts of a report share.
#include <cstddef>
#include <string>

#include "host/cli/history/report/html.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::cli {

/// The beginning and the end of a long text, and between them how much is left out.
std::string shortened(const std::string& text, std::size_t most);

/// The CSS class for the state of a step.
Markup class_of_state(const std::string& state);

/// The state of a step for people. `runs`: the run is in progress.
std::string words_for_state(const std::string& state, bool runs);

/// "2 steps", "1 step".
std::string counted(std::size_t count, const std::string& noun);

/// Adds the message and code of an error in a record.
void add_error(const Value& error, std::size_t most, Html& page);

/// Adds a text of opshost in which `code` stands between backticks.
void add_words(const std::string& words, Html& page);

}  // namespace opshost::cli
