#pragma once
// Options of opshost after the name of a plain script: they are followed, or the script makes no change.
#include <string>
#include <vector>

#include "host/cli/check/argument_use.hpp"
#include "host/cli/command.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/cli/session.hpp"

namespace opshost::cli {

class ScriptOptions {
 public:
  /// `words`: those after the name.
  ScriptOptions(std::string name, const lua::ScriptSource& script, std::vector<std::string>& words,
                const SessionOptions& session, Runtime& runtime);
  ScriptOptions(const ScriptOptions&) = delete;
  ScriptOptions& operator=(const ScriptOptions&) = delete;
  ~ScriptOptions();

  /// If the script declares its options or cannot read its arguments, follows the options of `ours`, which write to the
  /// session and to `options`, and removes them from the words. Returns the exit code, or nullopt to continue. Throws
  /// Error("usage.option") for a word or an option that nothing would read.
  std::optional<int> follow(const std::vector<Option>& ours, const RunOptions& options);

  /// Runs the file, and refuses what would contradict an option of opshost among its arguments.
  Outcome run(const std::string& chunk_name, ProcedureSlot& procedure);

 private:
  void take(const std::vector<Option>& ours);
  void take_beside_declared(std::vector<Option> ours, const ArgumentUse& use);
  [[nodiscard]] bool has_parsed_options() const;
  void guard_against(const std::string& word, const std::vector<Option>& ours, const ArgumentUse& use);
  void refuse_changes(const Error& why);

  std::string name_;
  const lua::ScriptSource& script_;
  std::vector<std::string>& words_;
  const SessionOptions& session_;
  Runtime& runtime_;
  bool declares_options_ = false;
  std::optional<Error> failure_as_script_;  ///< applies unless the file returns a procedure
};

}  // namespace opshost::cli
