#pragma once
// The words that options of a run take: for the check of a command line, and for Tab.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/error.hpp"

namespace opshost::cli {

/// Empty: the option takes other values.
inline std::vector<std::string> choices_of(std::string_view option) {
  if (option == "--on-failure") return {"stop", "ask", "rollback", "repl"};
  if (option == "--in-doubt") return {"retry", "skip", "stop"};
  if (option == "--obstacles") return {"stop", "keep", "restore", "revert"};
  if (option == "--if-locked") return {"stop", "beside", "replace"};
  return {};
}

/// Returns the word. Throws Error("usage.option") if the option does not take it.
inline std::string checked_choice(const std::string& option, const std::string& word) {
  const auto choices = choices_of(option);
  if (std::ranges::contains(choices, word)) return word;
  std::string listed;
  for (const auto& choice : choices)
    listed += (listed.empty() ? "" : choice == choices.back() ? " or " : ", ") + choice;
  throw Error("usage.option", option + " takes " + listed + ", got \"" + word + "\"");
}

}  // namespace opshost::cli
