#pragma once
// HTML in which no text of a server can become markup.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace opshost::cli {

/// A piece of markup. Only literals of this program can be one: the constructor runs at compile time.
class Markup {
 public:
  consteval Markup(const char* literal) : text_(literal) {}
  [[nodiscard]] constexpr std::string_view text() const { return text_; }

 private:
  std::string_view text_;
};

class Html {
 public:
  enum class Lines : std::uint8_t {
    escaped,  ///< one line: a line break is shown as \n
    kept,     ///< for <pre>: line breaks and tabs are kept
  };

  Html& markup(Markup literal);
  /// The only way in for text that is not a literal. It is safe in elements and in quoted attributes: markup is
  /// escaped, secrets are blanked, and characters that are invisible, move or reorder text are shown by their bytes
  /// (\x1b).
  Html& text(std::string_view text, Lines lines = Lines::escaped);
  Html& number(std::size_t value);
  /// A text between two pieces of markup.
  Html& put(Markup open, std::string_view text, Markup close);

  [[nodiscard]] const std::string& written() const { return html_; }

 private:
  std::string html_;
};

/// The value of a Content-Security-Policy that allows this style and nothing else: no script, no font, no request.
std::string policy_for(Markup style);

}  // namespace opshost::cli
