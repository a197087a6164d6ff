#pragma once
// Lines for a file that is handed on, such as a saved plan: without what may be a secret. redact() leaves what is only
// in doubt, because a screen has to stay readable.
#include <string>
#include <string_view>

namespace opshost {

/// Reads the words of a command or of a line in order, and knows which of them may be secrets.
class WordsInDoubt {
 public:
  bool may_be_secret(std::string_view word);
  /// True behind a word for credentials: whatever follows may be one.
  [[nodiscard]] bool is_behind_credentials() const { return is_behind_credentials_; }

 private:
  bool is_behind_credentials_ = false;
  bool is_behind_user_ = false;  ///< the word before was `-u`, which takes NAME:PASSWORD
};

/// The line with "***" in place of words that may be secrets.
std::string without_credentials(std::string_view line);

}  // namespace opshost
