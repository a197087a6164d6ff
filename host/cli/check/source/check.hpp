#pragma once
// Static analysis for `opshost check FILE`: misspelt modules, functions, options and globals.
//
// It reports a mistake only if it is certain. It ignores names that it cannot follow (a parameter, a variable assigned
// twice, a computed key) and all globals of a file that changes its environment (_G, setfenv, module). Syntax errors
// are reported by the loader; a script with one gets no findings.
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/description.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"

namespace opshost {

struct SourceFinding {
  std::size_t line = 1;
  std::size_t column = 1;    ///< from 1, in characters
  std::string text;          ///< unknown field "timout" of ReadOptions
  std::string suggestion{};  ///< did you mean "timeout"?; may be empty
  /// False: only a suspicion; the code may be intended.
  bool is_mistake = true;
  /// True: a name that was replaced. It works as before.
  bool is_old_name = false;
  /// True: the code is in a function passed to pcall or to a function of the script, which may catch the error.
  bool may_be_caught = false;
  /// True: no declaration has the name. A newer opshost may have it.
  bool is_missing = false;

  /// True if a run that reaches this code fails there.
  [[nodiscard]] bool ends_run() const { return is_mistake && !may_be_caught; }

  /// file:3:12: unknown field "timout" of ReadOptions; did you mean "timeout"?
  [[nodiscard]] std::string located(std::string_view file) const;
};

/// The names that a script may use.
struct KnownNames {
  std::span<const ModuleInfo> modules{};
  /// Other names of a module, beside functions and types: {"ops", {"args", "null"}}.
  std::map<std::string, std::vector<std::string>> module_values{};
  /// True if `require` finds a module without a declaration: a file beside the script. Empty: no module is reported as
  /// unknown.
  std::function<bool(std::string_view)> is_module{};
  /// The argument error for a literal (source text) where a type is expected; empty: no error. `name` is the argument's
  /// or field's. An empty function: literals are not checked.
  std::function<std::string(const Type& type, std::string_view literal, std::string_view name)> literal_problem{};
  std::span<const GlobalInfo> globals = global_names();
  std::span<const RemovedName> removed = removed_names();
};

/// The modules in `require` calls with a literal name.
std::vector<std::string> required_modules(std::string_view source);

/// All findings, in source order.
std::vector<SourceFinding> check_source(std::string_view source, const KnownNames& known);

}  // namespace opshost
