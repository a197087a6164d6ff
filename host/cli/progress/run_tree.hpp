#pragma once
// A run as a tree: its groups, the items of its fan-outs, its steps. It is built from the records of the journal while
// they are written, and from what the script says of its groups. Drawing it is picture.hpp's work.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "host/runtime/base/time.hpp"
#include "host/runtime/journal/records.hpp"

namespace opshost::progress {

enum class State : std::uint8_t {
  waiting,  ///< an item of a fan-out that has not begun
  running,
  done,
  already,  ///< the step's goal was reached before
  skipped,  ///< a person said so
  stopped,  ///< cancelled, because something else failed or the run was interrupted
  failed,
  undone,  ///< by a rollback
};

/// How much of a transfer is done. `total` 0: unknown.
struct Copied {
  std::uint64_t done = 0;
  std::uint64_t total = 0;
  double rate = 0;                ///< bytes a second; 0: not known yet
  TimePoint since{};              ///< begin of the time over which the rate is measured
  std::uint64_t done_before = 0;  ///< at that time
};

/// Updates a transfer and its rate, which is that of the last seconds.
void measure(std::optional<Copied>& transfer, std::uint64_t done, std::uint64_t total, TimePoint now);

/// The call that a part waits for.
struct CallInFlight {
  std::string text{};  ///< `local.run({"sleep", "5"})`
  std::string seen{};  ///< what the call observed last: "connecting to web1"
  std::optional<Copied> transfer{};
  std::string last_line{};  ///< of a command's output
};

struct Part {
  enum class Kind : std::uint8_t { group, item, step };

  std::string name;
  std::string path;
  Kind kind = Kind::group;
  State state = State::running;
  bool before = false;   ///< finished by an earlier process of the run
  bool caught = false;   ///< its failure was expected: a `try` around it took the error
  bool extra = false;    ///< a clean-up or an undo
  bool host = false;     ///< an item that is a host
  bool fan_out = false;  ///< a group that holds the items of one fan-out
  std::size_t open = 0;  ///< number of its items that are not over
  bool failed_items = false;
  TimePoint began{};
  std::optional<TimePoint> ended;
  std::size_t attempts = 0;
  std::uint64_t fiber = 0;  ///< in which it runs
  CallInFlight call;
  std::string seen;      ///< what `done` or `verify` saw while the step waits for its goal
  std::string progress;  ///< of ctx:batches: its cursor and its rate
  std::string error;     ///< the first line of its error
  std::string by;        ///< skipped: who said so
  Part* parent = nullptr;
  std::vector<std::unique_ptr<Part>> parts;

  [[nodiscard]] bool over() const { return state != State::waiting && state != State::running; }
  [[nodiscard]] Duration took(TimePoint now) const { return ended.value_or(now) - began; }
};

class RunTree {
 public:
  explicit RunTree(TimePoint began);

  /// The id of the run, for people.
  void set_id(std::string id) { id_ = std::move(id); }
  [[nodiscard]] const std::string& id() const { return id_; }
  /// A record that was written now. `fiber` is the fiber that wrote it.
  void apply(const journal::Record& record, std::uint64_t fiber, TimePoint now);

  /// The items of a fan-out in the group `path`, before the first one begins. `hosts`: they are hosts.
  void expect_items(const std::string& path, const std::vector<std::string>& names, bool hosts, TimePoint now);
  /// A group, an item or a called procedure; "": the run itself.
  void begin_group(const std::string& path, std::uint64_t fiber, TimePoint now);
  void end_group(const std::string& path, State state, const std::string& error, TimePoint now);
  /// The process leaves the run. Parts drop an error that is in `reported`, the message below the recap.
  void end(TimePoint now, std::string_view reported = {});
  /// A step or an undo that an earlier process of the run has finished.
  void keep_step(const std::string& path, const std::string& state);
  /// What a step saw while it waits for its goal.
  void see(const std::string& path, std::string seen);

  /// The innermost part that runs in this fiber; nullptr: none.
  [[nodiscard]] Part* part_in(std::uint64_t fiber);
  [[nodiscard]] Part* step_at(const std::string& path) const;

  [[nodiscard]] const Part& root() const { return *root_; }
  [[nodiscard]] Part& root() { return *root_; }
  [[nodiscard]] const std::string& procedure() const { return procedure_; }
  [[nodiscard]] const std::vector<std::string>& targets() const { return targets_; }
  /// What this process does with the run: "", "resumed", "rolling back", "cleaning up".
  [[nodiscard]] const std::string& mode() const { return mode_; }
  /// Where a part belongs in a recap: to the nearest host around it, else to the run's only target, else to the
  /// outermost item. "": to none of them.
  [[nodiscard]] std::string owner_of(const Part& part) const;

 private:
  Part& add(Part& around, std::string name, const std::string& path, Part::Kind kind, TimePoint now);
  Part& group_around(std::string_view path, bool must_run);
  Part& step_for(const std::string& path, TimePoint now, bool is_undone = false);
  void begin_run(const journal::Record& record);
  void begin_step(const journal::Record& record, std::uint64_t fiber, TimePoint now);
  void end_step(const journal::Record& record, TimePoint now);
  void mark_undone(const Part& undo);
  void note_outcome(const journal::Record& record);
  void enter(Part& part, std::uint64_t fiber, TimePoint now);
  void leave(Part& part, State state, TimePoint now);
  static void end_item(Part& fan_out, State state, TimePoint now);
  void stop_parts(Part& group, TimePoint now);

  std::unique_ptr<Part> root_;
  std::unordered_map<std::string, Part*> groups_;         ///< by path; items, too
  std::unordered_map<std::string, Part*> steps_;          ///< by path, with the prefix of clean-ups and undos
  std::unordered_map<std::uint64_t, Part*> by_fiber_;     ///< the innermost part that runs in a fiber
  std::unordered_map<std::uint64_t, std::string> sends_;  ///< change in flight -> its step
  std::string id_;
  std::string procedure_;
  std::vector<std::string> targets_;
  std::string mode_;
};

}  // namespace opshost::progress
