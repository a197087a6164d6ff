#pragma once
// Search in the help, for users who do not know the exact name, or only what they want to do.
#include <span>
#include <string>
#include <vector>

#include "host/cli/help/catalog.hpp"
#include "host/cli/help/text.hpp"

namespace opshost::docs {

/// What mentions every word, the best match first: procedures, functions, types, topics, errors. A word also matches a
/// longer one that begins with it, and words of the same meaning ("upload": copy). Ignores case, and words that say
/// nothing ("who has the"). If no function and no procedure has every word, those named after the first one are added.
/// A single word of one or two letters is only searched in names. Fields of types only if nothing else matches.
std::vector<Page::Row> search(const Catalog& catalog, std::span<const std::string> words);

/// A task and the line that does it, from the topics.
struct Recipe {
  std::string task;  ///< "Upload a file; `get` downloads one"
  std::string code;  ///< "opshost eval '...'"
};
/// The recipes whose task mentions every word.
std::vector<Recipe> recipes(const Catalog& catalog, std::span<const std::string> words);

/// All fields with that name: "ReplicaStatus.lag", and the functions that return them.
std::vector<Page::Row> fields_named(const Catalog& catalog, std::string_view name);

}  // namespace opshost::docs
