#pragma once
// Edits an XML text and keeps every other byte: comments, CDATA, quotes, blanks in tags.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/data/xml/path.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::data::xml {

struct Element;

struct ElementInfo {
  std::string name{};
  std::map<std::string, std::string> attributes{};
  std::optional<std::string> text{};
  std::uint64_t line = 0;
};
OPSHOST_RECORD(ElementInfo, "An element of an XML text", (name, "its name, with its prefix"),
               (attributes, "their values by name, unescaped"),
               (text, "its text, unescaped; nil if there are elements inside it"),
               (line, "the line where it begins, from 1"))

/// A text that is being edited. After each edit the text is read again and compared with what was expected. An edit
/// that would change something else is refused (data.edit), and the text stays as it was.
class Editor {
 public:
  /// Throws Error as read_elements (tree.hpp) does.
  Editor(std::string text, std::string file);
  Editor(const Editor&) = delete;
  Editor& operator=(const Editor&) = delete;
  ~Editor();

  [[nodiscard]] std::string subject() const { return file_.empty() ? "XML" : file_; }
  [[nodiscard]] std::string text() const;

  // A path that more than one element fits is refused: data.duplicate_key.

  /// The text of an element, or the value of an attribute. Throws Error data.mismatch for an element with elements.
  [[nodiscard]] std::optional<std::string> get(const std::vector<std::string>& path) const;
  /// Creates missing elements, with the attributes and children that the path names.
  void set(const std::vector<std::string>& path, const std::string& value);
  /// Does nothing if the path does not exist.
  void erase(const std::vector<std::string>& path);
  /// All elements that fit the path, in the order of the text.
  [[nodiscard]] std::vector<ElementInfo> list(const std::vector<std::string>& path) const;

 private:
  struct Reading;

  [[nodiscard]] const Element* find_only(const Path& path, std::size_t steps) const;
  void create(const Path& wanted, const std::string& value);
  /// Blanks between elements may change. `loose`: the position of the element that may have lost its last one.
  void replace_if_right(std::string text, const std::vector<Element>& expected, std::size_t loose, std::size_t offset);

  std::string mark_;  ///< byte-order mark, kept in front of the text
  std::string file_;
  std::unique_ptr<const Reading> reading_;
};

}  // namespace opshost::data::xml
