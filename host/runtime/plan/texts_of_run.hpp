#pragma once
// Texts of a plan that its run replaces by others: the result of a change before, the name of a temporary file.
#include <string>
#include <string_view>
#include <vector>

namespace opshost::gate {

/// False for a text that others may have by accident: a port, a pid, a version.
bool is_distinct(const std::string& text);

class TextsOfRun {
 public:
  /// `unknowns`: names of unknown values, which a text has as "<name>". `differing`: distinct texts, as the plan has
  /// them.
  TextsOfRun(const std::vector<std::string>& unknowns, const std::vector<std::string>& differing);

  struct Found {
    std::vector<std::string> parts{};  ///< what stands around them; a single one: there are none
    std::vector<std::string> names{};
  };
  /// `whole`: further texts, of which the text is one or has none.
  [[nodiscard]] Found find_in(std::string_view text, const std::vector<std::string>& whole = {}) const;

 private:
  struct Mark {
    std::string text;
    std::string name;
  };
  [[nodiscard]] const Mark* mark_at(std::string_view text) const;

  std::vector<Mark> marks_;  ///< sorted by their texts
  std::string beginnings_;   ///< the first character of each
};

}  // namespace opshost::gate
