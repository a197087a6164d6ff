#pragma once
// Runs a procedure; shared by the commands run, resume, cleanup and plan.
#include <string>
#include <vector>

#include "host/cli/session.hpp"

namespace opshost::cli {

/// Options of a run. They may stand before or after the procedure's name.
struct RunOptions {
  std::optional<std::string> until;         ///< --until 05:00
  std::optional<std::string> answers_file;  ///< --answers FILE
  std::vector<std::string> answers;         ///< --answer PATH=ANSWER
  std::optional<std::string> in_doubt;      ///< --in-doubt retry|skip|stop
  bool yes = false;                         ///< --yes
  bool edited = false;                      ///< --edited, of resume
  bool live = true;                         ///< false: --no-live
  std::optional<std::string> on_failure;    ///< --on-failure stop|ask|rollback|repl
  std::optional<std::string> events_file;   ///< --events FILE
  std::optional<std::string> as_planned;    ///< --as-planned FILE
  bool without_plan = false;                ///< --without-plan, of resume
  std::optional<std::string> journal_copy;  ///< --journal-copy MACHINE; empty: none
  std::optional<std::string> checkout;      ///< --checkout FOLDER, of resume; absolute
  bool take_over = false;                   ///< --take-over, of resume
  std::vector<std::string> skip_hosts;      ///< --skip-host, of resume
  std::vector<std::string> skip_steps;      ///< --skip-step, of a rollback
  std::optional<std::string> obstacles;     ///< --obstacles stop|keep|restore, of a rollback
  bool ignore_later_runs = false;           ///< --ignore-later-runs
  ValueMap fleet;                           ///< --on and the other options of a fleet, by their names
  std::optional<std::string> note;          ///< --note TEXT
  std::vector<std::string> if_locked;       ///< --if-locked WHAT[:RUN]
  std::optional<std::string> hand_over;     ///< --hand-over: stdlib/internal/locks/hand_over.lua
  /// If the command line comes from the file of --as-planned: the plan for this checkout, and the file's checksum.
  std::shared_ptr<gate::SignedPlan> whole_plan;
  std::string plan_checksum;
};

/// --until, --yes, --answers, --in-doubt, --answer.
std::vector<Option> run_options(const std::shared_ptr<RunOptions>& options);
/// The same for a command that takes the command lines of `run`: its help has only those of `shown`.
std::vector<Option> run_options_showing(const std::vector<std::string>& shown,
                                        const std::shared_ptr<RunOptions>& options);

/// --skip-host, --skip-step, --obstacles and --ignore-later-runs. `options` must outlive them.
std::vector<Option> skip_options(RunOptions& options);

/// --on-failure, --if-locked, --events, --note and --no-live. `options` must outlive them.
std::vector<Option> watching_options(RunOptions& options);

/// Holds the procedure that a script's chunk returned, if it returned one.
class ProcedureSlot {
 public:
  /// The callback for Runtime::run_text.
  [[nodiscard]] std::function<void(lua_State*, int)> keeper();
  [[nodiscard]] bool is_procedure() const { return reference_ != LUA_NOREF; }
  /// True if the script returned the definition table without a call of procedure.define.
  [[nodiscard]] bool is_undefined() const { return is_undefined_; }
  /// Pushes the procedure.
  void push(lua_State* state) const { lua_rawgeti(state, LUA_REGISTRYINDEX, reference_); }

 private:
  int reference_ = LUA_NOREF;
  bool is_undefined_ = false;
};

/// Sets the `known` options and takes them out of the words. `with_value`: flags of the procedure that take one.
void take_options(std::vector<std::string>& words, const std::vector<Option>& known,
                  const std::vector<std::string>& with_value);

/// Sets the options of opshost that stand behind the procedure's name, and takes them out of the words there. `ours`:
/// all options of the command, which set `session`.
void take_options_behind(std::vector<std::string>& words, std::vector<Option> ours, const SessionOptions& session,
                         Runtime& runtime, const ProcedureSlot& procedure, const std::string& name);

/// Throws Error("usage.procedure") if the script defines a procedure without returning it, or returns an undefined one:
/// otherwise it would look like a script that did its work.
void check_returned(const ProcedureSlot& procedure, Runtime& runtime, const std::string& chunk_name);

/// The script's name in the journal: "/root/stop.lua" for a file, "ark.maintenance.stop" for a library.
std::string lasting_script_name(const std::string& name);

struct ProcedureOutcome {
  Outcome outcome;
  Value returned;  ///< {state, value}
};

/// Runs the procedure as `request` says (stdlib/internal/procedure/main.lua).
ProcedureOutcome start_procedure(Runtime& runtime, const ProcedureSlot& procedure, const ValueMap& request);

/// The data for `describe`: name, summary, source, uses, params.
Value about_procedure(Runtime& runtime, const ProcedureSlot& procedure, const std::string& name);

/// Runs the procedure, writes the last record of the run and reports its end. Returns the exit code.
int run_procedure(Runtime& runtime, const ProcedureSlot& procedure, ValueMap request, const RunOptions& options,
                  const SessionOptions& session);

/// The request's field `options`. Throws Error("usage.option") for a file that cannot be read.
Value options_value(const RunOptions& options);

}  // namespace opshost::cli
