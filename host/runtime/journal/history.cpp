#include "host/runtime/journal/history.hpp"

#include <algorithm>
#include <utility>

#include "host/runtime/journal/subject_host.hpp"

namespace opshost::journal {

namespace {

std::optional<Value> copy_of(const Value* value) {
  if (value == nullptr) return std::nullopt;
  return *value;
}

const std::string* text_of(const Value& value, std::string_view name) {
  const auto* field = value.field(name);
  return field == nullptr ? nullptr : field->get_if<std::string>();
}

bool may_be_applied(const Value& error) {
  const auto* maybe = error.field("maybe_applied");
  const auto* flag = maybe == nullptr ? nullptr : maybe->get_if<bool>();
  return flag != nullptr && *flag;
}

/// A timeout or a stop proves nothing about the host, unless the client has seen the command end. The message decides,
/// because a sensitive step records no detail.
bool was_killed(const Value& tracked, const Value& error) {
  const auto code = text_field(error, "code");
  if (code != "cancelled" && !code.ends_with(".timeout")) return false;
  if (tracked.field("is_always_killed") != nullptr) return true;
  const auto message = bytes_field(error, "message");
  const auto has = [&message](std::string_view words) { return message.find(words) != std::string::npos; };
  return (has(" was killed") || has(" and killed")) && !has("could not be killed");
}

constexpr std::string_view kManual = "manual";

}  // namespace

bool is_within(const std::string& path, const std::string& group) {
  if (group.empty()) return !reverts(path);
  return path.starts_with(group) && (path.size() == group.size() || path[group.size()] == '/');
}

bool Change::sent() const {
  if (!answered || !error) return true;
  if (may_be_applied(*error)) return true;
  // A command that ran counts as sent, whatever its exit code was.
  const auto* code = text_of(*error, "code");
  return code != nullptr && (code->ends_with(".exit") || code->ends_with(".signal"));
}

const Value* Change::note(std::string_view key) const {
  for (const auto& [name, value] : notes) {
    if (name == key) return &value;
  }
  return nullptr;
}

bool Change::can_be_asked() const {
  const Value* tracked = note(kTracked);
  if (tracked == nullptr || note(kUntracked) != nullptr) return false;
  if (!answered) return true;
  const auto* kind = text_of(*tracked, "kind");
  if (kind != nullptr && *kind == "job") return sent();
  if (!error || !may_be_applied(*error)) return false;
  const auto* code = text_of(*error, "code");
  return code == nullptr || !code->ends_with(".timeout") || !was_killed(*tracked, *error);
}

bool Change::may_be_running() const {
  if (!can_be_asked() || text_field(*note(kTracked), "kind") != "run") return false;
  return !error || !was_killed(*note(kTracked), *error);
}

std::vector<std::string> Change::hosts() const {
  auto [address, name] = host_in(subject);
  std::vector<std::string> hosts{std::move(address), std::move(name)};
  std::erase(hosts, "");
  return hosts;
}

std::string Change::state() const {
  if (!answered) return "no answer was recorded";
  if (!error) return "sent";
  const auto* code = text_of(*error, "code");
  const bool unsure = may_be_applied(*error);
  const std::string what = !sent() ? "not applied: " : unsure ? "may have been applied: " : "it ran and failed: ";
  return what + (code == nullptr ? std::string() : *code);
}

// A step may have the name of a group beside it, so the group's own path is left out.
void History::for_each_within(const std::string& group, const std::function<void(Step&)>& each) {
  for (auto step = steps_.upper_bound(group); step != steps_.end() && step->first.starts_with(group); ++step) {
    if (is_within(step->first, group)) each(step->second);
  }
}

void History::apply(const Record& record) {
  last_number_ = record.number;
  last_time_ = record.time;
  last_order_time_ = record.order_time();
  const auto& kind = record.kind;
  if (kind == "start") return apply_start(record);
  if (kind == "session") return apply_session(record);
  if (kind == "file") {
    files_.emplace_back(record.fields);
    return;
  }
  if (kind == "fact" || kind == "try" || kind == "require" || kind == "mark") {
    // Each owner has its own paths (notes.hpp).
    const auto owner = record.text("owner");
    recorded_[kind + (owner.empty() ? "" : " " + owner) + ":" + record.text("path")] = record;
    if (kind == "try") apply_try(record);
    return;
  }
  if (kind == "step") return apply_step(record);
  if (kind == "attempt") return apply_attempt(record);
  if (kind == "call" || kind == "return") return apply_call(record);
  if (kind == "intent") return apply_intent(record);
  if (kind == "note") return apply_note(record);
  if (kind == "outcome") return apply_outcome(record);
  if (kind == "acted") return apply_acted(record);
  if (kind == "end") return apply_end(record);
  if (kind == "cleanup") return apply_cleanup(record);
  if (kind == "group") return apply_group(record);
  if (kind == "answer") return apply_answer(record);
  if (kind == "log") return logs_.push_back(record);
  if (kind == "target") later_targets_.insert(record.text("name"));
  if (kind == "rollback") return apply_rollback(record);
  if (kind == "result") return apply_result(record);
  if (kind == "skip") pending_.push_back({record.text("path"), record.text("host"), record.text("by")});
  if (kind == "skippable" && record.field("host") != nullptr) process_.skippable.hosts.insert(record.text("host"));
  if (kind == "skippable" && record.field("step") != nullptr) process_.skippable.steps.insert(record.text("step"));
  if (kind == "abandon") abandoned_ = record;
  if (kind == "copy") journal_copy_ = record.text("copy");
}

void History::apply_start(const Record& record) {
  apply_process(record);
  start_ = record;
}

void History::apply_process(const Record& record) {
  const auto* files = record.field("files");
  if (files != nullptr && files->get_if<ValueList>() != nullptr) files_ = *files->get_if<ValueList>();
  journal_copy_ = record.text("copy");
  if (const auto* who = record.field("who")) who_ = *who;
  machine_ = text_field(who_, "host");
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
    const auto step = steps_.find(change.step);
    const bool stays = step != steps_.end() && step->second.settled();
    if (left_plan_ && is_of_plan && stays && change.sent()) made.push_back(change.planned);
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
  step.handlers = record.texts("handlers");
  step.subjects = record.texts("subjects");
  if (record.field("no_return") != nullptr) step.no_return = record.text("no_return");
  step.state = "begun";
}

void History::apply_attempt(const Record& record) {
  auto* step = this->step(record.text("path"));
  if (step == nullptr) return;
  ++step->attempts;
  step->attempted = record.number;
  if (!record.flag("continues")) {
    step->first_of_attempt = step->changes.size();
    step->calls.clear();
  }
  step->is_whole = record.field("api") == nullptr;
  step->acted = false;
  step->was_done = false;
  step->state = "begun";
}

void History::apply_call(const Record& record) {
  if (auto* step = this->step(record.text("path"))) step->calls.push_back(record);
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
                .arguments = record.field("arguments") == nullptr ? Value() : *record.field("arguments"),
                .repeatable = record.flag("repeatable"),
                .diff = record.text("diff"),
                .planned = static_cast<std::size_t>(record.count("planned")),
                .description = record.text("description"),
                .notes = {},
                .answered = false,
                .error = {},
                .result = {}};
  if (auto* step = this->step(change.step)) step->changes.push_back(change.id);
  changes_[change.id] = std::move(change);
}

