#pragma once
// The text of `opshost help [NAME]`.
#include <span>
#include <string>
#include <string_view>

#include "host/cli/help/catalog.hpp"
#include "host/cli/help/text.hpp"

namespace opshost::docs {

struct Help {
  bool found = true;  ///< false: unknown name, and `text` suggests similar ones
  std::string text;
};

/// `words` are the arguments after `opshost help`:
///   (none)                 first steps, modules and topics
///   local                  a module
///   local.run, Engine:stop a function or method; "run" alone if it is unambiguous, else a list
///   RunOptions             a record, handle or enumeration
///   error [local.timeout]  one error code, a module's, or all
///   exit codes             a topic
///   kill program           a search in all names and descriptions
Help help(const Catalog& catalog, std::span<const std::string> words, const TextStyle& style);

/// The example script on the first help page; a test runs it.
std::string_view first_script();

/// The built-in topics.
std::span<const Topic> builtin_topics();

}  // namespace opshost::docs
