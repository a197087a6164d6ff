#pragma once
#include "host/runtime/lua/vm.hpp"

namespace opshost::cli {

/// Like find_named_script (session.hpp), for a script that is only read.
lua::ScriptSource find_script_source(const std::string& name, lua::Vm& vm);

}  // namespace opshost::cli
