#include "host/cli/history/host_records.hpp"

#include "host/cli/natives/front_end.hpp"
#include "host/cli/project.hpp"
#include "host/cli/session.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::cli {

void end_host_records(const journal::RunFolder& folder, const Modules& modules) {
  if (journal::is_given_up(folder)) return;
  try {
    const auto start = journal::read_first(folder);
    const auto* uses = start ? start->field("uses") : nullptr;
    if (uses == nullptr || uses->field("ssh") == nullptr) return;
    (void)use_project(std::nullopt, modules);
    InventoryChoice inventory;
    // An inventory may be a program, so a fetched journal does not choose it.
    const auto* recorded = journal::fetched_records(folder) > 0 ? nullptr : start->field("inventory");
    if (recorded != nullptr) inventory.file = text_field(*recorded, "file");
    choose_inventory(inventory);
    Runtime runtime({}, modules);
    call_front_end(runtime, "locks/other_runs/abandoned", {ValueMap{{"id", folder.id}, {"path", folder.path}}});
  } catch (const Error& error) {
    log(Level::warn, "the records on the hosts do not say that the run is abandoned: " + error.message());
  }
}

}  // namespace opshost::cli
