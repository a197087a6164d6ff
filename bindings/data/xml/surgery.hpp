#pragma once
// Edits in an XML text: each function returns the changed text. The editor reads it again and compares.
#include <string>
#include <vector>

#include "bindings/data/in_place.hpp"
#include "bindings/data/xml/path.hpp"
#include "bindings/data/xml/tree.hpp"

namespace opshost::data::xml {

/// Throws Error data.unwritable for what XML cannot have: control characters, text that is not UTF-8.
void check_writable(const std::string& value);

/// Replaces the text of an element. Throws Error data.edit if elements or comments stand within it.
std::string with_text(const Source& source, const Element& element, const std::string& value);

/// Replaces or adds an attribute.
std::string with_attribute(const Source& source, const Element& element, const std::string& name,
                           const std::string& value);
std::string without_attribute(const Source& source, const Element& element, const Attribute& attribute);

/// Appends the element of the step `first` of the path to `owner`, with those of the further steps inside it. The last
/// one gets the value. `path` is from path_to_create (search.hpp).
std::string with_elements(const Source& source, const std::vector<Element>& elements, const Element& owner,
                          const Path& path, std::size_t first, const std::string& value);

/// Deletes an element, with its lines if nothing else is there.
std::string without_element(const Source& source, const Element& element);

}  // namespace opshost::data::xml
