#pragma once
// What a shell may complete the word at the cursor to.
#include <string>
#include <vector>

#include "host/cli/completion/position.hpp"
#include "host/cli/session.hpp"

namespace opshost::cli {

class Offers {
 public:
  explicit Offers(const Position& position) : word_(position.word), before_(position.before) {}

  /// Offers the value if it continues the word. One with a character that means something to a shell is left out: it
  /// would stand on the command line as it is.
  void add(const std::string& value, const std::string& about);
  /// The same for the last part of a list: "db1,db".
  void add_to_list(const std::string& value, const std::string& about);
  /// Has the shell offer its files: ":files", ":folders", ":scripts" (Lua files).
  void add_files(const std::string& kind) { text_ += kind + "\t\n"; }

  /// Goes on with the value of a flag: "--hosts=db1".
  void take_off(std::size_t length);
  [[nodiscard]] const std::string& word() const { return word_; }
  /// One a line: the value, a tab, what it is.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string word_;
  std::string before_;
  std::string text_;
};

/// Offers what may stand at that place. Reads files and journals, and touches nothing else.
void offer(const std::vector<Command>& commands, const Position& position, const Modules& modules, Offers& offers);

}  // namespace opshost::cli