void History::apply_note(const Record& record) {
  const auto found = changes_.find(record.count("id"));
  if (found == changes_.end() || record.field("value") == nullptr) return;
  found->second.notes.emplace_back(record.text("key"), *record.field("value"));
}

void History::apply_outcome(const Record& record) {
  const auto found = changes_.find(record.count("id"));
  if (found == changes_.end()) return;
  found->second.answered = true;
  found->second.error = copy_of(record.field("error"));
  found->second.result = copy_of(record.field("result"));
}

void History::apply_acted(const Record& record) {
  auto* step = this->step(record.text("path"));
  if (step == nullptr) return;
  step->acted = true;
  step->value = copy_of(record.field("value"));
}

void History::apply_end(const Record& record) {
  auto* step = this->step(record.text("path"));
  if (step == nullptr) return;
  step->state = record.text("state");
  step->ended = record.number;
  step->ended_at = record.time;
  step->spans_resume = step->first_begun < process_.first_record;
  step->seen = copy_of(record.field("seen"));
  step->by = record.text("by");
  step->error = copy_of(record.field("error"));
  if (!step->finished()) return;
  step->ever_finished = true;
  step->calls.clear();
  if (record.field("value") != nullptr) step->value = copy_of(record.field("value"));
  step->reopened = false;
  step->was_done = false;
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

void History::apply_group(const Record& record) {
  const auto path = record.text("path");
  groups_[path] = record.number;
  for_each_within(path, [&](Step& step) {
    if (step.reopened) step.kept = record.number;
    step.reopened = step.was_done = false;
  });
}

// A finished `try` has its outcome, so its own clean-ups no longer reopen its steps. Those of an outer group still do.
void History::apply_try(const Record& record) {
  apply_group(record);
  for_each_within(record.text("path"), [](Step& step) { step.given_up = step.given_up || !step.finished(); });
}

void History::apply_answer(const Record& record) {
  const auto* value = record.field("value");
  answers_[record.text("path")] = {.kind = record.text("kind"),
                                   .text = record.text("text"),
                                   .value = value == nullptr ? Value() : *value,
                                   .by = record.text("by"),
                                   .record = record.number,
                                   .no_return = record.text("no_return")};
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

const Change* History::change(ChangeId id) const {
  const auto found = changes_.find(id);
  return found == changes_.end() ? nullptr : &found->second;
}

std::vector<const Change*> History::attempt_changes(const Step& step) const {
  std::vector<const Change*> changes;
  for (auto i = step.first_of_attempt; i < step.changes.size(); ++i) changes.push_back(change(step.changes[i]));
  return changes;
}

bool History::changed(const Step& step) const { return last_sent(step) != 0; }

std::uint64_t History::last_sent(const Step& step) const {
  for (auto i = step.changes.size(); i-- > 0;) {
    if (const auto* one = change(step.changes[i]); one->sent()) return one->record;
  }
  return 0;
}

bool History::sent_any_change(std::uint64_t after_record) const {
  for (const auto& [id, change] : changes_) {
    if (change.record > after_record && change.sent()) return true;
  }
  return false;
}

std::vector<std::string> History::done_by_hand() const {
  std::vector<std::string> paths;
  for (const auto& [path, answer] : answers_) {
    if (answer.kind == kManual) paths.push_back(path);
  }
  return paths;
}

bool History::has_acted() const { return sent_any_change() || !done_by_hand().empty(); }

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
  const auto* targets = start_ ? start_->field("targets") : nullptr;
  const auto* list = targets == nullptr ? nullptr : targets->get_if<ValueList>();
  if (list != nullptr) {
    for (const auto& target : *list) {
      if (const auto* name = target.get_if<std::string>()) hosts.insert(*name);
    }
  }
  for (const auto& [id, change] : changes_) {
    for (auto& host : change.hosts()) hosts.insert(std::move(host));
  }
  return hosts;
}

ValueList History::files() const { return files_; }

}  // namespace opshost::journal
