// The inputs of a run: its hosts and sources, from the command line, the journal and the saved plan.
#include <filesystem>

#include "host/runtime/declare/inventory_choice.hpp"
#include "host/runtime/declare/resumed_inventory.hpp"
#include "host/runtime/declare/sudo_choice.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/gate/unfollowed_option.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::lua {

namespace {

const InventoryChoice& used_inventory() {
  if (const auto& check = unfollowed_option().before_inventory_use) check();
  return chosen_inventory();
}

std::optional<std::string> inventory_file() { return used_inventory().file; }
std::optional<std::string> inventory_limit() { return used_inventory().limit; }
std::optional<std::string> sudo_user() { return chosen_sudo(); }

Value recorded_hosts(const Context* context) {
  const auto* start = context->run == nullptr ? nullptr : context->run->history().start();
  const auto* hosts = start == nullptr ? nullptr : start->field("hosts");
  return hosts == nullptr ? Value() : run_of(context).value_of(*hosts);
}

Value recorded_inventory(const Context* context) {
  const auto* start = context->run == nullptr ? nullptr : context->run->history().start();
  const auto* inventory = start == nullptr ? nullptr : start->field("inventory");
  return journal::from_journal_form(inventory == nullptr ? resumed_inventory() : *inventory);
}

Value source_records(const Context* context) {
  ValueList sources;
  for (const auto& record : journal::records_with_shards_for_resume(run_of(context).folder())) {
    if (record.kind == "source") sources.push_back(journal::from_journal_form(record.fields));
  }
  return sources;
}

Value saved_plan_inputs(const Context* context) {
  const auto& plan = context->gate->signed_plan;
  const auto* inputs = plan ? plan->document().field("inputs") : nullptr;
  if (inputs == nullptr) return {};
  const auto* questions = plan->document().field("questions");
  return ValueMap{{"name", plan->name()},
                  {"questions", questions == nullptr ? Value() : *questions},
                  {"procedure", journal::bytes_field(plan->document(), "procedure")},
                  {"inputs", journal::from_journal_form(*inputs)}};
}

std::string absolute_path(const std::string& path) {
  return std::filesystem::absolute(path).lexically_normal().string();
}

}  // namespace

void declare_inventory_natives(Module& natives) {
  natives.observe("chosen_inventory", inventory_file, {}, "The value of --inventory, or nil");
  natives.observe("chosen_limit", inventory_limit, {}, "The value of --limit, or nil");
  natives.observe("chosen_sudo", sudo_user, {}, "The user of --sudo or --sudo-user, or nil");
  natives.observe("recorded_hosts", recorded_hosts, {},
                  "The run's original hosts from its journal; nil outside of a run or without an inventory");
  natives.observe("recorded_inventory", recorded_inventory, {}, "The `inventory` of the run's start record, or nil");
  natives.observe("source_records", source_records, {}, "The `source` records of the run and its shards");
  natives.observe("saved_plan_inputs", saved_plan_inputs, {},
                  "{name, procedure, inputs, questions} of the plan that the run is held to; nil: none with inputs");
  natives.observe("absolute_path", absolute_path, {{"path"}}, "The path from the root on, without . and ..");
}

}  // namespace opshost::lua
