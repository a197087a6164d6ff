// The hosts of a run: from the command line and from the run's first record.
#include <filesystem>

#include "host/runtime/declare/inventory_choice.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::lua {

namespace {

std::optional<std::string> inventory_file() { return chosen_inventory().file; }
std::optional<std::string> inventory_limit() { return chosen_inventory().limit; }

Value recorded_hosts(const Context* context) {
  const auto* start = context->run == nullptr ? nullptr : context->run->history().start();
  const auto* hosts = start == nullptr ? nullptr : start->field("hosts");
  return hosts == nullptr ? Value() : context->run->value_of(*hosts);
}

std::string absolute_path(const std::string& path) {
  return std::filesystem::absolute(path).lexically_normal().string();
}

}  // namespace

void declare_inventory_natives(Module& natives) {
  natives.observe("chosen_inventory", inventory_file, {}, "The value of --inventory, or nil");
  natives.observe("chosen_limit", inventory_limit, {}, "The value of --limit, or nil");
  natives.observe("recorded_hosts", recorded_hosts, {},
                  "The run's original hosts from its journal; nil outside of a run or without an inventory");
  natives.observe("absolute_path", absolute_path, {{"path"}}, "The path from the root on, without . and ..");
}

}  // namespace opshost::lua
