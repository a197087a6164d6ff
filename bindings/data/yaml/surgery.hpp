#pragma once
// Edits in a YAML text, made for the usual ways to write YAML. The editor checks each result, so an unusual style is
// refused, not damaged.
#include "bindings/data/yaml/editor.hpp"

namespace opshost::data::yaml {

// Each function throws Error data.edit if it cannot find where to edit. A path begins at `root`, one of the
// documents of the tree.

/// Replaces the existing value at `path`.
Edited replaced(const Tree& tree, const Node& root, const Path& path, const Value& value);
/// Appends a name to the map at `path`.
Edited with_entry(const Tree& tree, const Node& root, const Path& path, const std::string& name, const Value& value);
/// Appends an element to the list at `path`.
Edited with_element(const Tree& tree, const Node& root, const Path& path, const Value& value);
/// Deletes the value at `path` with its lines.
Edited without(const Tree& tree, const Node& root, const Path& path);

}  // namespace opshost::data::yaml
