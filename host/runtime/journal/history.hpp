#pragma once
// The state of a run, computed from its records: for a run in progress, a resume and `show`.
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "host/runtime/journal/change.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/journal/step_kind.hpp"

namespace opshost::journal {

struct Step {
  std::string path;
  std::uint64_t begun = 0;        ///< record
  std::uint64_t first_begun = 0;  ///< the first `step` record
  std::string began_at;           ///< its time
  std::string first_order_time;   ///< and its order time
  std::string ended_at;
  bool spans_resume = false;  ///< a resume began between these two times
  std::string at;
  std::size_t attempts = 0;
  std::vector<ChangeId> changes;     ///< of all attempts
  std::size_t first_of_attempt = 0;  ///< index in `changes`: those from here on are the current attempt's
  bool acted = false;
  std::optional<Value> value;   ///< of `acted` or `end`, in journal form
  std::string state = "begun";  ///< begun, failed, done, already, skipped
  std::optional<Value> seen;
  std::optional<Value> error;
  std::string by;              ///< skipped: the person or the option that said so
  std::uint64_t ended = 0;     ///< record
  std::uint64_t kept = 0;      ///< record at which its group ended while it was reopened: it counts as begun there
  bool reopened = false;       ///< a clean-up may have undone it
  bool was_done = false;       ///< it was finished when it was reopened, and has not been attempted since
  bool given_up = false;       ///< it was unfinished when a `try` around it ended, so the run continued without it
  bool visited = false;        ///< reached in this process
  bool ever_finished = false;  ///< also if it was reopened since, and its repetition has failed
  bool has_undo = false;
  std::uint64_t attempted = 0;        ///< record of its last attempt
  std::vector<std::string> handlers;  ///< the paths of the handlers around it
  std::vector<std::string> subjects;  ///< of a ready step: the target, and the path or name that it manages
  std::string no_return;              ///< the point of no return before it, with its reason; empty: none
  bool is_whole = true;               ///< its last attempt has recorded no calls, so no resume can continue it
  std::vector<Record> calls;          ///< the `call` and `return` records of the current attempt
  std::uint64_t reopened_at = 0;      ///< record at which a clean-up last reopened it
  bool is_of_block = false;           ///< it enters, verifies or leaves a ctx:during: nothing undoes or reopens it
  bool is_of_replaced_run = false;    ///< a rollback has copied it from there, where it has sent its changes

  [[nodiscard]] bool finished() const { return state == "done" || state == "already" || state == "skipped"; }
  /// Finished and not reopened.
  [[nodiscard]] bool settled() const { return finished() && !reopened; }
};

struct Cleanup {
  std::string path;
  std::string group;
  std::uint64_t registered = 0;  ///< record
  std::string state;             ///< registered, ran, failed
  std::optional<Value> error;
  [[nodiscard]] bool owed() const { return state != "ran"; }
};

struct Answer {
  std::string kind;
  Value value;
  std::uint64_t record = 0;
  std::string no_return;  ///< see Step
  std::string text;       ///< of the question
};

/// Work that the operator has skipped.
struct Pending {
  std::string path;  ///< of an item or a step; in a rollback it begins with kUndoStep
  std::string host;  ///< empty: not known
  std::string by;
};

/// Each as {path, host, by}, for JSON and Lua.
ValueList pending_list(const std::vector<Pending>& pending);

/// The values of --skip-host and --skip-step.
struct Skips {
  std::set<std::string> hosts;
  std::set<std::string> steps;
  [[nodiscard]] bool empty() const { return hosts.empty() && steps.empty(); }
};

/// The last process that worked on a run.
struct LastProcess {
  std::uint64_t first_record = 0;  ///< 0: it began the run
  std::string mode;                ///< resume, cleanup, rollback; empty: it began the run
  bool tried_rollback = false;
  Skips given;      ///< on its command line
  Skips skippable;  ///< would go round its failures
  std::optional<Record> result;
};

class History {
 public:
  History() = default;
  explicit History(const std::vector<Record>& records);

