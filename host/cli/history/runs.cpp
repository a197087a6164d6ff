// opshost runs [OPTION...]: lists the runs with their states and owed clean-ups, and deletes old ones.
#include "host/cli/commands.hpp"
#include "host/cli/history/prune.hpp"
#include "host/cli/history/run_filter.hpp"
#include "host/cli/history/run_list.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

int list_runs(bool json, RunFilter& filter) {
  RunList list;
  bool is_any = false;
  for (const auto& folder : journal::list_runs()) {
    try {
      const auto run = journal::read_summary(folder);
      if (!run) continue;  // killed before its first record was written
      is_any = true;
      if (filter.fits(folder, *run)) list.add(folder, *run);
    } catch (const Error& error) {
      if (!journal::is_given_up(folder)) log(Level::warn, error.message());
    }
  }
  standard_output().write(json           ? list.json()
                          : !is_any      ? "no runs\n"
                          : list.empty() ? filter.nothing_text()
                                         : list.table_text());
  return 0;
}

}  // namespace

Command runs_command(const Modules& modules) {
  auto json = std::make_shared<bool>(false);
  auto filter = std::make_shared<RunFilter>();
  auto prune = std::make_shared<PruneOptions>();
  Command command{.name = "runs",
                  .summary = "list the runs, latest first; --prune: delete old ones",
                  .arguments = "",
                  .options = RunFilter::options(filter),
                  .run = [=](const std::vector<std::string>&) {
                    return is_prune(*prune) ? prune_runs(*prune, *json, *filter, modules) : list_runs(*json, *filter);
                  }};
  command.options.push_back(
      {.name = "--json", .value_name = "", .doc = "as JSON", .set = [json](const std::string&) { *json = true; }});
  for (auto& option : prune_options(prune)) command.options.push_back(std::move(option));
  return command;
}

}  // namespace opshost::cli
