#pragma once
// Runs as `opshost runs` shows them: a table for people, or JSON.
#include <string>
#include <vector>

#include "host/runtime/base/value.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/terminal/screen.hpp"
#include "host/runtime/terminal/table.hpp"

namespace opshost::cli {

class RunList {
 public:
  void add(const journal::RunFolder& folder, const journal::RunSummary& run);
  [[nodiscard]] bool empty() const { return rows_.empty(); }
  /// For stdout. A terminal gets the telling columns first, and what fits of the others.
  [[nodiscard]] std::string table_text() const;
  [[nodiscard]] std::string json() const;

 private:
  struct Row {
    std::string id;
    std::string procedure;
    std::string targets;
    Table::Cell state;
    std::string owes;
    std::string by;
  };
  [[nodiscard]] std::string fitted_text(const Screen& screen) const;

  std::vector<Row> rows_;
  ValueList documents_;
};

}  // namespace opshost::cli
