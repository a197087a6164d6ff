#pragma once
// Selects runs for `opshost runs`: by procedure, host, state and time.
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "host/cli/command.hpp"
#include "host/runtime/journal/store/run_summary.hpp"

namespace opshost::cli {

/// One wanted name, which may have the wildcards * and ?.
class WantedName {
 public:
  explicit WantedName(std::string noun) : noun_(std::move(noun)) {}
  void want(const std::string& name) { wanted_ = name; }
  [[nodiscard]] bool is_wanted() const { return wanted_.has_value(); }
  /// True if nothing is wanted, or one of a run's names fits.
  bool fits(const std::vector<std::string>& names);
  /// `; none has the host "web9"; did you mean "web1"?`, or "" if a run had it.
  [[nodiscard]] std::string missed() const;

 private:
  std::string noun_;
  std::optional<std::string> wanted_;
  bool was_found_ = false;
  std::set<std::string> seen_;
};

class RunFilter {
 public:
  bool fits(const journal::RunFolder& folder, const journal::RunSummary& run);
  /// Why nothing was found, for people.
  [[nodiscard]] std::string nothing_text() const;
  /// --procedure, --host, --state, --since, --before
  static std::vector<Option> options(const std::shared_ptr<RunFilter>& filter);

 private:
  WantedName procedure_{"procedure"};
  WantedName host_{"host"};
  WantedName state_{"state"};
  /// In the form of a record's time, of which they may be the beginning.
  std::string since_;
  std::string before_;
};

/// A time for --since and --before, in the form of a record's time: "2h" ago, "2026-03-01", "2026-03-01 05:00". Throws
/// Error usage.option.
std::string parse_time(const std::string& option, const std::string& text);

}  // namespace opshost::cli
