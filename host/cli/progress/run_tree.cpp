#include "host/cli/progress/run_tree.hpp"

#include <algorithm>

#include "host/runtime/journal/history.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/lua/traceback.hpp"

namespace opshost::progress {

namespace {

/// Without the position in the script, which the report of the failure has.
std::string first_line(const std::string& text) {
  const auto line = text.substr(0, text.find('\n'));
  const auto position = lua::position_length(line);
  return position == 0 ? line : line.substr(position + 2);
}

std::string error_of(const journal::Record& record) {
  const auto* error = record.field("error");
  return error == nullptr ? std::string() : first_line(text_field(*error, "message"));
}

State state_named(const std::string& name) {
  if (name == "done") return State::done;
  if (name == "already") return State::already;
  if (name == "skipped") return State::skipped;
  return name == "undone" ? State::undone : State::failed;
}

/// The path below a group: "stop" of "web1/stop" in "web1".
std::string name_in(const Part& group, std::string_view path) {
  return std::string(group.path.empty() ? path : path.substr(group.path.size() + 1));
}

bool holds_failure(const Part& group) {
  return std::any_of(group.parts.begin(), group.parts.end(),
                     [](const auto& part) { return part->state == State::failed && !part->caught; });
}

void mark_caught(Part& part) {
  part.caught = true;
  for (const auto& inner : part.parts) mark_caught(*inner);
}

/// `reported` has the error of an item after the item's name (`prefix`), or at its start if a person has aborted.
void drop_errors(Part& part, std::string_view reported, std::string prefix) {
  if (part.kind == Part::Kind::item) prefix = "  " + part.name + ": ";
  if (reported.starts_with(part.error) || reported.contains(prefix + part.error)) part.error.clear();
  for (const auto& inner : part.parts) drop_errors(*inner, reported, prefix);
}

}  // namespace

void measure(std::optional<Copied>& transfer, std::uint64_t done, std::uint64_t total, TimePoint now) {
  using Seconds = std::chrono::duration<double>;
  constexpr Seconds kLeast{1};
  constexpr Seconds kMost{5};
  if (!transfer || done < transfer->done || total != transfer->total) {
    transfer = Copied{.done = done, .total = total, .since = now, .done_before = done};
    return;
  }
  transfer->done = done;
  const Seconds since = now - transfer->since;
  if (since < kLeast) return;
  transfer->rate = static_cast<double>(done - transfer->done_before) / since.count();
  if (since < kMost) return;
  transfer->since = now;
  transfer->done_before = done;
}

RunTree::RunTree(TimePoint began) : root_(std::make_unique<Part>()) {
  root_->began = began;
  groups_[""] = root_.get();
}

Part& RunTree::add(Part& around, std::string name, const std::string& path, Part::Kind kind, TimePoint now) {
  auto& part = *around.parts.emplace_back(std::make_unique<Part>());
  part.name = std::move(name);
  part.path = path;
  part.kind = kind;
  part.began = now;
  part.parent = &around;
  (kind == Part::Kind::step ? steps_ : groups_)[path] = &part;
  return part;
}

/// Names may contain "/", so only a known group ends a path's first part. `must_run`: only one that is running.
Part& RunTree::group_around(std::string_view path, bool must_run) {
  for (auto slash = path.rfind('/'); slash != std::string_view::npos && slash > 0; slash = path.rfind('/', slash - 1)) {
    const auto group = groups_.find(std::string(path.substr(0, slash)));
    if (group != groups_.end() && (!must_run || group->second->state == State::running)) return *group->second;
  }
  return *root_;
}

void RunTree::apply(const journal::Record& record, std::uint64_t fiber, TimePoint now) {
  const auto& kind = record.kind;
  if (kind == "start" || kind == "session") return begin_run(record);
  if (kind == "step") return begin_step(record, fiber, now);
  if (kind == "end") return end_step(record, now);
  if (kind == "outcome") return note_outcome(record);
  if (kind == "intent") sends_[record.count("id")] = record.text("step");
  if (kind == "attempt") {
    if (auto* step = step_at(record.text("path"))) {
      ++step->attempts;
      step->seen.clear();
    }
  }
  if (kind == "try" && !record.flag("ok")) {
    if (const auto group = groups_.find(record.text("path")); group != groups_.end()) mark_caught(*group->second);
  }
  if (kind == "rollback" && record.text("state") == "begun") mode_ = "rolling back";
}

void RunTree::begin_run(const journal::Record& record) {
  if (record.kind == "start") {
    const auto name = record.text("procedure");
    procedure_ = name.substr(name.starts_with('/') ? name.rfind('/') + 1 : 0);
    targets_ = journal::targets_of(record);
    return;
  }
  const auto mode = record.text("mode");
  mode_ = mode == "cleanup" ? "cleaning up" : mode == "rollback" ? "rolling back" : "resumed";
}

Part& RunTree::step_for(const std::string& path, TimePoint now, bool is_undone) {
  if (auto* known = step_at(path)) return *known;
  for (const auto prefix : {journal::kCleanupStep, journal::kUndoStep}) {
    if (!path.starts_with(prefix)) continue;
    const auto of = path.substr(prefix.size());
    auto& group = prefix == journal::kUndoStep ? *root_ : group_around(of, false);
    auto& step = add(group, std::string(prefix) + name_in(group, of), path, Part::Kind::step, now);
    step.extra = true;
    if (prefix == journal::kUndoStep) mode_ = "rolling back";
    return step;
  }
  auto& group = group_around(path, !is_undone);
  return add(group, name_in(group, path), path, Part::Kind::step, now);
}

void RunTree::begin_step(const journal::Record& record, std::uint64_t fiber, TimePoint now) {
  auto& step = step_for(record.text("path"), now);
  step.before = false;
  step.error.clear();
  enter(step, fiber, now);
}

void RunTree::enter(Part& part, std::uint64_t fiber, TimePoint now) {
  part.state = State::running;
  part.began = now;
  part.ended.reset();
  part.fiber = fiber;
  by_fiber_[fiber] = &part;
}

void RunTree::end_item(Part& fan_out, State state, TimePoint now) {
  if (state == State::failed) fan_out.failed_items = true;
  if (--fan_out.open > 0) return;
  fan_out.state = fan_out.failed_items ? State::failed : State::done;
  fan_out.ended = now;
}

void RunTree::leave(Part& part, State state, TimePoint now) {
  // A stop behind a failure must not hide it: abort() at a repair prompt, or a fan-out that begins no more items.
  if (state == State::stopped && holds_failure(part)) state = State::failed;
  if (part.parent != nullptr && part.parent->fan_out && !part.over()) end_item(*part.parent, state, now);
  part.state = state;
  part.ended = now;
  part.call = {};
  part.seen.clear();
  part.progress.clear();
  const auto in_fiber = by_fiber_.find(part.fiber);
  if (in_fiber == by_fiber_.end() || in_fiber->second != &part) return;
  if (part.parent != nullptr && part.parent->fiber == part.fiber) {
    in_fiber->second = part.parent;
  } else {
    by_fiber_.erase(in_fiber);
  }
}

void RunTree::end_step(const journal::Record& record, TimePoint now) {
  auto* step = step_at(record.text("path"));
  if (step == nullptr) return;
  leave(*step, state_named(record.text("state")), now);
  step->error = error_of(record);
  step->by = record.text("by");
  mark_undone(*step);
}

void RunTree::mark_undone(const Part& undo) {
  if (!journal::is_undo(undo.path) || (undo.state != State::done && undo.state != State::already)) return;
  // A group is undone with the last of its steps that were done.
  const auto remains = [](const auto& inner) { return inner->state == State::done && !inner->extra; };
  auto* part = step_at(undo.path.substr(journal::kUndoStep.size()));
  while (part != nullptr && part->parent != nullptr && part->state == State::done &&
         std::ranges::none_of(part->parts, remains)) {
    part->state = State::undone;
    part = part->parent;
  }
}

/// Why the current attempt failed, until the step ends.
void RunTree::note_outcome(const journal::Record& record) {
  const auto sent = sends_.extract(record.count("id"));
  if (sent.empty()) return;
  if (auto* step = step_at(sent.mapped())) step->error = error_of(record);
}

void RunTree::expect_items(const std::string& path, const std::vector<std::string>& names, bool hosts, TimePoint now) {
  const auto around = groups_.find(path);
  if (around == groups_.end() || names.empty()) return;
  const auto title = std::to_string(names.size()) + (hosts ? " host" : " item") + (names.size() == 1 ? "" : "s");
  auto& fan_out = *around->second->parts.emplace_back(std::make_unique<Part>());
  fan_out.name = title;
  fan_out.path = path;
  fan_out.began = now;
  fan_out.parent = around->second;
  fan_out.fan_out = true;
  const auto prefix = path.empty() ? std::string() : path + "/";
  for (const auto& name : names) {
    if (groups_.contains(prefix + name)) continue;
    auto& item = add(fan_out, name, prefix + name, Part::Kind::item, {});
    item.state = State::waiting;
    item.host = hosts;
    ++fan_out.open;
  }
}

void RunTree::begin_group(const std::string& path, std::uint64_t fiber, TimePoint now) {
  const auto known = groups_.find(path);
  auto& around = group_around(path, true);
  auto& group =
      known == groups_.end() ? add(around, name_in(around, path), path, Part::Kind::group, now) : *known->second;
  enter(group, fiber, now);
}

/// Steps that were stopped have no last record.
void RunTree::stop_parts(Part& group, TimePoint now) {
  for (const auto& part : group.parts) {
    stop_parts(*part, now);
    if (part->state == State::running) leave(*part, State::stopped, now);
  }
}

void RunTree::end_group(const std::string& path, State state, const std::string& error, TimePoint now) {
  const auto group = groups_.find(path);
  if (group == groups_.end()) return;
  stop_parts(*group->second, now);
  leave(*group->second, state, now);
  group->second->error = first_line(error);
}

void RunTree::end(TimePoint now, std::string_view reported) {
  drop_errors(*root_, reported, "");
  root_->ended = now;
  stop_parts(*root_, now);
}

void RunTree::keep_step(const std::string& path, const std::string& state) {
  auto& step = step_for(path, {}, state == "undone");
  step.state = state_named(state);
  step.before = true;
  step.ended = step.began;
  mark_undone(step);
}

void RunTree::see(const std::string& path, std::string seen) {
  if (auto* step = step_at(path)) step->seen = std::move(seen);
}

Part* RunTree::part_in(std::uint64_t fiber) {
  const auto part = by_fiber_.find(fiber);
  return part == by_fiber_.end() ? nullptr : part->second;
}

Part* RunTree::step_at(const std::string& path) const {
  const auto step = steps_.find(path);
  return step == steps_.end() ? nullptr : step->second;
}

std::string RunTree::owner_of(const Part& part) const {
  const Part* outermost = nullptr;
  for (const auto* around = &part; around != nullptr; around = around->parent) {
    const bool is_target = std::ranges::contains(targets_, around->name);
    if (around->host || is_target) return around->name;
    if (around->kind == Part::Kind::item) outermost = around;
  }
  if (targets_.size() == 1) return targets_.front();
  return outermost == nullptr ? std::string() : outermost->name;
}

}  // namespace opshost::progress
