#pragma once
// Finds the file library.lua of script libraries. stdlib/internal/library/registry.lua loads them.
#include <string>
#include <vector>

#include "host/runtime/lua/source/script_files.hpp"

namespace opshost::lua {

struct Manifest {
  std::string name;    ///< of the library, and of its directory
  std::string folder;  ///< the searched folder that has this directory; empty: built in
  ScriptSource source;
};

/// The manifests of the library `name` in the order of the search, the built-in one last. An empty name finds those
/// of all libraries. A library.lua that does not require ops.library is an ordinary module.
std::vector<Manifest> find_manifests(const std::string& name, const std::vector<std::string>& folders);

/// The folder that `require` searches first for a script in `folder`. Inside a library that is the folder above the
/// library, so that the script finds the library's modules by their names.
std::string script_root(const std::string& folder);

}  // namespace opshost::lua
