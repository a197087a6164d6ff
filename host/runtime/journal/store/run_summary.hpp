#pragma once
// Summaries for lists of runs, without reading whole journals.
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

struct RunSummary {
  Record start;
  std::string state;                ///< see state_text
  bool unfinished = false;          ///< see History::unfinished
  std::vector<std::string> owed{};  ///< paths of clean-ups
  std::string last_time;            ///< of its last record
  std::string last_order_time;
  std::vector<Pending> pending{};
  Value who{};  ///< see History::who; only of a run that has not ended
};

/// nullopt: the first record is incomplete. Reads only the first and the last record if the run ended and needs no
/// resume; otherwise condensed.hpp. Throws the same errors as read_run, except for a damaged run that was abandoned.
std::optional<RunSummary> read_summary(const RunFolder& folder);

/// The hosts of a run's parameters, from its `start` record. History::hosts has all.
std::vector<std::string> targets_of(const Record& start);

/// Like find_run, but "last" passes over the runs of `opshost hosts run`: they are common during a repair.
RunFolder find_run_to_continue(const std::string& name);

/// "RUN of PROCEDURE (STATE), ..." for the latest stopped runs that are unfinished, without the run `except`.
std::string open_runs_text(const std::string& except);

/// That list as the end of a message, or "". "last" never selects such a run by itself, because the user may have meant
/// another.
std::string open_run_hint();

}  // namespace opshost::journal
