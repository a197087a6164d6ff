#include "host/runtime/journal/store/last_run.hpp"

#include <algorithm>

#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/notes.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/run_summary.hpp"

namespace opshost::journal {

namespace {

/// The pods of a fleet do not count.
bool has_changed_hosts(const History& history) {
  return !history.done_by_hand().empty() || std::ranges::any_of(history.changes(), [&history](const auto& entry) {
    return entry.second.sent() && !is_coordinator_step(history, entry.second.step);
  });
}

Value document_of(const RunFolder& folder, const History& history) {
  ValueMap facts;
  for (const auto* fact : notes::find_all(history, notes::kScriptFact)) {
    if (const auto* value = fact->field("value"))
      facts.emplace_back(fact->text("path"), whole_value(folder.path, *value));
  }
  ValueMap document{{"run", folder.id}, {"state", history.state()}};
  const auto* result = history.result();
  if (result != nullptr && result->field("value") != nullptr)
    document.emplace_back("result", whole_value(folder.path, *result->field("value")));
  document.emplace_back("facts", std::move(facts));
  return document;
}

RunQuery changing_runs_of(const std::string& procedure, const std::string& target) {
  return {.with = trait::kChanging, .procedures = {procedure}, .target = target, .is_for_later_changes = true};
}

/// nullopt: the run is of another procedure or host, or has changed nothing.
std::optional<History> changes_of(const RunFolder& folder, const std::string& procedure, const std::string& target) {
  if (is_given_up(folder)) return std::nullopt;
  const auto start = read_first(folder);
  if (!start) read_run(folder);  // throws, unless the run was killed before its first record was written
  if (!start || start->text("procedure") != procedure) return std::nullopt;
  if (!target.empty() && !std::ranges::contains(targets_of(*start), target)) return std::nullopt;
  auto history = read_run(folder).history;
  if (is_fleet(history)) history = history_with_shards(folder);
  return has_changed_hosts(history) ? std::optional(std::move(history)) : std::nullopt;
}

}  // namespace

std::optional<Value> last_run_of(const std::string& procedure, const std::string& target, const std::string& except) {
  std::optional<History> history;
  const auto last = first_run(changing_runs_of(procedure, target), [&](const RunFolder& folder) {
    if (folder.id != except) history = changes_of(folder, procedure, target);
    return history.has_value();
  });
  return last && history ? std::optional(document_of(*last, *history)) : std::nullopt;
}

void LastRuns::find_latest(const std::string& procedure, const std::string& target) {
  latest_[{procedure, target}] = "";
  // An unfinished run does not count: its resume asks for the one before it.
  first_run(changing_runs_of(procedure, target), [&](const RunFolder& folder) {
    try {
      const auto history = changes_of(folder, procedure, target);
      if (!history || history->unfinished()) return false;
    } catch (const Error&) {
      return false;  // so the run before the damaged one stays
    }
    latest_[{procedure, target}] = folder.id;
    return true;
  });
}

bool LastRuns::has(const RunFolder& folder, const Record& start) {
  if (start.flag("script") || is_given_up(folder)) return false;
  auto targets = targets_of(start);
  targets.insert(targets.begin(), "");  // a question about any host
  const auto procedure = start.text("procedure");
  return std::ranges::any_of(targets, [&](const std::string& target) {
    if (!latest_.contains({procedure, target})) find_latest(procedure, target);
    return latest_[{procedure, target}] == folder.id;
  });
}

}  // namespace opshost::journal
