#include "host/cli/history/run_list.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/identity.hpp"

namespace opshost::cli {

namespace {

std::string joined(const std::vector<std::string>& names, const char* between) {
  std::string text;
  for (const auto& name : names) text += (text.empty() ? "" : between) + name;
  return text;
}

std::string who_of(const journal::Record& start) {
  const auto* who = start.field("who");
  return who == nullptr ? std::string() : journal::identity_text(*who);
}

}  // namespace

void RunList::add(const journal::RunFolder& folder, const journal::RunSummary& run) {
  const auto targets = journal::targets_of(run.start);
  rows_.push_back({.id = folder.id,
                   .procedure = run.start.text("procedure"),
                   .targets = joined(targets, " "),
                   .state = {run.state, run.unfinished ? Style::warning : Style::plain},
                   .owes = joined(run.owed, ", "),
                   .by = who_of(run.start)});
  documents_.emplace_back(ValueMap{{"run", folder.id},
                                   {"procedure", run.start.text("procedure")},
                                   {"state", run.state},
                                   {"unfinished", run.unfinished},
                                   {"targets", joined(targets, " ")},
                                   {"target_list", ValueList(targets.begin(), targets.end())},
                                   {"began", run.start.time},
                                   {"last", run.last_time},
                                   {"who", who_of(run.start)},
                                   {"owed", ValueList(run.owed.begin(), run.owed.end())}});
}

std::string RunList::table_text() const {
  if (const auto screen = screen_of(STDOUT_FILENO)) return fitted_text(*screen);
  Table table({{"run"}, {"procedure"}, {"targets"}, {"state"}, {"owes"}, {"by"}});
  for (const auto& row : rows_) table.add_row({row.id, row.procedure, row.targets, row.state, row.owes, row.by});
  return table.text(wants_color(STDOUT_FILENO));
}

std::string RunList::fitted_text(const Screen& screen) const {
  constexpr std::size_t kNarrowest = 8;
  std::vector<Table::Column> columns{{"run"}, {"state"}, {.title = "procedure", .narrowest = kNarrowest}};
  std::vector<std::string Row::*> fields;
  // Empty columns would take the room of others.
  for (const auto& more : {std::pair{"owes", &Row::owes}, {"targets", &Row::targets}, {"by", &Row::by}}) {
    if (std::all_of(rows_.begin(), rows_.end(), [&more](const Row& row) { return (row.*more.second).empty(); }))
      continue;
    columns.push_back({.title = more.first, .align = Table::Align::left, .narrowest = kNarrowest});
    fields.push_back(more.second);
  }
  Table table(columns);
  for (const auto& row : rows_) {
    std::vector<Table::Cell> cells{row.id, row.state, row.procedure};
    for (const auto field : fields) cells.emplace_back(row.*field);
    table.add_row(std::move(cells));
  }
  std::vector<std::string> left_out;
  for (const auto column : table.fit(screen.width)) left_out.push_back(columns[column].title);
  if (left_out.empty()) return table.text(screen.color);
  const auto note = "(no room for: " + joined(left_out, ", ") + "; --json has all)";
  return table.text(screen.color) + styled(note, Style::faint, screen.color) + "\n";
}

std::string RunList::json() const { return json_text(documents_) + "\n"; }

}  // namespace opshost::cli
