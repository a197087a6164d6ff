#pragma once
// Compares a script's procedure.define{...} with its functions: undeclared parameters and missing `uses`.
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "host/cli/check/source/scope.hpp"

namespace opshost {

/// One entry of a table in the source.
struct TableEntry {
  Token key{};                     ///< empty for list elements
  std::optional<Token> literal{};  ///< its value, if it is a plain string
};
/// nullopt: the table has a computed key, or is not written at this place.
using WrittenTable = std::optional<std::vector<TableEntry>>;

class SourceProcedure {
 public:
  /// True for the record that procedure.define takes.
  static bool is_defined_by(const Type& type);

  /// Sets `params` or `uses` from the definition.
  void set(std::string_view field, const WrittenTable& table);
  /// Notes a use of `p.name` in `run`.
  void read_parameter(const Token& name, const std::vector<VariableId>& through, bool may_be_caught);
  /// Notes a call of a declared function inside the procedure.
  void call(const FunctionInfo& function, std::size_t offset, const std::vector<VariableId>& through,
            bool may_be_caught);

  /// Reports undeclared parameters and calls. Call it after the whole definition is read.
  void suspect(SourceScope& scope, const SourceNames& names) const;

 private:
  struct Use {
    std::size_t offset;
    std::vector<VariableId> through;
    bool may_be_caught;
    std::string name{};                      ///< the parameter
    const FunctionInfo* function = nullptr;  ///< or the called function
  };

  /// nullopt: not known from the source.
  std::optional<std::vector<std::string>> params_ = std::vector<std::string>();
  std::optional<std::map<std::string, Effect>> uses_;
  std::vector<Use> found_;
};

}  // namespace opshost
