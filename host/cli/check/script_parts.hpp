#pragma once
// A script and the libraries that it requires, found in its text without running it.
#include <string>
#include <vector>

#include "host/cli/session.hpp"

namespace opshost::cli {

struct ScriptPart {
  std::string name;  ///< as the user named the script; of a library, its file
  lua::ScriptSource source;
};

/// The script, and all files on disk that it and they require by literal names. Built-in libraries are left out. Throws
/// Error if the script cannot be read; a library that cannot be read is left out.
std::vector<ScriptPart> parts_of(const std::string& script, Runtime& runtime);

/// Options of a session in which `require` also searches the script's own folder, as when it runs.
SessionOptions session_of(const std::string& script);

}  // namespace opshost::cli
