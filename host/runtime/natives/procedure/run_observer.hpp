#pragma once
// Receives what a procedure reports about its progress, in addition to the records of its journal.
#include <cstdint>
#include <lua.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace opshost::journal {
class RunJournal;
}

namespace opshost::lua {

/// Implemented by the command line, which draws the run. `path` is that of a step or group, as in the journal.
class RunObserver {
 public:
  enum class Ending : std::uint8_t { done, failed, stopped };

  RunObserver() = default;
  RunObserver(const RunObserver&) = delete;
  RunObserver& operator=(const RunObserver&) = delete;
  virtual ~RunObserver() = default;

  /// Called in the run's first fiber, before it writes a record.
  virtual void follow(journal::RunJournal& run) = 0;
  /// Replaces the log line that says what a step does.
  virtual void log_step(std::string_view text) const = 0;
  /// The names of a fan-out's items, before the first one begins.
  virtual void expect_items(const std::string& path, const std::vector<std::string>& names, bool hosts) = 0;
  /// Called in the fiber that runs the group.
  virtual void begin_group(const std::string& path) = 0;
  virtual void end_group(const std::string& path, Ending ending, const std::string& error) = 0;
  /// A step that an earlier process finished.
  virtual void keep_step(const std::string& path, const std::string& state) = 0;
  /// What a step observes while it waits for its goal.
  virtual void see_step(const std::string& path, const std::string& seen) = 0;
  /// How far a step has come: the cursor and the rate of ctx:batches.
  virtual void show_progress(const std::string& path, const std::string& text) = 0;
};

/// nullptr removes the observer.
void set_run_observer(lua_State* state, RunObserver* observer);
RunObserver* run_observer(lua_State* state);

}  // namespace opshost::lua
