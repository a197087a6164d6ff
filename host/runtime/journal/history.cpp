#include "host/runtime/journal/history.hpp"

#include <algorithm>
#include <utility>

#include "host/runtime/journal/notes.hpp"
#include "host/runtime/journal/subject_host.hpp"

namespace opshost::journal {

namespace {

std::optional<Value> copy_of(const Value* value) {
  if (value == nullptr) return std::nullopt;
  return *value;
}

constexpr std::string_view kManual = "manual";

void apply_to_change(Change& change, const Record& record) {
  if (record.kind == "outcome") {
    change.answered = true;
    change.error = copy_of(record.field("error"));
    change.result = copy_of(record.field("result"));
  } else if (const auto* value = record.field("value")) {
    change.notes.emplace_back(record.text("key"), *value);
  }
}

void begin_attempt(Step& step, const Record& record) {
  ++step.attempts;
  step.attempted = record.number;
  if (!record.flag("continues")) {
    step.first_of_attempt = step.changes.size();
    step.calls.clear();
  }
  step.is_whole = record.field("api") == nullptr;
  step.acted = false;
  step.was_done = false;
  step.state = "begun";
}

}  // namespace

bool is_within(const std::string& path, const std::string& group) {
  if (group.empty()) return !reverts(path);
  return path.starts_with(group) && (path.size() == group.size() || path[group.size()] == '/');
}

// A step may have the name of a group beside it, so the group's own path is left out.
void History::for_each_within(const std::string& group, const std::function<void(Step&)>& each) {
  for (auto step = steps_.upper_bound(group); step != steps_.end() && step->first.starts_with(group); ++step) {
    if (is_within(step->first, group)) each(step->second);
  }
}

History::History(const std::vector<Record>& records) {
  for (const auto& record : records) apply(record);
}

void History::apply(const Record& record) {
  last_number_ = record.number;
  last_time_ = record.time;
  last_order_time_ = record.order_time();
  const auto& kind = record.kind;
  const auto path = record.text("path");
  if (kind == "attempt" || kind == "call" || kind == "return" || kind == "acted" || kind == "end") {
    if (auto* known = step(path)) apply_to_step(*known, record);
    // The shapes of a step's value (stdlib/internal/shapes.lua) are replaced with that value.
    if ((kind == "acted" || kind == "end") && record.field("value") != nullptr) {
      recorded_.erase("shapes:" + path);
      if (const auto* shapes = record.field("shapes")) recorded_["shapes:" + path].fields = {{"shapes", *shapes}};
    }
    return;
  }
  if (kind == "note" || kind == "outcome") {
    if (const auto found = changes_.find(record.count("id")); found != changes_.end())
      apply_to_change(found->second, record);
    return;
  }
  if (kind == "step") return apply_step(record);
  if (kind == "intent") return apply_intent(record);
  if (kind == "fact" || kind == "try" || kind == "require" || kind == "mark") {
    // Each owner has its own paths (notes.hpp).
    const auto owner = record.text("owner");
    recorded_[kind + (owner.empty() ? "" : " " + owner) + ":" + path] = record;
    if (owner == notes::kWithoutPast.owner) forget_past();
  }
  if (kind == "group" || kind == "try") return apply_group(record);
  if (kind == "start") start_ = record;
  if (kind == "start") return apply_process(record);
  if (kind == "session") return apply_session(record);
  if (kind == "cleanup") return apply_cleanup(record);
  if (kind == "rollback") return apply_rollback(record);
  if (kind == "result") return apply_result(record);
  if (kind == "answer") {
    answers_[path] = {record.text("kind"), record.value("value"), record.number, record.text("no_return"),
                      record.text("text")};
  }
  if (kind == "file") files_.emplace_back(record.fields);
  if (kind == "log") logs_.emplace(path, record.text("text"));
  if (kind == "target") later_targets_.insert(record.text("name"));
  if (kind == "skip") pending_.push_back({path, record.text("host"), record.text("by")});
  if (kind == "skippable" && record.field("host") != nullptr) process_.skippable.hosts.insert(record.text("host"));
  if (kind == "skippable" && record.field("step") != nullptr) process_.skippable.steps.insert(record.text("step"));
  if (kind == "abandon") abandoned_ = record;
  if (kind == "copy") journal_copy_ = record.text("copy");
}

void History::apply_process(const Record& record) {
  const auto* files = record.field("files");
  if (files != nullptr && files->get_if<ValueList>() != nullptr) files_ = *files->get_if<ValueList>();
  journal_copy_ = record.text("copy");
  if (const auto* who = record.field("who")) who_ = *who;
  if (record.flag("without_plan")) plan_.reset();
  const auto* plan = record.field("plan");
  if (plan == nullptr) return;
  plan_ = *plan;
  planned_since_ = record.number;
  left_plan_ = false;
}

std::vector<std::size_t> History::made_before_leaving_plan() const {
  std::vector<std::size_t> made;
  for (const auto& [id, change] : changes_) {
    const bool is_of_plan = change.planned != 0 && change.record > planned_since_;
    const auto* own = step(change.step);
    if (left_plan_ && is_of_plan && own != nullptr && own->settled() && change.sent()) made.push_back(change.planned);
  }
  return made;
}

void History::apply_step(const Record& record) {
  const auto path = record.text("path");
  if (!reverts(path)) forget_withdrawn_undos();
  // Before format 5, a process continued a rollback that had sent nothing without a new `rollback` record.
  if (is_undo(path) && std::exchange(has_withdrawn_undos_, false)) rolling_back_ = true;
  auto& step = steps_[path];
  if (step.begun == 0) {
    step.path = path;
    step.first_begun = record.number;
    step.began_at = record.time;
    step.first_order_time = record.order_time();
  }
  step.begun = record.number;
  step.at = record.text("at");
  step.has_undo = record.flag("undo");
  step.is_of_block = record.flag("block");
  step.is_of_replaced_run = record.field("of_run") != nullptr;
  step.handlers = record.texts("handlers");
  step.subjects = record.texts("subjects");
  if (record.field("no_return") != nullptr) step.no_return = record.text("no_return");
  step.state = "begun";
}

void History::apply_to_step(Step& step, const Record& record) const {
  if (record.kind == "attempt") return begin_attempt(step, record);
  if (record.kind == "call" || record.kind == "return") return step.calls.push_back(record);
  if (record.kind == "acted") {
    step.acted = true;
    step.value = copy_of(record.field("value"));
    return;
  }
  step.state = record.text("state");
  step.ended = record.number;
  step.ended_at = record.time;
  step.spans_resume = step.first_begun < process_.first_record;
  step.seen = copy_of(record.field("seen"));
  step.by = record.text("by");
  step.error = copy_of(record.field("error"));
  if (!step.finished()) return;
  step.ever_finished = true;
  step.calls.clear();
  if (const auto* value = record.field("value")) step.value = *value;
  step.reopened = false;
  step.was_done = false;
}

void History::apply_intent(const Record& record) {
  Change change{.id = record.count("id"),
                .record = record.number,
                .time = record.time,
                .order_time = record.order_time(),
                .step = record.text("step"),
                .function = record.text("function"),
                .subject = record.text("subject"),
                .at = record.text("at"),
                .arguments = record.value("arguments"),
                .repeatable = record.flag("repeatable"),
                .diff = record.text("diff"),
                .planned = static_cast<std::size_t>(record.count("planned")),
                .description = record.text("description")};
  if (auto* step = this->step(change.step)) step->changes.push_back(change.id);
  changes_[change.id] = std::move(change);
}

void History::apply_cleanup(const Record& record) {
  auto& cleanup = cleanups_[record.text("path")];
  cleanup.path = record.text("path");
  cleanup.group = record.text("group");
  cleanup.state = record.text("state");
  cleanup.error = copy_of(record.field("error"));
  if (cleanup.state == "registered") cleanup.registered = record.number;
  // A change that has failed, or whose answer was lost, may have taken effect.
  const auto* own = step(std::string(kCleanupStep) + cleanup.path);
  const bool failed_after_change = cleanup.state == "failed" && own != nullptr && last_sent(*own) > own->begun;
  if ((cleanup.state == "ran" || failed_after_change) && !group_ended(cleanup.group)) reopen_after(cleanup);
}

void History::reopen_after(const Cleanup& cleanup) {
  for_each_within(cleanup.group, [&](Step& step) {
    if (std::max(step.begun, step.kept) <= cleanup.registered) return;
    step.reopened_at = last_number_;
    if (step.is_of_block) return;
    step.was_done = step.was_done || step.finished();
    step.reopened = true;
  });
  // Reopened steps run again. So their inner groups count as not ended, and the clean-ups of these groups run again,
  // too.
  for (auto group = groups_.begin(); group != groups_.end();) {
    const bool inner = is_within(group->first, cleanup.group) && group->first != cleanup.group;
    group = inner && group->second > cleanup.registered ? groups_.erase(group) : std::next(group);
  }
}

// A finished `try` has its outcome, so its own clean-ups no longer reopen its steps. Those of an outer group still do.
void History::apply_group(const Record& record) {
  const auto path = record.text("path");
  groups_[path] = record.number;
  for_each_within(path, [&](Step& step) {
    if (step.reopened) step.kept = record.number;
    step.reopened = step.was_done = false;
    if (record.kind == "try" && !step.finished()) step.given_up = true;
  });
}

void History::forget_change(ChangeId id) {
  const auto found = changes_.find(id);
  if (found == changes_.end()) return;
  if (auto* step = this->step(found->second.step)) std::erase(step->changes, id);
  changes_.erase(found);
}

Step* History::step(const std::string& path) {
  const auto found = steps_.find(path);
  return found == steps_.end() ? nullptr : &found->second;
}

const Step* History::step(const std::string& path) const {
  const auto found = steps_.find(path);
  return found == steps_.end() ? nullptr : &found->second;
}

const Change* History::change(ChangeId id) const {
  const auto found = changes_.find(id);
  return found == changes_.end() ? nullptr : &found->second;
}

std::vector<const Change*> History::attempt_changes(const Step& step) const {
  std::vector<const Change*> changes;
  for (auto i = step.first_of_attempt; i < step.changes.size(); ++i) changes.push_back(change(step.changes[i]));
  return changes;
}

std::uint64_t History::last_sent(const Step& step) const {
  for (auto i = step.changes.size(); i-- > 0;) {
    if (const auto* one = change(step.changes[i]); one->sent()) return one->record;
  }
  return step.is_of_replaced_run ? step.begun : 0;
}

bool History::sent_any_change(std::uint64_t after_record) const {
  return std::ranges::any_of(changes_,
                             [&](const auto& one) { return one.second.record > after_record && one.second.sent(); });
}

std::vector<std::string> History::done_by_hand() const {
  std::vector<std::string> paths;
  for (const auto& [path, answer] : answers_) {
    if (answer.kind == kManual) paths.push_back(path);
  }
  return paths;
}

const Record* History::recorded(const std::string& kind, const std::string& path) const {
  const auto found = recorded_.find(kind + ":" + path);
  return found == recorded_.end() ? nullptr : &found->second;
}

const Answer* History::answer(const std::string& path) const {
  const auto found = answers_.find(path);
  return found == answers_.end() ? nullptr : &found->second;
}

bool History::acted_upon(const std::string& path, const std::optional<std::string>& scope) const {
  const auto* answer = this->answer(path);
  if (answer == nullptr) return false;
  const auto slash = path.rfind('/');
  const auto group = slash == std::string::npos ? std::string() : path.substr(0, slash);
  for (const auto& [step_path, step] : steps_) {
    if (is_within(step_path, group) && step.finished() && step.ended > answer->record) return true;
    const bool follows_group = scope && is_within(step_path, *scope) && !is_within(step_path, group);
    if (follows_group && step.first_begun > answer->record && changed(step)) return true;
  }
  for (const auto& [other_path, other] : answers_) {
    if (other.kind == kManual && is_within(other_path, scope.value_or(group)) && other.record > answer->record)
      return true;
  }
  return false;
}

std::vector<const Cleanup*> History::owed() const {
  std::vector<const Cleanup*> owed;
  for (const auto& [path, cleanup] : cleanups_) {
    if (cleanup.owed()) owed.push_back(&cleanup);
  }
  return owed;
}

std::vector<std::string> History::unvisited(const std::string& group) const {
  std::vector<std::string> paths;
  for (auto step = steps_.upper_bound(group); step != steps_.end() && step->first.starts_with(group); ++step) {
    if (is_within(step->first, group) && step->second.finished() && !step->second.visited) paths.push_back(step->first);
  }
  return paths;
}

std::vector<std::string> History::reopened(const std::string& group) {
  std::vector<std::string> paths;
  for_each_within(group, [&](const Step& step) {
    if (step.reopened) paths.push_back(step.path);
  });
  return paths;
}

std::set<std::string> History::hosts() const {
  auto hosts = later_targets_;
  for (auto& target : start_ ? start_->texts("targets") : std::vector<std::string>()) hosts.insert(std::move(target));
  for (const auto& [id, change] : changes_) {
    const auto [address, name] = host_in(change.subject);
    if (!address.empty()) hosts.insert(address);
    if (!name.empty()) hosts.insert(name);
  }
  return hosts;
}

}  // namespace opshost::journal
