#pragma once
// LuaCATS stubs for editors (lua-language-server): what `opshost types DIR` writes.
#include <string>
#include <string_view>
#include <vector>

#include "host/cli/help/catalog.hpp"

namespace opshost::docs {

struct GeneratedFile {
  std::string path;  ///< below the folder asked for
  std::string text;
};

/// The folder of the stubs, below DIR; `.luarc.json` points to it.
inline constexpr std::string_view kStubFolder = "types";

/// `.luarc.json`, types/opshost.lua (shared types: durations, sizes, errors) and types/MODULE.lua for each module.
/// `version` is written into each stub.
std::vector<GeneratedFile> stub_files(const Catalog& catalog, std::string_view version);

/// One module's stub.
std::string module_stub(const Catalog& catalog, const ModuleInfo& module, std::string_view version);

/// Types that all stubs use.
std::string shared_stub(std::string_view version);

std::string luarc_json();

/// A type in LuaCATS syntax: "ops.duration", "docker.Container[]", "table<string, string>".
std::string luacats_type(const Catalog& catalog, const Type& type);

}  // namespace opshost::docs
