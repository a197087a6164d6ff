#pragma once
// The lines of a session as a script that runs.
#include <set>
#include <string>
#include <vector>

namespace opshost::cli {

class ReplScript {
 public:
  struct Line {
    std::string text;            ///< as it was typed
    bool is_expression = false;  ///< it has a value by itself
    std::size_t values = 0;      ///< that were shown
    bool is_done = true;         ///< false: it failed
  };

  void add(Line line) { lines_.push_back(std::move(line)); }
  /// A line for the shell, without its "!".
  void add_shell_line(const std::string& line, int exit_code);

  /// The script: it declares the variables and requires the modules. Lines that failed are comments. A person is asked
  /// for secrets that were typed.
  [[nodiscard]] std::string text(const std::set<std::string>& variables, const std::vector<std::string>& modules) const;

 private:
  std::vector<Line> lines_;
};

}  // namespace opshost::cli
