#include "host/runtime/base/description.hpp"

#include <algorithm>

namespace opshost {

const char* effect_name(Effect effect) {
  switch (effect) {
    case Effect::observe:
      return "observe";
    case Effect::change:
      return "change";
    case Effect::destroy:
      return "destroy";
  }
  return "observe";
}

std::string FunctionInfo::qualified() const { return owner.empty() ? module + "." + name : owner + ":" + name; }

std::string handles_with(const ModuleInfo& module, std::string_view method) {
  const auto source_of = [&module](const Type& handle) {
    std::string source;
    const auto look = [&](const FunctionInfo& function) {
      // Skip methods of the handle itself: they do not help to get the first one.
      const bool is_its_own = function.owner == handle.name;
      if (function.result == &handle && !is_its_own && source.empty()) source = function.qualified();
    };
    for (const auto& function : module.functions) look(*function);
    for (const auto& other : module.handles) {
      for (const auto& function : other.methods) look(*function);
    }
    return source;
  };
  std::string text;
  for (const auto& handle : module.handles) {
    const bool has_it = std::any_of(handle.methods.begin(), handle.methods.end(),
                                    [&](const auto& known) { return known->name == method; });
    const auto source = has_it ? source_of(*handle.type) : std::string();
    if (!source.empty()) text += (text.empty() ? "a " : ", a ") + handle.type->name + " has one, from " + source;
  }
  return text;
}

}  // namespace opshost
