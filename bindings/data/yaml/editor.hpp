#pragma once
// Edits a YAML text and keeps every other byte: comments, order, quotes and indentation.
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "bindings/data/document.hpp"
#include "bindings/data/yaml/tree.hpp"

namespace opshost::data::yaml {

/// A name in a map, or a position in a list, from 1.
using Step = std::variant<std::string, std::size_t>;
using Path = std::vector<Step>;

/// Parses "services.web.ports[2]", or a list of names and positions for names that contain points. Throws Error
/// usage.argument.
Path parse_path(const Value& path);

/// A text after an edit.
struct Edited {
  std::string text{};
  /// The replaced or deleted part of the old text. Only comments inside it may disappear.
  std::size_t own_begin = 0;
  std::size_t own_end = 0;
};

/// A document that is being edited. After each edit the text is parsed again and compared with the expected result,
/// comments included. An edit that is not possible in place is refused (data.edit), and the text stays as it was.
class Editor {
 public:
  /// With `all`, the value of the text is the list of its documents, so a path begins with a position.
  enum class Documents : std::uint8_t { one, all };

  /// Throws Error for invalid YAML, or for several documents where one is expected.
  Editor(std::string text, std::string file, Documents documents = Documents::one);
  Editor(const Editor&) = delete;
  Editor& operator=(const Editor&) = delete;
  ~Editor();

  [[nodiscard]] std::string subject() const { return file_.empty() ? "YAML" : file_; }
  [[nodiscard]] std::string text() const;

  /// The value at a path; nullopt if there is none.
  [[nodiscard]] std::optional<Document> get(const Value& path) const;
  /// Creates missing maps on the way. One position after the end of a list appends.
  void set(const Value& path, const Document& document);
  /// Does nothing if the path does not exist.
  void erase(const Value& path);

 private:
  /// The text and its parsed tree.
  struct Reading;

  /// Parses a path. Throws Error usage.argument if its text splits a name that has points.
  [[nodiscard]] Path steps_of(const Value& path) const;
  /// The document that a path leads into, and the rest of the path.
  [[nodiscard]] std::pair<const Node&, Path> in_document(const Path& path) const;
  /// The text with one more document.
  [[nodiscard]] Edited with_document(const Value& value) const;
  void replace_if_right(Edited edited, const Value& expected);

  std::string mark_;  ///< byte-order mark, kept in front of the text
  std::unique_ptr<const Reading> reading_;
  std::string file_;
  Documents documents_;
};

}  // namespace opshost::data::yaml
