#pragma once
// Finds the elements that a path leads to, and decides what the missing ones look like.
#include <vector>

#include "bindings/data/xml/path.hpp"
#include "bindings/data/xml/tree.hpp"

namespace opshost::data::xml {

/// The elements that the first `count` steps lead to, in the order of the text. Throws Error:
///
///   usage.argument  the path begins with the root element
///   data.mismatch   the answer depends on an external entity, or on characters that are not decoded
std::vector<const Element*> find_elements(const Source& source, const std::vector<Element>& elements, const Path& path,
                                          std::size_t count);

/// The path with each condition of the steps from `first` on settled as attribute or child, as the text writes such
/// elements. Throws Error usage.argument or data.edit if no new element can match a step below `owner`.
Path path_to_create(const Source& source, const std::vector<Element>& elements, const Element& owner, Path path,
                    std::size_t first);

/// Throws Error data.mismatch if the value at `offset` has characters that are not decoded.
void check_decoded(const Source& source, bool is_undecoded, std::size_t offset);

}  // namespace opshost::data::xml
