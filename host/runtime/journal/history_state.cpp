// The transitions between the states of a run; run_state.hpp says what each state allows.
#include <algorithm>
#include <array>
#include <utility>

#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/history.hpp"

namespace opshost::journal {

ValueList pending_list(const std::vector<Pending>& pending) {
  ValueList list;
  for (const auto& work : pending) {
    ValueMap fields{{"path", work.path}, {"by", work.by}};
    if (!work.host.empty()) fields.emplace_back("host", work.host);
    list.emplace_back(std::move(fields));
  }
  return list;
}

bool History::is_in_empty_rollback() const { return !result_ && process_.tried_rollback && !is_bound_to_rollback(); }

void History::note_process_gone() {
  if (!is_in_empty_rollback()) return;
  forget_replaced_steps();
  if (rolling_back()) withdraw_rollback();
  if (process_.mode != "rollback") return;
  result_ = result_before_;
  pending_ = pending_before_;
}

void History::apply_session(const Record& record) {
  note_process_gone();
  // A clean-up that was killed after its change has no record of its end, but may have undone steps all the same.
  for (const auto* cleanup : owed()) {
    const auto* own = step(std::string(kCleanupStep) + cleanup->path);
    const bool was_cut_off = own != nullptr && own->state != "failed" && last_sent(*own) > cleanup->registered &&
                             last_sent(*own) > process_.first_record;
    if (was_cut_off && !group_ended(cleanup->group)) reopen_after(*cleanup);
  }
  apply_process(record);
  // Only a process that was killed on its way forward makes the earlier result outdated.
  if (result_ || process_.mode == "resume") {
    result_before_ = result_;
    pending_before_ = pending_;
  }
  result_.reset();
  process_ = {};
  process_.first_record = record.number;
  process_.mode = record.text("mode");
  process_.tried_rollback = process_.mode == "rollback" || (process_.mode == "resume" && rolling_back());
  for (auto& host : record.texts("skip_hosts")) process_.given.hosts.insert(std::move(host));
  for (auto& path : record.texts("skip_steps")) process_.given.steps.insert(std::move(path));
  // The process does the pending work, or skips it again.
  if (process_.mode != "cleanup") pending_.clear();
}

void History::apply_rollback(const Record& record) {
  const auto state = record.text("state");
  if (state == "withdrawn") withdraw_rollback();
  if (state == "done") rolled_back_ = true;
  if (state == "partial") has_skipped_undos_ = true;
  if (state != "begun") return;
  forget_withdrawn_undos();
  rolling_back_ = process_.tried_rollback = true;
  pending_.clear();
}

void History::apply_result(const Record& record) {
  const auto* error = record.field("error");
  left_plan_ = left_plan_ || (error != nullptr && text_field(*error, "code") == "gate.not_planned");
  result_ = process_.result = record;
  if (!is_bound_to_rollback()) forget_replaced_steps();
  if (rolling_back() && !is_bound_to_rollback()) withdraw_rollback();
  // Before format 5, a rollback that had sent nothing also ended in this state.
  const bool is_outdated = record.text("state") == "rollback failed" && !rolling_back();
  if (result_before_ && (record.flag("unchanged") || (is_outdated && state_before() == "done"))) {
    result_ = result_before_;
    pending_ = pending_before_;
  } else if (is_outdated) {
    for (auto& [name, value] : result_->fields) {
      if (name == "state") value = "failed";
    }
  } else if (process_.mode == "cleanup" && result_before_ && result_before_->field("value") != nullptr) {
    result_->fields.emplace_back("value", *result_before_->field("value"));
  }
}

// The run may go forward again, and its script does not have them.
void History::forget_replaced_steps() {
  std::erase_if(steps_, [](const auto& step) { return step.second.is_of_replaced_run; });
}

void History::withdraw_rollback() {
  rolling_back_ = false;
  has_withdrawn_undos_ = true;
  pending_.clear();
}

// An undo that found nothing to do may find something next time. Until then its record stays, for the failure report.
void History::forget_withdrawn_undos() {
  if (!std::exchange(has_withdrawn_undos_, false)) return;
  std::erase_if(steps_, [](const auto& step) { return is_undo(step.first); });
}

bool History::is_bound_to_rollback() const {
  // The undos of a fleet are in the journals of its shards, so its coordinator records when they have sent nothing.
  if (rolled_back_ || has_skipped_undos_ || (rolling_back_ && is_fleet(*this))) return true;
  for (const auto& [path, step] : steps_) {
    if (is_undo(path) && changed(step)) return true;
  }
  return std::ranges::any_of(done_by_hand(), is_undo);
}

std::string History::state() const {
  if (abandoned_) return "abandoned";
  // Killed behind its last undo, a run has no result, and must not go forward again.
  if (!result_) return rolled_back() ? "rolled_back" : rolling_back() ? "rolling back" : "running";
  return result_->text("state");
}

std::string History::state_before() const { return result_before_ ? result_before_->text("state") : "interrupted"; }

bool History::unfinished() const { return !abandoned_ && unfinished_as(state()); }

bool History::unfinished_as(const std::string& state) const {
  if (start() != nullptr && start()->flag("prompt")) return false;  // it has no goal that it could miss
  if (!owed().empty() || state == "partial") return true;
  return state != "done" && state != "rolled_back" && has_own_change();
}

bool History::has_own_change() const {
  const auto is_own = [](const std::string& path) { return !is_cleanup(path) && !is_of_begin_hook(path); };
  return std::ranges::any_of(changes_, [&](const auto& one) { return one.second.sent() && is_own(one.second.step); }) ||
         std::ranges::any_of(done_by_hand(), is_own);
}

// The answers stay. So does a step with a change that was not sent, because no id of a change may be used again.
void History::forget_past() {
  // The facts that describe the run, and the marks that describe how far its script has come.
  constexpr std::array<std::string_view, 6> kLastingFacts{"generated_secret", "has_hook",      "hooks_apply",
                                                          "k8s_cluster",      "script_edited", "wider_limit"};
  constexpr std::array<std::string_view, 2> kPassingMarks{"handled", "variables"};
  std::erase_if(steps_, [](const auto& one) { return one.second.changes.empty() && !is_of_begin_hook(one.first); });
  std::erase_if(groups_, [](const auto& one) { return !is_of_begin_hook(one.first); });
  std::erase_if(recorded_, [&](const auto& one) {
    const auto& [key, record] = one;
    // The path of a note may begin with words of its own.
    if (key.contains("site: begin")) return false;
    const auto owner = record.text("owner");
    return record.kind == "mark" ? std::ranges::contains(kPassingMarks, owner)
                                 : !std::ranges::contains(kLastingFacts, owner);
  });
}

}  // namespace opshost::journal
