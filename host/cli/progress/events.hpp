#pragma once
// Events of a run for programs, a line of JSON each. `opshost help events` documents them.
#include <memory>
#include <string>

#include "host/cli/progress/run_tree.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::progress {

class Events {
 public:
  /// Appends to `path`; "-" is stdout. Throws Error("usage.option") if it cannot be written.
  explicit Events(const std::string& path);
  ~Events();
  Events(const Events&) = delete;
  Events& operator=(const Events&) = delete;

  /// Writes the event of a record, if it is one. `run` knows the record already.
  void tell(const journal::Record& record, const RunTree& run, const std::string& id);

 private:
  Descriptor file_;
  std::unique_ptr<Output> own_;
  Output& output_;
};

/// The event as a map; null: the record is none.
Value event_of(const journal::Record& record, const RunTree& run, const std::string& id);

}  // namespace opshost::progress
