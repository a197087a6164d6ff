#pragma once
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// {state, result, facts} of the latest run of the procedure that sent a change. `target` selects runs on that host; ""
/// means all. The run `except` is skipped. nullopt: none.
std::optional<Value> last_run_of(const std::string& procedure, const std::string& target, const std::string& except);

/// Tells which runs last_run_of() can answer with.
class LastRuns {
 public:
  /// For a finished run. Plain scripts, which have no facts and results, do not count.
  bool has(const RunFolder& folder, const Record& start);

 private:
  void find_latest(const std::string& procedure, const std::string& target);

  std::map<std::pair<std::string, std::string>, std::string> latest_;  ///< by procedure and target; "": none
};

}  // namespace opshost::journal
