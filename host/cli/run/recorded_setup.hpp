#pragma once
// Gives a process that continues a run the Lua files, the hosts and the options of the run.
#include <string>
#include <vector>

#include "host/cli/run/checkout.hpp"
#include "host/cli/session.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// `given` with the script folders, --memory, --jit and --unsafe-lua of the run's last process. Folders of `given` are
/// searched first. A journal without a record of its setup shows the folders by the names of its files. Throws Error.
SessionOptions with_recorded_setup(SessionOptions given, const journal::RunFolder& run, const Checkout& checkout);

struct FileDifferences {
  std::vector<std::string> edited;     ///< they have another content, replace a file of the run, or are a new site.lua
  std::vector<std::string> missing;    ///< deleted, and not found with the same content in another script folder
  std::vector<std::string> libraries;  ///< journal::changed_libraries
};

/// Compares the Lua files of the run with those that `folders` and this opshost have now.
FileDifferences compare_files(journal::RunJournal& run, const std::vector<std::string>& folders,
                              const Checkout& checkout);

/// Selects the run's inventory. A run keeps its hosts; with `accepts_edits` the given inventory corrects their
/// connection details. Returns fields for the request of procedure/main.lua. Throws Error("procedure.refused").
ValueMap take_on_hosts(journal::RunJournal& run, const InventoryChoice& given, bool accepts_edits,
                       const Checkout& checkout);

}  // namespace opshost::cli
