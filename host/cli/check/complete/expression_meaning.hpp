#pragma once
// The declared meaning of an expression at the prompt, without running it.
#include <functional>
#include <string_view>

#include "host/cli/check/source/names.hpp"

namespace opshost {

/// Of `engine:container("web")` the type Container, of `engine:container` the method. `variable` tells the meaning of a
/// variable, or of a field of one ("site.engine"). Unknown: Meaning().
Meaning expression_meaning(std::string_view source, const SourceNames& names,
                           const std::function<Meaning(std::string_view path)>& variable);

}  // namespace opshost
