#pragma once
// Formats help pages: paragraphs and columns, wrapped to a width. Colour comes from a callback.
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace opshost::docs {

enum class Tone { heading, name, type, code };

struct TextStyle {
  std::size_t width = 80;  ///< columns of the terminal, at least 40
  /// Colours a piece of text, after wrapping. Empty: no colour.
  std::function<std::string(Tone, std::string_view)> paint{};
};

/// Wraps `text` to lines of at most `width` columns; a longer word gets its own line.
std::vector<std::string> wrap(std::string_view text, std::size_t width);

/// Collects the lines of a page.
class Page {
 public:
  explicit Page(TextStyle style);

  /// A heading, with a blank line before it.
  void heading(std::string_view text);
  void line(std::string_view text);
  void blank();
  /// One wrapped paragraph, indented by `indent` blanks.
  void paragraph(std::string_view text, std::size_t indent = 0);
  /// Lines without wrapping, indented by `indent` blanks.
  void code(std::string_view text, std::size_t indent = 2);
  /// Paragraphs, "- " lists, "# " headings, code indented by four spaces or fenced.
  void markdown(std::string_view text, std::size_t indent = 0);

  struct Row {
    std::string name;
    std::string type;  ///< if it is empty in every row, the column is left out
    std::string text;
    std::size_t level = 0;  ///< indentation level
  };
  void rows(const std::vector<Row>& rows);

  [[nodiscard]] std::string text() const;

 private:
  [[nodiscard]] std::string painted(Tone tone, std::string_view text) const;
  void row(const Row& row, std::size_t name_width, std::size_t type_width);

  TextStyle style_;
  std::vector<std::string> lines_;
};

}  // namespace opshost::docs
