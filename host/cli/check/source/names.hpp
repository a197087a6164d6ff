#pragma once
// The meaning of expressions in a script, according to the declarations, and mistakes in their use.
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "host/cli/check/source/check.hpp"

namespace opshost {

/// A local variable of the script, by its number.
using VariableId = std::size_t;

class SourceProcedure;

struct Meaning {
  const ModuleInfo* module = nullptr;      ///< the table `require` returned
  const FunctionInfo* function = nullptr;  ///< a declared function or method
  const Type* value = nullptr;             ///< a value of that type
  const GlobalInfo* library = nullptr;     ///< a global of Lua: string, os, require
  bool is_counted = false;                 ///< the result of ipairs(value)
  bool is_guess = false;                   ///< guessed from the name alone: ctx
  SourceProcedure* parameters = nullptr;   ///< the parameters argument of a procedure's `run`
  /// The variables it was read from. It is valid only if none of them is assigned again.
  std::vector<VariableId> through{};

  [[nodiscard]] bool is_known() const {
    return module != nullptr || function != nullptr || value != nullptr || library != nullptr || parameters != nullptr;
  }
};

/// A possible finding. It is dropped if one of the variables in `through` is assigned again.
struct Suspicion {
  std::size_t offset = 0;
  std::string text;
  std::string suggestion{};
  std::vector<VariableId> through{};
  bool is_mistake = true;
  bool may_be_caught = false;
  bool is_old_name = false;
  std::string field{};      ///< a field of a result; the finding is dropped if the script assigns such a field anywhere
  bool is_missing = false;  ///< no declaration has the name
};

/// Looks up declarations by their names in scripts.
class SourceNames {
 public:
  explicit SourceNames(const KnownNames& known) : known_(known) {}

  /// nullptr: not declared.
  [[nodiscard]] const ModuleInfo* module(std::string_view name) const;
  /// The problem of `require "name"`; nullopt: no certain one.
  [[nodiscard]] std::optional<Suspicion> module_problem(std::string_view name) const;

  /// The meaning of `x.name` for a module x.
  [[nodiscard]] Meaning member(const ModuleInfo& module, std::string_view name) const;
  [[nodiscard]] std::optional<Suspicion> member_problem(const ModuleInfo& module, std::string_view name) const;

  /// The method `x:name()` of a handle x.
  [[nodiscard]] const FunctionInfo* method(const Type& handle, std::string_view name) const;
  [[nodiscard]] std::optional<Suspicion> method_problem(const Type& handle, std::string_view name) const;

  /// The problem of `{name = ...}` where this record is expected.
  [[nodiscard]] std::optional<Suspicion> field_problem(const Type& record, std::string_view name) const;
  /// The problem of `result.name` for the result of a call.
  [[nodiscard]] std::optional<Suspicion> result_problem(const Type& record, std::string_view name) const;
  /// The problem of `result:name()` for a result that is data, not a handle.
  [[nodiscard]] Suspicion data_method_problem(const Type& record, std::string_view name) const;
  /// The problem of `p.name` in a procedure with these parameters.
  [[nodiscard]] std::optional<Suspicion> parameter_problem(const std::vector<std::string>& params,
                                                           std::string_view name) const;
  /// The handle type with this name; nullptr: none.
  [[nodiscard]] const Type* handle_named(std::string_view name) const;
  [[nodiscard]] std::string literal_problem(const Type& type, std::string_view literal, std::string_view name) const;

  [[nodiscard]] const GlobalInfo* global(std::string_view name) const;
  /// The problem of an unknown global `name`. `locals`, which are in scope, may be suggested.
  [[nodiscard]] Suspicion global_problem(std::string_view name, std::vector<std::string> locals) const;
  /// The problem of a call `library.name(...)`; nullopt: the function exists.
  [[nodiscard]] std::optional<Suspicion> library_problem(const GlobalInfo& library, std::string_view name) const;

 private:
  [[nodiscard]] const HandleInfo* handle(const Type& type) const;
  [[nodiscard]] std::vector<std::string> members(const ModuleInfo& module) const;
  [[nodiscard]] const RemovedName* removed(std::string_view name) const;

  const KnownNames& known_;
};

/// The type of a record's field; nullptr: no such field.
const Type* field_type(const Type& record, std::string_view name);
/// The meaning of a value of this type. Known for handles, records (also optional ones), lists and streams.
Meaning meaning_of(const Type* type);
/// The meaning of an element when iterating.
Meaning meaning_of_element(const Meaning& iterated);

}  // namespace opshost
