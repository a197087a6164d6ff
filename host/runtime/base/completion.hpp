#pragma once
// Completions of the text before the cursor.
#include <cstddef>
#include <string>
#include <vector>

namespace opshost {

struct Completion {
  std::size_t typed = 0;             ///< length of the prefix that is already typed, in bytes
  std::vector<std::string> names{};  ///< in the order to show them
  std::vector<std::string> notes{};  ///< what each name is, for the list; may be empty
  std::string about{};               ///< what is typed here, for who asks where nothing can be completed
};

}  // namespace opshost
