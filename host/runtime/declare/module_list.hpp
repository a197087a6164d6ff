#pragma once
// The declared modules of a run: bindings, and modules of stdlib.
#include <lua.hpp>
#include <memory>
#include <string>
#include <vector>

#include "host/runtime/declare/module.hpp"

namespace opshost::lua {

/// A module for `require`, declared when it is first required.
struct ModuleEntry {
  const char* name;
  const char* summary;
  void (*declare)(Module& module);
};

class ModuleList {
 public:
  explicit ModuleList(std::vector<ModuleEntry> entries) : entries_(std::move(entries)) {}

  /// The module of that name: a binding, or a module that stdlib has already declared. nullptr: none.
  Module* find(const std::string& name);
  /// The module that a stdlib file declares; created on first use.
  Module& declare(const std::string& name, const std::string& summary);
  /// The names of the bindings, declared or not.
  [[nodiscard]] std::vector<std::string> names() const;
  /// Every module declared so far, in order.
  [[nodiscard]] std::vector<const ModuleInfo*> declared() const;

  static ModuleList& of(lua_State* state) { return *context_of(state).modules; }

 private:
  std::vector<ModuleEntry> entries_;
  std::vector<std::unique_ptr<Module>> modules_;
};

}  // namespace opshost::lua
