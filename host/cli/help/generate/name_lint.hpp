#pragma once
// Rules for names, docs and types in declarations, so that all bindings look alike. A violation fails the build.
#include <string>
#include <vector>

#include "host/cli/help/catalog.hpp"

namespace opshost::docs {

/// One line for each violation: "machine.read: parameter \"workdir\": say `cwd`". Beside the synonyms (synonyms.hpp) it
/// checks:
/// - names: functions, parameters, fields and codes in snake_case, types in CamelCase, no Lua keywords, no duplicates
/// - docs: present, without a full stop at the end
/// - errors: every code in `raises` is declared, with meaning and advice
/// - a change or destroy: declares its subject (for a method, the handle is the default); never returns a boolean or an
///   optional, because a failure is an error and "nothing to do" is a success
/// - `find_*` returns an optional, `exists` a boolean or an optional
/// - `wait_*` observes, returns the state it waited for, takes `timeout` and `every`, raises wait.timeout
/// - a waiting function has a timeout, unless its time is a parameter or it waits for functions of the script;
///   timeouts, `grace` and `every` are durations
std::vector<std::string> name_lint(const Catalog& catalog);

}  // namespace opshost::docs
