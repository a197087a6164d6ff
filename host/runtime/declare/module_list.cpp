#include "host/runtime/declare/module_list.hpp"

namespace opshost::lua {

Module* ModuleList::find(const std::string& name) {
  for (const auto& module : modules_) {
    if (module->info().name == name) return module.get();
  }
  for (const auto& entry : entries_) {
    if (name != entry.name) continue;
    auto module = std::make_unique<Module>(entry.name, entry.summary);
    entry.declare(*module);
    return modules_.emplace_back(std::move(module)).get();
  }
  return nullptr;
}

Module& ModuleList::declare(const std::string& name, const std::string& summary) {
  if (auto* known = find(name)) return *known;
  return *modules_.emplace_back(std::make_unique<Module>(name, summary));
}

std::vector<std::string> ModuleList::names() const {
  std::vector<std::string> names;
  for (const auto& entry : entries_) names.emplace_back(entry.name);
  return names;
}

std::vector<const ModuleInfo*> ModuleList::declared() const {
  std::vector<const ModuleInfo*> infos;
  for (const auto& module : modules_) infos.push_back(&module->info());
  return infos;
}

}  // namespace opshost::lua
