#include "host/runtime/journal/store/condensed.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>

#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/journal/store/journal_lines.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

/// Increase it if other records are kept.
constexpr std::uint64_t kCondensedVersion = 2;
/// The steps of a run with more are left out, too. Its state depends only on its undos.
constexpr std::size_t kMostSteps = 1000;
/// As Condensed::lacks_calls_until, for a run that lacks steps: even its latest calls may be of those.
constexpr std::string_view kEndOfTime = "9999";
constexpr std::array<std::string_view, 12> kRecordsOfSteps{"step",    "attempt", "acted", "end",  "fact",   "try",
                                                           "require", "mark",    "group", "item", "source", "handled"};

using NumberedLines = std::map<std::uint64_t, std::string>;

/// The lines of one change, as they are in the journal.
struct ChangeLines {
  std::uint64_t number = 0;  ///< of the intent
  std::string intent;
  NumberedLines notes;
  std::uint64_t outcome_number = 0;  ///< 0: it has no outcome
  std::string outcome;
  std::string call;  ///< equal for changes that repeat each other
};

class Condenser {
 public:
  void add(std::uint64_t number, std::string_view line) {
    const auto kind = text_between(line, R"(,"k":")", "\"");
    if (kind == "log" || kind == "call" || kind == "return") return;
    if (kind == "fact" || kind == "mark") {
      const auto owner = text_between(line, R"(,"owner":")", "\"");
      if (owner == "batch_cursor" || owner == "variables") return;
    }
    if (kind == "step") ++steps_;
    if (lacks_steps() && is_of_further_step(kind, line)) return;
    const bool is_of_change = kind == "intent" || kind == "note" || kind == "outcome";
    const std::string id(is_of_change ? text_between(line, R"(,"id":)", ",") : "");
    const auto open = open_.find(id);
    if (kind == "intent" && !id.empty() && open == open_.end()) {
      auto& change = *(open_[id] = std::make_shared<ChangeLines>());
      change.number = number;
      change.intent = line;
    } else if (open == open_.end() || kind == "intent") {
      kept_.emplace(number, line);
    } else if (kind == "note") {
      open->second->notes.emplace(number, line);
    } else {
      open->second->outcome_number = number;
      open->second->outcome = line;
      add_answered(open->second);
      open_.erase(open);
    }
  }

  NumberedLines take_lines() {
    for (const auto& [id, change] : open_) keep(*change);
    for (const auto& change : latest_) keep(*change);
    for (const auto& [group, ends] : ends_) {
      keep(*ends.first);
      keep(*ends.second);
    }
    return std::move(kept_);
  }

  /// See Condensed::lacks_calls_until.
  [[nodiscard]] std::string lacks_calls_until() const {
    if (lacks_steps()) return std::string(kEndOfTime);
    const auto intent = latest_dropped_ ? decode(latest_dropped_->intent) : std::nullopt;
    return intent ? intent->order_time() : std::string();
  }

 private:
  using Shared = std::shared_ptr<ChangeLines>;

  [[nodiscard]] bool lacks_steps() const { return steps_ > kMostSteps; }

  /// `path` is JSON. One that is not UTF-8 may be any.
  static bool may_be_undo(std::string_view path) { return !path.starts_with('"') || is_undo(path.substr(1)); }

  /// False for the first step that is left out, which tells the next reader so, and for the first one on each target.
  bool is_of_further_step(std::string_view kind, std::string_view line) {
    if (!std::ranges::contains(kRecordsOfSteps, kind)) return false;
    if (kind != "step") return true;
    if (may_be_undo(text_between(line, R"(,"path":)", R"(,")"))) return false;
    const auto subject = text_between(line, R"(,"subjects":[")", "\"");
    return !targets_.emplace(subject.substr(0, subject.find(subject.starts_with('<') ? "> " : " "))).second;
  }

  void keep(const ChangeLines& change) {
    kept_.emplace(change.number, change.intent);
    kept_.insert(change.notes.begin(), change.notes.end());
    if (change.outcome_number != 0) kept_.emplace(change.outcome_number, change.outcome);
  }

  /// Empty for a result. Otherwise it has all that Change::sent depends on.
  static std::string outcome_kind(std::string_view outcome) {
    if (has_result(outcome)) return {};
    const auto record = decode(outcome);
    Change change;
    change.answered = true;
    if (record && record->field("error") != nullptr) change.error = *record->field("error");
    return change.state();
  }

  /// What tells the calls of one step on one subject apart. `intent` ends after its arguments.
  static std::string_view call_in(std::string_view intent, std::string_view subject) {
    // A database or an ensemble counts as a whole, whatever the call was.
    if (subject.starts_with("\"mysql ") || subject.starts_with("\"ensemble ")) return {};
    const auto call = intent.substr(intent.find(R"(,"function":)"));
    // Writes of one file differ only in the checksum of their content.
    const bool writes_file = new_content_position(text_between(call, ":\"", "\"")) != 0;
    return writes_file ? call.substr(0, call.find(R"(,{"bytes":)")) : call;
  }

  void add_answered(const Shared& change) {
    const std::string_view intent = change->intent;
    const auto step = text_between(intent, R"(,"step":)", R"(,"function":)");
    const auto subject = text_between(intent, R"(,"subject":)", R"(,"arguments":)");
    const auto end_of_call = intent.rfind(R"(,"repeatable":)");
    const bool has_usual_form = !step.empty() && !subject.empty() && end_of_call != std::string_view::npos &&
                                intent.data() + end_of_call > step.data() + step.size();
    auto group = outcome_kind(change->outcome);
    const bool may_be_running = !change->notes.empty() && group.starts_with("may have");
    if (!has_usual_form || may_be_running) return keep(*change);

    change->call = group;
    change->call.append(step).append(subject).append(call_in(intent.substr(0, end_of_call), subject));
    add_latest(change);

    if (!lacks_steps() || may_be_undo(step)) group.append(step);
    group.append(subject.substr(0, subject.find(kWithin)));
    auto& [first, last] = ends_[group];
    if (!first || change->number < first->number) first = change;
    if (!last || change->number > last->number) last = change;
  }

  void add_latest(const Shared& change) {
    if (const auto known = by_call_.find(change->call); known != by_call_.end()) {
      const auto place = known->second;
      if ((*place)->number > change->number) return;
      by_call_.erase(known);
      latest_.erase(place);
    }
    by_call_.emplace(change->call, latest_.insert(latest_.end(), change));
    if (latest_.size() <= kMostCalls) return;
    const auto& oldest = latest_.front();
    by_call_.erase(oldest->call);
    if (!latest_dropped_ || oldest->number > latest_dropped_->number) latest_dropped_ = oldest;
    latest_.pop_front();
  }

  NumberedLines kept_;
  std::size_t steps_ = 0;
  std::set<std::string> targets_;                 ///< of the steps after kMostSteps
  std::unordered_map<std::string, Shared> open_;  ///< by id
  std::unordered_map<std::string, std::pair<Shared, Shared>> ends_;
  std::list<Shared> latest_;
  std::unordered_map<std::string_view, std::list<Shared>::iterator> by_call_;  ///< the keys belong to `latest_`
  Shared latest_dropped_;
};

