#include "host/cli/check/source/names.hpp"

#include <algorithm>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/result_fields.hpp"

namespace opshost {
namespace {

std::string in_quotes(std::string_view name) { return '"' + std::string(name) + '"'; }

/// `did you mean "x"?`, or an empty text.
std::string suggestion(std::string_view name, std::span<const std::string> candidates) {
  const auto nearest = nearest_name(name, candidates);
  return nearest ? "did you mean " + in_quotes(*nearest) + "?" : std::string();
}

/// The remark about a name that was replaced; nullopt: it was not.
std::optional<Suspicion> old_name(std::string_view name, const std::string& owner, const std::string& replaced_by) {
  if (replaced_by.empty()) return std::nullopt;
  return Suspicion{.text = in_quotes(name) + " of " + owner + " is an old name, which still works",
                   .suggestion = "new scripts use " + in_quotes(replaced_by),
                   .is_mistake = false,
                   .is_old_name = true};
}

const Type& without_optional(const Type& type) {
  return type.kind == Kind::optional && type.element != nullptr ? *type.element : type;
}

}  // namespace

const ModuleInfo* SourceNames::module(std::string_view name) const {
  const auto found = std::find_if(known_.modules.begin(), known_.modules.end(),
                                  [&](const ModuleInfo& module) { return module.name == name; });
  return found == known_.modules.end() ? nullptr : &*found;
}

std::optional<Suspicion> SourceNames::module_problem(std::string_view name) const {
  if (module(name) != nullptr || global(name) != nullptr) return std::nullopt;
  if (const RemovedName* gone = removed(name)) {
    return Suspicion{.text = "there is no " + in_quotes(name) + " here",
                     .suggestion = "use " + std::string(gone->instead)};
  }
  if (!known_.is_module || known_.is_module(name)) return std::nullopt;
  std::vector<std::string> names;
  for (const ModuleInfo& module : known_.modules) names.push_back(module.name);
  return Suspicion{
      .text = "unknown module " + in_quotes(name), .suggestion = suggestion(name, names), .is_missing = true};
}

std::vector<std::string> SourceNames::members(const ModuleInfo& module) const {
  std::vector<std::string> names;
  for (const auto& function : module.functions) names.push_back(function->name);
  for (const HandleInfo& handle : module.handles) {
    if (handle.type != nullptr) names.push_back(handle.type->name);
  }
  for (const Type* type : module.types) names.push_back(type->name);
  if (const auto values = known_.module_values.find(module.name); values != known_.module_values.end()) {
    names.insert(names.end(), values->second.begin(), values->second.end());
  }
  // Submodules such as ops.inventory are also fields of ops.
  const std::string prefix = module.name + ".";
  for (const ModuleInfo& other : known_.modules) {
    if (other.name.starts_with(prefix)) names.push_back(other.name.substr(prefix.size()));
  }
  return names;
}

Meaning SourceNames::member(const ModuleInfo& module, std::string_view name) const {
  Meaning meaning;
  for (const auto& function : module.functions) {
    if (function->name == name) meaning.function = function.get();
  }
  return meaning;
}

std::optional<Suspicion> SourceNames::member_problem(const ModuleInfo& module, std::string_view name) const {
  if (const FunctionInfo* function = member(module, name).function)
    return old_name(name, module.name, function->replaced_by);
  const std::vector<std::string> names = members(module);
  if (std::find(names.begin(), names.end(), name) != names.end()) return std::nullopt;
  return Suspicion{.text = in_quotes(module.name) + " has no function " + in_quotes(name),
                   .suggestion = suggestion(name, names),
                   .is_missing = true};
}

const HandleInfo* SourceNames::handle(const Type& type) const {
  for (const ModuleInfo& module : known_.modules) {
    for (const HandleInfo& handle : module.handles) {
      if (handle.type == &type) return &handle;
    }
  }
  return nullptr;
}

const FunctionInfo* SourceNames::method(const Type& type, std::string_view name) const {
  const HandleInfo* found = handle(type);
  if (found == nullptr) return nullptr;
  for (const auto& method : found->methods) {
    if (method->name == name) return method.get();
  }
  return nullptr;
}

std::optional<Suspicion> SourceNames::method_problem(const Type& type, std::string_view name) const {
  const HandleInfo* found = handle(type);
  // All handles have `close`, which is not declared.
  if (found == nullptr || name == "close" || method(type, name) != nullptr) return std::nullopt;
  std::vector<std::string> names;
  for (const auto& method : found->methods) names.push_back(method->name);
  return Suspicion{.text = "a " + type.name + " has no method " + in_quotes(name),
                   .suggestion = suggestion(name, names),
                   .is_missing = true};
}

std::optional<Suspicion> SourceNames::field_problem(const Type& record, std::string_view name) const {
  std::vector<std::string> names;
  for (const Field& field : record.fields) {
    if (field.name == name) return old_name(name, record.name, field.replaced_by);
    if (field.replaced_by.empty()) names.push_back(field.name);
  }
  Suspicion problem{.text = "unknown field " + in_quotes(name) + " of " + record.name,
                    .suggestion = suggestion(name, names),
                    .is_missing = true};
  constexpr std::size_t kMostListed = 12;
  if (!problem.suggestion.empty() || names.empty() || names.size() > kMostListed) return problem;
  problem.suggestion = "it has ";
  for (const std::string& known : names) problem.suggestion += (known == names.front() ? "" : ", ") + known;
  return problem;
}

std::optional<Suspicion> SourceNames::result_problem(const Type& record, std::string_view name) const {
  if (field_type(record, name) != nullptr) return field_problem(record, name);
  const auto meant = lua::meant_field(record, name);
  return Suspicion{
      .text = "a " + record.name + " has no field " + in_quotes(name),
      .suggestion = meant ? "did you mean " + in_quotes(*meant) + "?" : std::string(),
      .is_mistake = meant.has_value(),  // without a similar name, the script may test values of several types
      .field = std::string(name),
      .is_missing = true};
}

Suspicion SourceNames::data_method_problem(const Type& record, std::string_view name) const {
  Suspicion found{.text = "a " + record.name + " is plain data and has no method " + in_quotes(name),
                  .field = std::string(name)};
  for (const ModuleInfo& module : known_.modules) {
    if (found.suggestion.empty()) found.suggestion = handles_with(module, name);
  }
  return found;
}

std::optional<Suspicion> SourceNames::parameter_problem(const std::vector<std::string>& params,
                                                        std::string_view name) const {
  if (std::find(params.begin(), params.end(), name) != params.end()) return std::nullopt;
  return Suspicion{.text = "the procedure declares no parameter " + in_quotes(name),
                   .suggestion = suggestion(name, params)};
}

const Type* SourceNames::handle_named(std::string_view name) const {
  for (const ModuleInfo& module : known_.modules) {
    for (const HandleInfo& handle : module.handles) {
      if (handle.type != nullptr && handle.type->name == name) return handle.type;
    }
  }
  return nullptr;
}

std::string SourceNames::literal_problem(const Type& type, std::string_view literal, std::string_view name) const {
  return known_.literal_problem ? known_.literal_problem(type, literal, name) : std::string();
}

const GlobalInfo* SourceNames::global(std::string_view name) const {
  const auto found = std::find_if(known_.globals.begin(), known_.globals.end(),
                                  [&](const GlobalInfo& global) { return global.name == name; });
  return found == known_.globals.end() ? nullptr : &*found;
}

const RemovedName* SourceNames::removed(std::string_view name) const {
  const auto found = std::find_if(known_.removed.begin(), known_.removed.end(),
                                  [&](const RemovedName& gone) { return gone.name == name; });
  return found == known_.removed.end() ? nullptr : &*found;
}

Suspicion SourceNames::global_problem(std::string_view name, std::vector<std::string> locals) const {
  if (const RemovedName* gone = removed(name)) {
    return {.text = "there is no " + in_quotes(name) + " here", .suggestion = "use " + std::string(gone->instead)};
  }
  Suspicion problem{.text = "unknown global " + in_quotes(name)};
  if (module(name) != nullptr) {
    problem.suggestion = "write local " + std::string(name) + " = require " + in_quotes(name) + " first";
    return problem;
  }
  for (const GlobalInfo& global : known_.globals) locals.emplace_back(global.name);
  problem.suggestion = suggestion(name, locals);
  return problem;
}

std::optional<Suspicion> SourceNames::library_problem(const GlobalInfo& library, std::string_view name) const {
  const auto& fields = library.fields;
  if (fields.empty() || std::find(fields.begin(), fields.end(), name) != fields.end()) return std::nullopt;
  const std::string full = std::string(library.name) + "." + std::string(name);
  if (const RemovedName* gone = removed(full)) {
    return Suspicion{.text = "there is no " + in_quotes(full) + " here",
                     .suggestion = "use " + std::string(gone->instead)};
  }
  const std::vector<std::string> names(fields.begin(), fields.end());
  return Suspicion{.text = in_quotes(library.name) + " has no function " + in_quotes(name),
                   .suggestion = suggestion(name, names)};
}

const Type* field_type(const Type& record, std::string_view name) {
  const auto found =
      std::find_if(record.fields.begin(), record.fields.end(), [&](const Field& field) { return field.name == name; });
  return found == record.fields.end() ? nullptr : found->type;
}

Meaning meaning_of(const Type* type) {
  Meaning meaning;
  if (type == nullptr) return meaning;
  const Type& inner = without_optional(*type);
  const bool is_followed = inner.kind == Kind::handle || inner.kind == Kind::record || inner.kind == Kind::list ||
                           inner.kind == Kind::stream;
  if (is_followed) meaning.value = &inner;
  return meaning;
}

Meaning meaning_of_element(const Meaning& iterated) {
  Meaning meaning = iterated.value == nullptr ? Meaning() : meaning_of(iterated.value->element);
  meaning.through = iterated.through;
  return meaning;
}

}  // namespace opshost
