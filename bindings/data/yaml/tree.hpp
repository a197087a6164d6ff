#pragma once
// A YAML text as a tree whose nodes know their place in the text. Used for reading, for messages and for edits in
// place.
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "host/runtime/base/text/text_place.hpp"

namespace opshost::data::yaml {

enum class NodeKind : std::uint8_t { scalar, list, map };
enum class Style : std::uint8_t { plain, single_quoted, double_quoted, literal, folded, block, flow };

struct Node;
using Entry = std::pair<const Node*, const Node*>;  ///< a name and its value

struct Node {
  NodeKind kind = NodeKind::scalar;
  Style style = Style::plain;
  bool is_anchored = false;
  bool is_alias_target = false;  ///< an alias refers to this node
  std::string tag{};             ///< as written: "!!str"; empty: none
  std::string text{};            ///< only for scalars
  std::size_t begin = 0;  ///< bytes [begin, end) of the text; for a missing value both are the place where it would be
  std::size_t end = 0;
  std::vector<const Node*> elements{};
  std::vector<Entry> entries{};
};

/// True for the name "<<", which merges other maps. It may occur more than once.
bool is_merge(const Node& name);

/// A use of an alias: another parent for a node.
struct Alias {
  const Node* owner;  ///< the parent map or list
  std::size_t position;
};

struct Comment {
  std::size_t offset;     ///< offset of the "#"
  std::string_view text;  ///< up to the end of the line
};

class Tree {
 public:
  /// Throws Error (host/runtime/json/document_error.hpp); `file` names the text in it. The text has to outlive the
  /// tree.
  Tree(std::string_view text, std::string file, bool allows_duplicates = false);

  [[nodiscard]] std::string_view text() const { return text_; }
  [[nodiscard]] const std::string& file() const { return file_; }
  /// The root of each document.
  [[nodiscard]] const std::vector<const Node*>& documents() const { return documents_; }
  /// True if the value at this position of a map or list is an alias.
  [[nodiscard]] bool is_alias(const Node& owner, std::size_t position) const;

  /// In the order of the text.
  [[nodiscard]] std::vector<Comment> comments() const;

  /// What all conversions of this tree to values have produced together. Aliases multiply it.
  struct Expanded {
    std::size_t values = 0;
    std::size_t bytes = 0;
  };
  [[nodiscard]] Expanded& expanded() const { return expanded_; }

  /// Throws an Error with the place of this node.
  [[noreturn]] void fail(const char* code, const Node& node, const std::string& problem) const;

 private:
  friend class Parser;

  std::string_view text_;
  std::string file_;
  bool allows_duplicates_;  ///< a map may have a name twice
  std::deque<Node> nodes_;
  std::vector<const Node*> documents_;
  std::vector<Alias> aliases_;
  mutable Expanded expanded_;
};

}  // namespace opshost::data::yaml
