#pragma once
// The elements of an XML text with their places in it. expat checks the text and finds the places.
#include <string>
#include <string_view>
#include <vector>

#include "bindings/data/in_place.hpp"

namespace opshost::data::xml {

struct Attribute {
  std::string_view name{};
  std::string value{};          ///< unescaped
  std::size_t begin = 0;        ///< of its name
  std::size_t value_begin = 0;  ///< behind the opening quote
  std::size_t value_end = 0;    ///< of the closing quote
  bool is_undecoded = false;    ///< see Encoding::Kind::undecoded
};

struct Element {
  std::string_view name{};  ///< with its prefix
  std::size_t depth = 0;    ///< 0 for the root
  std::vector<Attribute> attributes{};
  std::string text{};  ///< its own text, unescaped, without that of inner elements

  std::size_t begin = 0;
  std::size_t tag_end = 0;      ///< behind the start tag
  std::size_t content_end = 0;  ///< of the end tag's beginning; equals `end` for <name/>
  std::size_t end = 0;
  std::size_t next = 0;  ///< the position in Tree::elements() of the first element behind this one

  std::size_t text_begin = 0;  ///< where its text stands; an empty range if there is none
  std::size_t text_end = 0;
  bool is_text_split = false;                     ///< something else stands within the text: an element, a comment
  bool is_undecoded = false;                      ///< of its text; see Encoding::Kind::undecoded
  std::size_t external = std::string_view::npos;  ///< of a reference in it to an entity in another file

  [[nodiscard]] bool is_empty_tag() const { return tag_end == end; }
  /// nullptr: none.
  [[nodiscard]] const Attribute* attribute(std::string_view wanted) const;
};

/// Reads the elements in the order of their start tags. The text of `source` must outlive them. Throws Error:
///
///   data.syntax  not well-formed; an unknown encoding; entities that are unknown or contain elements; default values
///   of
///                attributes. A DTD or an entity in another file is not loaded.
///   data.limit   see limits.hpp; more than 1000 entities, or entities that expand to much more than the text
std::vector<Element> read_elements(const Source& source);

/// Throws Error data.mismatch if a part of the element's content is in another file.
void check_complete(const Source& source, const Element& element);

}  // namespace opshost::data::xml