  void apply(const Record& record);

  /// True if the last process has no result, and is in a rollback that has sent nothing.
  [[nodiscard]] bool is_in_empty_rollback() const;
  /// Call it if no process works on the run: a rollback that was killed before its first change leaves the state as it
  /// was.
  void note_process_gone();

  /// Removes a change whose intent could not be written: it was not sent.
  void forget_change(ChangeId id);

  [[nodiscard]] const Record* start() const { return start_ ? &*start_ : nullptr; }
  [[nodiscard]] std::uint64_t last_number() const { return last_number_; }
  [[nodiscard]] const std::string& last_time() const { return last_time_; }
  [[nodiscard]] const std::string& last_order_time() const { return last_order_time_; }

  /// nullptr: it has never begun.
  Step* step(const std::string& path);
  [[nodiscard]] const Step* step(const std::string& path) const;
  [[nodiscard]] const Step* undo_of(const std::string& path) const { return step(std::string(kUndoStep) + path); }
  [[nodiscard]] const std::map<std::string, Step>& steps() const { return steps_; }
  [[nodiscard]] const Change* change(ChangeId id) const;
  [[nodiscard]] const std::map<ChangeId, Change>& changes() const { return changes_; }
  [[nodiscard]] std::vector<const Change*> attempt_changes(const Step& step) const;
  [[nodiscard]] bool changed(const Step& step) const { return last_sent(step) != 0; }
  /// The record of the step's last change that was or may have been sent; 0: none.
  [[nodiscard]] std::uint64_t last_sent(const Step& step) const;
  [[nodiscard]] bool sent_any_change(std::uint64_t after_record = 0) const;
  /// `manual` steps that a person did. Their effects are in no record of a change.
  [[nodiscard]] std::vector<std::string> done_by_hand() const;
  /// True if the run may have changed something: a change was or may have been sent, or a person did a manual step.
  [[nodiscard]] bool has_acted() const { return sent_any_change() || !done_by_hand().empty(); }
  /// The same without the site's `begin` hook and the clean-ups. Until then a run locks nothing, and has no past.
  [[nodiscard]] bool has_own_change() const;
  /// A fact, try, require or mark; nullptr: not recorded.
  [[nodiscard]] const Record* recorded(const std::string& kind, const std::string& path) const;
  [[nodiscard]] const std::map<std::string, Record>& recorded() const { return recorded_; }
  [[nodiscard]] const Answer* answer(const std::string& path) const;
  [[nodiscard]] const std::map<std::string, Answer>& answers() const { return answers_; }
  /// False if a resume may ask again: since the answer no step of its group finished, no manual step was done, and the
  /// run has not acted after that group. `scope`: the outermost group whose later steps depend on the answer.
  [[nodiscard]] bool acted_upon(const std::string& path, const std::optional<std::string>& scope) const;
  [[nodiscard]] const std::map<std::string, Cleanup>& cleanups() const { return cleanups_; }
  [[nodiscard]] std::vector<const Cleanup*> owed() const;
  [[nodiscard]] bool group_ended(const std::string& path) const { return groups_.contains(path); }
  /// Finished steps of the group that this process did not reach.
  [[nodiscard]] std::vector<std::string> unvisited(const std::string& group) const;
  /// The steps of the group that a clean-up may have undone.
  [[nodiscard]] std::vector<std::string> reopened(const std::string& group);
  [[nodiscard]] bool has_logged(const std::string& path, const std::string& text) const {
    return logs_.contains({path, text});
  }

