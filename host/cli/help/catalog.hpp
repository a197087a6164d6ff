#pragma once
// Looks up declarations by name, for the generators in this folder. A view: the modules must outlive it.
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/description.hpp"

namespace opshost::docs {

/// A help page about a subject without a declaration: durations, exit codes, plans.
struct Topic {
  std::string name;     ///< the argument of `opshost help`: exit-codes
  std::string summary;  ///< one line, no full stop
  std::string text;     ///< Markdown: paragraphs, "- " lists, code indented by four spaces
};

class Catalog {
 public:
  /// `common_errors` are those every call may raise ("cancelled"), in addition to the errors of modules.
  Catalog(std::span<const ModuleInfo> modules, std::span<const ErrorInfo> common_errors,
          std::span<const Topic> topics = {});

  [[nodiscard]] std::span<const ModuleInfo> modules() const { return modules_; }
  [[nodiscard]] std::span<const ErrorInfo> common_errors() const { return common_errors_; }
  [[nodiscard]] std::span<const Topic> topics() const { return topics_; }

  [[nodiscard]] const ModuleInfo* module(std::string_view name) const;
  /// `qualified`: "docker.connect", "Container:stop", also "docker.Container:stop" and "docker.Container.stop".
  [[nodiscard]] const FunctionInfo* function(std::string_view qualified) const;
  /// Records, handles and enumerations, by "RunOptions" (all of that name) or "local.RunOptions".
  [[nodiscard]] std::vector<const Type*> types(std::string_view name) const;
  [[nodiscard]] const HandleInfo* handle(const Type& type) const;
  [[nodiscard]] const ErrorInfo* error(std::string_view code) const;
  [[nodiscard]] const Topic* topic(std::string_view name) const;

  /// The named types of a module, in the order of first use. Records and enumerations that several modules declare for
  /// their functions are in the list of each.
  [[nodiscard]] std::vector<const Type*> types_of(const ModuleInfo& module) const;
  /// The module of a named type; empty: none.
  [[nodiscard]] std::string module_of(const Type& type) const;
  /// True if scripts write such values: fields that are not `required` may then be left out.
  [[nodiscard]] bool is_argument(const Type& type) const { return arguments_.contains(&type); }
  /// Functions that take or return the type, directly or inside another.
  [[nodiscard]] std::vector<const FunctionInfo*> users_of(const Type& type) const;

  /// Every name that `opshost help` knows, for "did you mean".
  [[nodiscard]] std::vector<std::string> names() const;
  [[nodiscard]] std::vector<std::string> error_codes() const;

 private:
  void adopt(const ModuleInfo& module, const Type* type);
  /// Lists a type that belongs to another module, too.
  void share(const ModuleInfo& module, const Type* type);
  void adopt_mentioned(const ModuleInfo& module);

  std::span<const ModuleInfo> modules_;
  std::span<const ErrorInfo> common_errors_;
  std::span<const Topic> topics_;
  std::map<const Type*, const ModuleInfo*> owners_;
  std::map<const ModuleInfo*, std::vector<const Type*>> types_;
  std::set<const Type*> arguments_;
};

/// The fields without those that were replaced.
std::vector<Field> current_fields(const Type& record);

/// Functions and methods of a module, functions first, each in the order of declaration.
std::vector<const FunctionInfo*> functions_of(const ModuleInfo& module);

/// True for an enumeration without a name of its own, written as "stop"|"collect" in Lua declarations.
bool is_inline_choice(const Type& type);

/// True for named records, handles and enumerations: each has its own help page and stub class.
bool is_named(const Type& type);

/// True if a caller may leave out such a parameter: it is optional, or a record without required fields.
bool may_be_left_out(const Type& type);

/// Visits `type` and every type inside it once, outer ones first. Stops at handles: their methods are not part of it.
template <class Visit>
void for_each_type(const Type* type, std::set<const Type*>& seen, Visit&& visit) {
  if (type == nullptr || !seen.insert(type).second) return;
  visit(*type);
  for_each_type(type->element, seen, visit);
  for (const Field& field : type->fields) for_each_type(field.type, seen, visit);
  for (const Type* alternative : type->alternatives) for_each_type(alternative, seen, visit);
}

}  // namespace opshost::docs
