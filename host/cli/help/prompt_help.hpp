#pragma once
// The help of the prompt, `opshost repl`.
#include <string>
#include <string_view>

#include "host/cli/help/catalog.hpp"
#include "host/cli/help/text.hpp"

namespace opshost::docs {

/// The topic "prompt", as Markdown.
std::string_view prompt_text();

/// What `help` shows at the prompt: a screen of 24 rows has room for it.
std::string prompt_help(const Catalog& catalog, const TextStyle& style);

/// A help page for the prompt: `opshost eval 'require("ssh").x'` becomes `ssh.x`.
std::string as_prompt_lines(const std::string& page);

}  // namespace opshost::docs
