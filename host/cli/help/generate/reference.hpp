#pragma once
// Generates the Markdown reference in docs/reference/, which is committed.
#include <string>
#include <vector>

#include "host/cli/help/catalog.hpp"
#include "host/cli/help/generate/stubs.hpp"

namespace opshost::docs {

/// index.md, a page for each module (local.md), errors.md and exit-codes.md.
std::vector<GeneratedFile> reference_files(const Catalog& catalog);

std::string index_reference(const Catalog& catalog);
std::string module_reference(const Catalog& catalog, const ModuleInfo& module);
std::string error_reference(const Catalog& catalog);
std::string exit_code_reference();

}  // namespace opshost::docs