/// How far the journal is condensed.
struct CondensedPart {
  JournalPlace end;
  std::string last_line;  ///< shows that the journal is still the same
  std::string lacks_calls_until;
};

std::string condensed_path(const RunFolder& folder) { return folder.path + "/condensed.jsonl"; }

/// The file has a header in the form of a record, the last line that was read, and the lines that are kept. nullopt: it
/// is missing, damaged or of another journal, and `condenser` is of no use.
std::optional<CondensedPart> load_condensed(const RunFolder& folder, Condenser& condenser) {
  std::ifstream file(condensed_path(folder), std::ios::binary);
  std::string line;
  const auto header = std::getline(file, line) ? decode(line) : std::nullopt;
  if (!header || header->count("version") != kCondensedVersion) return std::nullopt;
  CondensedPart part{.end = {.bytes = header->count("bytes"), .records = header->number},
                     .last_line = {},
                     .lacks_calls_until = header->text("lacks_calls_until")};
  if (!std::getline(file, part.last_line) || !journal_has(folder, part.end, part.last_line)) return std::nullopt;
  std::uint64_t count = 0;
  for (; std::getline(file, line); ++count) {
    const auto number = intact_number(line);
    if (number == 0) return std::nullopt;
    condenser.add(number, line);
  }
  return count == header->count("lines") ? std::optional(std::move(part)) : std::nullopt;
}

void store_condensed(const RunFolder& folder, const CondensedPart& part, const NumberedLines& lines) {
  std::uint64_t size = 0;
  for (const auto& [number, line] : lines) size += line.size();
  if (size > part.end.bytes / 2) return;  // it would save little time
  auto text = encode({.number = part.end.records,
                      .time = utc_now(),
                      .kind = "condensed",
                      .fields = {{"version", kCondensedVersion},
                                 {"bytes", part.end.bytes},
                                 {"lines", static_cast<std::uint64_t>(lines.size())},
                                 {"lacks_calls_until", part.lacks_calls_until}}});
  text.append(part.last_line) += '\n';
  for (const auto& [number, line] : lines) text.append(line) += '\n';
  (void)replace_state_file(condensed_path(folder), text);  // without it, the next reader only takes longer
}

}  // namespace

Condensed read_condensed(const RunFolder& folder) {
  std::error_code unreadable;
  const auto size = std::filesystem::file_size(folder.journal(), unreadable);
  if (unreadable || size < kLargeJournal) return {.records = read_records(folder), .lacks_calls_until = {}};

  Condenser condenser;
  const auto stored = load_condensed(folder, condenser);
  if (!stored) condenser = Condenser();
  auto part = stored.value_or(CondensedPart());
  const auto known_bytes = part.end.bytes;
  part.end = read_journal_lines(folder, part.end, [&](std::uint64_t number, std::string_view line) {
    condenser.add(number, line);
    part.last_line = line;
  });
  part.lacks_calls_until = std::max(part.lacks_calls_until, condenser.lacks_calls_until());
  const auto lines = condenser.take_lines();
  Condensed condensed{.records = {}, .lacks_calls_until = part.lacks_calls_until};
  for (const auto& [number, line] : lines) condensed.records.push_back(record_in(folder, number, line));
  if (part.end.bytes >= known_bytes + kLargeJournal) store_condensed(folder, part, lines);
  return condensed;
}

History condensed_history(const RunFolder& folder) {
  History history(read_condensed(folder).records);
  check_process(folder, history);
  return history;
}

}  // namespace opshost::journal
