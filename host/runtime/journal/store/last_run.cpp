#include "host/runtime/journal/store/last_run.hpp"

#include <algorithm>

#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/store/run_summary.hpp"

namespace opshost::journal {

namespace {

bool has_target(const Record& start, const std::string& target) {
  const auto* targets = start.field("targets");
  const auto* list = targets == nullptr ? nullptr : targets->get_if<ValueList>();
  return list != nullptr && std::find(list->begin(), list->end(), Value(target)) != list->end();
}

/// With the shards of a fleet.
History whole_history(const RunFolder& folder) {
  auto history = read_run(folder).history;
  if (is_fleet(history)) return history_with_shards(folder);
  return history;
}

/// The pods of a fleet do not count.
bool has_changed_hosts(const History& history) {
  if (!is_fleet(history)) return history.has_acted();
  return !history.done_by_hand().empty() || std::ranges::any_of(history.changes(), [](const auto& entry) {
    return entry.second.sent() && !is_coordinator_step(entry.second.step);
  });
}

Value document_of(const RunFolder& folder, const History& history) {
  ValueMap facts;
  for (const auto& [key, record] : history.recorded()) {
    if (record.kind == "fact" && record.field("value") != nullptr)
      facts.emplace_back(record.text("path"), whole_value(folder.path, *record.field("value")));
  }
  ValueMap document{{"run", folder.id}, {"state", history.state()}};
  const auto* result = history.result();
  if (result != nullptr && result->field("value") != nullptr)
    document.emplace_back("result", whole_value(folder.path, *result->field("value")));
  document.emplace_back("facts", std::move(facts));
  return document;
}

}  // namespace

std::optional<Value> last_run_of(const std::string& procedure, const std::string& target, const std::string& except) {
  for (const auto& folder : list_runs()) {
    if (folder.id == except) continue;
    if (is_given_up(folder)) continue;
    const auto start = read_first(folder);
    if (!start) read_run(folder);  // throws, unless the run was killed before its first record was written
    if (!start || start->text("procedure") != procedure) continue;
    if (!target.empty() && !has_target(*start, target)) continue;
    const auto history = whole_history(folder);
    if (has_changed_hosts(history)) return document_of(folder, history);
  }
  return std::nullopt;
}

bool LastRuns::has(const RunFolder& folder, const Record& start) {
  if (start.flag("script") || is_given_up(folder)) return false;
  auto targets = targets_of(start);
  targets.emplace_back();  // a question about any host
  const auto procedure = start.text("procedure");
  std::erase_if(targets, [&](const std::string& target) { return known_.contains({procedure, target}); });
  if (targets.empty()) return false;
  const auto history = whole_history(folder);
  if (!has_changed_hosts(history)) return false;
  if (history.unfinished()) return true;  // its resume asks for the one before it
  for (const auto& target : targets) known_.emplace(procedure, target);
  return true;
}

}  // namespace opshost::journal
