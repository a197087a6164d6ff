#include "host/runtime/journal/store/run_summary.hpp"

#include "host/runtime/journal/store/condensed.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/stored_messages.hpp"

namespace opshost::journal {

namespace {

RunSummary from_ends(Record start, const Record& last, const std::string& state) {
  return {.start = std::move(start), .state = state, .last_time = last.time, .last_order_time = last.order_time()};
}

std::optional<RunSummary> from_history(const RunFolder& folder) {
  const auto history = condensed_history(folder);
  if (history.start() == nullptr) return std::nullopt;
  RunSummary summary{.start = *history.start(),
                     .state = state_text(folder, history),
                     .unfinished = history.unfinished(),
                     .last_time = history.last_time(),
                     .last_order_time = history.last_order_time(),
                     .pending = history.pending(),
                     .who = history.who()};
  // The run that has replaced it has inherited its blocks.
  const auto last = read_last(folder);
  if (last && last->kind == "abandon" && !stored_messages::successor(last->text("reason")).empty()) return summary;
  for (const auto* cleanup : history.owed()) summary.owed.push_back(cleanup->path);
  return summary;
}

bool has_only_read(const RunFolder& folder, const Record& start) {
  // An empty history has done nothing, so the first test is about `uses` only.
  return is_status_run(start, History()) && (is_given_up(folder) || is_status_run(start, condensed_history(folder)));
}

}  // namespace

std::optional<RunSummary> read_summary(const RunFolder& folder) {
  auto start = read_first(folder);
  if (start) refuse_newer(folder, *start);
  const auto last = read_last(folder);
  // The few other runs are read completely, which also detects damage.
  if (start && last && needs_no_resume(*last)) return from_ends(std::move(*start), *last, last->text("state"));
  try {
    return from_history(folder);
  } catch (const Error&) {
    if (!start || !last || !is_given_up(folder)) throw;
    return from_ends(std::move(*start), *last, "abandoned");
  }
}

std::vector<std::string> targets_of(const Record& start) { return start.texts("targets"); }

RunFolder find_run_to_continue(const std::string& name) {
  if (name != "last") return find_run(name);
  const auto is_repair = [](const Record& start) { return start.text("procedure") == "shared.hosts"; };
  const auto acting = first_run({.without = trait::kPrompt | trait::kStatus}, [&](const RunFolder& folder) {
    const auto start = read_first(folder);
    return !start || (!is_repair(*start) && !has_only_read(folder, *start));
  });
  if (acting) return *acting;
  const auto reading = first_run({.without = trait::kPrompt}, [&](const RunFolder& folder) {
    const auto start = read_first(folder);
    return !start || !is_repair(*start);
  });
  return reading ? *reading : find_run(name);
}

std::string open_runs_text(const std::string& except) {
  constexpr std::size_t kMostNamed = 5;
  std::string text;
  std::size_t count = 0;
  const auto more = first_run({.with = trait::kUnfinished, .without = trait::kScript}, [&](const RunFolder& folder) {
    try {
      const auto run = folder.id == except ? std::nullopt : read_summary(folder);
      if (!run || !run->unfinished || run->start.flag("script")) return false;
      if (run->state == "running" || run->state == "rolling back") return false;
      if (++count > kMostNamed) return true;
      text += (text.empty() ? "" : ", ") + folder.id + " of " + run->start.text("procedure") + " (" + run->state + ")";
      return false;
    } catch (const Error&) {
      return false;  // a damaged run cannot be resumed
    }
  });
  return more ? text + ", and more in `opshost runs`" : text;
}

std::string open_run_hint() {
  const auto runs = open_runs_text("");
  return runs.empty() ? "" : "; these runs can continue: " + runs;
}

}  // namespace opshost::journal
