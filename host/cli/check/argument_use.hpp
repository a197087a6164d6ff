#pragma once
// What a script may do with the words after its name, judged by its source and that of its modules.
#include <set>
#include <string>

#include "host/runtime/lua/vm.hpp"

namespace opshost::cli {

struct ArgumentUse {
  bool may_be_procedure = false;
  bool is_procedure = false;      ///< the file itself defines one; then `may_read` is not determined
  bool may_read = false;          ///< through `...`, ops.args, or code that is chosen at run time
  bool declares_options = false;  ///< it is a plain script with a call of ops.options
  /// The flags of its parameters, as far as the source shows them: "--days" for `days = param.integer`.
  std::set<std::string> flags{};
};

/// `vm` has the folders in which `require` searches.
ArgumentUse argument_use_of(const std::string& text, const lua::Vm& vm);

}  // namespace opshost::cli
