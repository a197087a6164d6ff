#pragma once
// What a binding adds to opshost. bindings/NAME/module.cpp defines this function, and the build finds it:
//
//   cli::Binding binding() { return {.modules = {{"http", "Requests to web servers", declare}}}; }
#include <vector>

#include "host/cli/command.hpp"
#include "host/runtime/declare/module_list.hpp"

namespace opshost::cli {

/// Modules for `require`, without those written in Lua.
using Modules = std::vector<lua::ModuleEntry>;

/// A library of others that is linked in.
struct Library {
  const char* name;          ///< "libssh2"
  std::string (*version)();  ///< as the library itself says; its headers, where it has no such function
};

struct Binding {
  Modules modules;
  /// Subcommands that only this binding needs.
  std::vector<Command (*)(const Modules& modules)> commands{};
  std::vector<Library> libraries{};  ///< for `opshost version --libs`
};

/// One for each folder of bindings/ with a module.cpp, sorted by name. cmake/Binding.cmake generates this function.
std::vector<Binding> all_bindings();

}  // namespace opshost::cli