  [[nodiscard]] const LastProcess& last_process() const { return process_; }
  [[nodiscard]] const std::vector<Pending>& pending() const { return pending_; }
  /// The state that the last process found, and that the run keeps if that process changes nothing.
  [[nodiscard]] std::string state_before() const;
  /// The `result` record that gave the run its state; nullptr: none, or the run was resumed since.
  [[nodiscard]] const Record* result() const { return result_ ? &*result_ : nullptr; }
  /// The machine that has the copy of this journal; empty: none.
  [[nodiscard]] const std::string& journal_copy() const { return journal_copy_; }
  /// The machine of the process that began or last continued the run.
  [[nodiscard]] std::string machine() const { return text_field(who_, "host"); }
  /// The field `who` of that process.
  [[nodiscard]] const Value& who() const { return who_; }
  [[nodiscard]] const Record* abandoned() const { return abandoned_ ? &*abandoned_ : nullptr; }
  [[nodiscard]] bool rolling_back() const { return rolling_back_ && !rolled_back_; }
  [[nodiscard]] bool rolled_back() const { return rolled_back_; }
  /// True if the run cannot go forward any more, because an undo has sent a change or is pending.
  [[nodiscard]] bool is_bound_to_rollback() const;
  /// See run_state.hpp.
  [[nodiscard]] std::string state() const;
  /// True if the run needs a resume or a clean-up: it has a change of its own and is neither done nor abandoned, or a
  /// clean-up is owed.
  [[nodiscard]] bool unfinished() const;
  /// The same, if the run ended now in this state.
  [[nodiscard]] bool unfinished_as(const std::string& state) const;
  /// The hosts that the run has locked, and those that its changes name, each by name and by address.
  [[nodiscard]] std::set<std::string> hosts() const;
  /// The saved plan that the run is held to: {name, sha256, document}; nullptr: none.
  [[nodiscard]] const Value* plan() const { return plan_ ? &*plan_ : nullptr; }
  /// The numbers of the plan's changes that finished steps have sent, if the run was stopped because it left the plan;
  /// else none: a resume may make up for steps that failed before later ones.
  [[nodiscard]] std::vector<std::size_t> made_before_leaving_plan() const;
  /// All Lua files of the run: {name, sha256, origin}.
  [[nodiscard]] const ValueList& files() const { return files_; }

 private:
  void apply_session(const Record& record);
  void apply_process(const Record& record);
  void apply_step(const Record& record);
  void apply_to_step(Step& step, const Record& record) const;
  void apply_intent(const Record& record);
  void apply_cleanup(const Record& record);
  void apply_group(const Record& record);
  void apply_rollback(const Record& record);
  void apply_result(const Record& record);
  void forget_past();
  void forget_replaced_steps();
  void withdraw_rollback();
  void forget_withdrawn_undos();
  void reopen_after(const Cleanup& cleanup);
  void for_each_within(const std::string& group, const std::function<void(Step&)>& each);

  std::optional<Record> start_;
  std::optional<Record> result_;
  std::optional<Record> abandoned_;
  std::map<std::string, Step> steps_;
  std::map<ChangeId, Change> changes_;
  std::map<std::string, Record> recorded_;  ///< by kind and path
  std::map<std::string, Cleanup> cleanups_;
  std::map<std::string, Answer> answers_;
  std::map<std::string, std::uint64_t> groups_;
  std::set<std::pair<std::string, std::string>> logs_;  ///< path and text
  std::set<std::string> later_targets_;                 ///< locked after the start
  ValueList files_;
  std::optional<Value> plan_;
  std::uint64_t planned_since_ = 0;  ///< the record that brought the plan
  bool left_plan_ = false;
  LastProcess process_;
  std::vector<Pending> pending_;
  std::optional<Record> result_before_;  ///< these two: as the last process found them
  std::vector<Pending> pending_before_;
  std::uint64_t last_number_ = 0;
  std::string last_time_;
  std::string last_order_time_;
  Value who_;
  std::string journal_copy_;
  bool rolling_back_ = false;
  bool rolled_back_ = false;
  bool has_skipped_undos_ = false;
  bool has_withdrawn_undos_ = false;
};

/// True for the group's path and all paths in it; "" is the whole run.
bool is_within(const std::string& path, const std::string& group);

}  // namespace opshost::journal
