#pragma once
// Regular expressions for ready steps and templates, on PCRE2.
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "host/runtime/declare/record.hpp"

namespace opshost::data::regex {

struct RegexOptions {
  bool ignore_case = false;
  bool multiline = false;
  bool anchored = false;
  std::int64_t most = 0;
};
OPSHOST_RECORD(RegexOptions, "How to search with a regular expression", (ignore_case, "ignore the case of letters"),
               (multiline, "^ and $ also match at line breaks"), (anchored, "match only at the start"),
               (most, "stop after this many matches; 0: find all"))

struct RegexMatches {
  std::string problem{};
  std::int64_t groups = 0;
  std::map<std::string, std::int64_t> names{};
  std::vector<std::int64_t> bounds{};
};
OPSHOST_RECORD(RegexMatches, "The matches of a regular expression",
               (problem, "why the expression is invalid or too slow; empty: the search has finished"),
               (groups, "how many groups the expression has"), (names, "the numbers of the named groups"),
               (bounds, "first and last byte, from 1, of each match and then of each of its groups; 0, 0: unset"))

/// Finds the matches that do not overlap, as Python's re.finditer does. The text is read as UTF-8 if it is valid, else
/// as bytes. Throws Interrupted (limits.hpp).
RegexMatches find_matches(const std::string& pattern, const std::string& text, const RegexOptions& options);

std::string library_version();

}  // namespace opshost::data::regex
