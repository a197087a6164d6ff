#pragma once
// The history of the REPL: a text file that only its owner can read.
#include <string>
#include <vector>

namespace opshost::cli {

class ReplHistory {
 public:
  /// Keeps nothing if there is no folder for the file.
  ReplHistory();

  /// The latest entries of earlier sessions, oldest first. An entry may have several lines.
  [[nodiscard]] std::vector<std::string> earlier() const;
  void add(std::string entry) { typed_.push_back(std::move(entry)); }
  /// Appends the entries of this session to the file. Call it at the end of the session, because a value may turn out
  /// to be a secret later and is then blanked in earlier entries, too. Logs a warning on failure.
  void keep() const;

 private:
  std::string path_;
  std::vector<std::string> typed_;
};

}  // namespace opshost::cli
