#include "host/cli/check/source/procedure.hpp"

#include <algorithm>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/gate/touches_nothing.hpp"

namespace opshost {

namespace {

std::optional<Effect> effect_named(std::string_view name) {
  for (const auto effect : {Effect::observe, Effect::change, Effect::destroy}) {
    if (name == effect_name(effect)) return effect;
  }
  return std::nullopt;
}

std::optional<std::map<std::string, Effect>> read_uses(const WrittenTable& table) {
  if (!table) return std::nullopt;
  std::map<std::string, Effect> uses;
  for (const TableEntry& entry : *table) {
    const auto effect = entry.literal ? effect_named(entry.literal->text) : std::nullopt;
    if (!effect) return std::nullopt;  // procedure.define reports it
    uses.emplace(entry.key.text, *effect);
  }
  return uses;
}

/// False for a module that works through others, such as `keepalived` through ssh hosts: its Lua functions call no
/// function of its own that touches anything.
bool has_subjects(const ModuleInfo& module) {
  const auto touches = [](const auto& function) {
    return !function->is_lua && function->touches != gate::kTouchesNothing;
  };
  return std::any_of(module.functions.begin(), module.functions.end(), touches);
}

/// True if the gate checks `uses` for this function. For functions written in Lua it checks the calls that they make,
/// so only their changes need their own module.
bool passes_gate(const FunctionInfo& function, const SourceNames& names) {
  if (function.module == "ops" || function.module.starts_with("ops.")) return false;
  if (!function.is_lua) return true;
  const ModuleInfo* module = names.module(function.module);
  return function.effect != Effect::observe && module != nullptr && has_subjects(*module);
}

}  // namespace

bool SourceProcedure::is_defined_by(const Type& type) {
  return type.kind == Kind::record && type.name == "Procedure" && type.module == "ops.procedure";
}

void SourceProcedure::set(std::string_view field, const WrittenTable& table) {
  if (field == "uses") uses_ = read_uses(table);
  if (field != "params") return;
  params_.reset();
  if (!table) return;
  params_.emplace();
  for (const TableEntry& entry : *table) params_->emplace_back(entry.key.text);
}

void SourceProcedure::read_parameter(const Token& name, const std::vector<VariableId>& through, bool may_be_caught) {
  found_.push_back(
      {.offset = name.offset, .through = through, .may_be_caught = may_be_caught, .name = std::string(name.text)});
}

void SourceProcedure::call(const FunctionInfo& function, std::size_t offset, const std::vector<VariableId>& through,
                           bool may_be_caught) {
  found_.push_back({.offset = offset, .through = through, .may_be_caught = may_be_caught, .function = &function});
}

void SourceProcedure::suspect(SourceScope& scope, const SourceNames& names) const {
  for (const Use& use : found_) {
    std::optional<Suspicion> problem;
    if (use.function != nullptr && uses_ && passes_gate(*use.function, names)) {
      if (const auto text = gate::undeclared_use(*use.function, *uses_)) problem = Suspicion{.text = *text};
    } else if (use.function == nullptr && params_) {
      problem = names.parameter_problem(*params_, use.name);
    }
    if (problem) problem->may_be_caught = use.may_be_caught;
    scope.suspect(std::move(problem), use.offset, use.through);
  }
}

}  // namespace opshost
