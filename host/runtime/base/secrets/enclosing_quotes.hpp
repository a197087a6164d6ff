#pragma once
// Output quotes texts that end in the middle of an assignment, such as the step "line app.conf password=". The quote
// after that "=" opens no value. Taken for one, it would hide the rest of a report and break its JSON.
#include <cstddef>
#include <string_view>
#include <vector>

#include "host/runtime/base/secrets/unescape.hpp"

namespace opshost {

/// Tracks which quotes are open in a line. Positions must not decrease between calls, which keeps the time linear.
class EnclosingQuotes {
 public:
  explicit EnclosingQuotes(std::string_view text) : text_(text) {}

  /// Where a quoted value really ends. `opening`: its quote, or the first backslash before it. `content`: the range up
  /// to the next such quote, or to the end of the text.
  std::size_t end_of_value(std::size_t opening, TextRange content);

 private:
  struct Quote {
    char mark;
    int depth;  ///< how often it was escaped
    bool operator==(const Quote&) const = default;
  };

  [[nodiscard]] Quote quote_at(std::size_t at) const;
  [[nodiscard]] bool closes_open_quote(std::size_t at) const;
  [[nodiscard]] bool is_delimiter(std::size_t at) const;
  void advance(std::size_t end);

  std::string_view text_;
  std::size_t position_ = 0;
  std::vector<Quote> open_;  ///< at position_, the outermost first
};

}  // namespace opshost
