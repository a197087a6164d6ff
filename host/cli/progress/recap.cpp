#include "host/cli/progress/recap.hpp"

#include <algorithm>
#include <array>

#include "host/runtime/terminal/table.hpp"

namespace opshost::progress {

namespace {

/// What was done on one host, or on several.
struct Tally {
  std::string name;
  std::array<std::size_t, 8> steps{};  ///< number by state
  bool not_begun = false;              ///< an item that never began
  std::optional<TimePoint> began{};
  TimePoint ended{};

  [[nodiscard]] std::size_t of(State state) const { return steps.at(static_cast<std::size_t>(state)); }
  [[nodiscard]] bool is_fine() const {
    return of(State::failed) == 0 && of(State::stopped) == 0 && !not_begun && !name.empty();
  }

  void add_time(TimePoint from, TimePoint until) {
    began = std::min(began.value_or(from), from);
    ended = std::max(ended, until);
  }
};

class Tallies {
 public:
  explicit Tallies(const RunTree& run) : run_(run) { add(run.root()); }
  std::vector<Tally> take() && { return std::move(tallies_); }
  /// False if some rows are for other items than hosts.
  [[nodiscard]] bool are_hosts() const { return are_hosts_; }

 private:
  Tally& of(const std::string& host) {
    const auto [known, is_new] = places_.try_emplace(host, tallies_.size());
    return is_new ? tallies_.emplace_back(Tally{.name = host}) : tallies_[known->second];
  }

  void add(const Part& part) {
    for (const auto& inner : part.parts) add(*inner);
    const bool is_item = part.kind == Part::Kind::item;
    if (is_item && part.state == State::waiting) of(run_.owner_of(part)).not_begun = true;
    if (is_item && !part.host && run_.owner_of(part) == part.name) are_hosts_ = false;
    // An item may fail between its steps.
    const bool fails_itself = is_item && part.state == State::failed && !has_failed_part(part);
    if (part.kind != Part::Kind::step && !fails_itself) return;
    if (part.extra || part.caught) return;
    auto& tally = of(run_.owner_of(part));
    ++tally.steps.at(static_cast<std::size_t>(part.state));
    if (!part.before && part.ended) tally.add_time(part.began, *part.ended);
  }

  static bool has_failed_part(const Part& part) {
    return std::any_of(part.parts.begin(), part.parts.end(),
                       [](const auto& inner) { return inner->state == State::failed && !inner->caught; });
  }

  const RunTree& run_;
  std::vector<Tally> tallies_;
  std::unordered_map<std::string, std::size_t> places_;  ///< host -> index
  bool are_hosts_ = true;
};

/// Steps outside of all hosts first, failures last.
int order_of(const Tally& tally) { return tally.name.empty() ? 0 : tally.is_fine() ? 1 : 2; }

/// Hosts without a failure share a line if there are too many for the screen.
std::vector<Tally> folded(std::vector<Tally> tallies, std::size_t most) {
  const auto later = [](const Tally& one, const Tally& other) { return order_of(one) < order_of(other); };
  std::stable_sort(tallies.begin(), tallies.end(), later);
  const auto [begin, end] = std::equal_range(tallies.begin(), tallies.end(), Tally{.name = "fine"}, later);
  const auto fine = end - begin;
  if (tallies.size() <= most || fine < 2) return tallies;
  Tally all{.name = std::to_string(fine) + " without a failure"};
  for (auto tally = begin; tally != end; ++tally) {
    for (std::size_t state = 0; state < all.steps.size(); ++state) all.steps.at(state) += tally->steps.at(state);
    if (tally->began) all.add_time(*tally->began, tally->ended);
  }
  *begin = std::move(all);
  tallies.erase(begin + 1, end);
  return tallies;
}

struct Column {
  const char* title;
  State state;
  Style style;
};

std::string table_of(const std::vector<Tally>& tallies, const char* title, bool color) {
  static constexpr std::array kColumns{
      Column{"done", State::done, Style::good},          Column{"unchanged", State::already, Style::plain},
      Column{"undone", State::undone, Style::plain},     Column{"skipped", State::skipped, Style::warning},
      Column{"stopped", State::stopped, Style::warning}, Column{"failed", State::failed, Style::bad}};
  std::vector<Column> columns;
  for (const auto& column : kColumns) {
    const bool is_usual =
        column.state == State::done || column.state == State::already || column.state == State::failed;
    const bool is_used =
        std::any_of(tallies.begin(), tallies.end(), [&](const Tally& t) { return t.of(column.state) > 0; });
    if (is_usual || is_used) columns.push_back(column);
  }
  std::vector<Table::Column> titles{{title}};
  for (const auto& column : columns) titles.push_back({column.title});
  titles.push_back({"time"});
  Table table(std::move(titles));
  for (const auto& tally : tallies) {
    std::vector<Table::Cell> cells{
        {tally.name.empty() ? "other steps" : tally.name, tally.is_fine() ? Style::plain : Style::bad}};
    for (const auto& column : columns) {
      const auto count = tally.of(column.state);
      cells.emplace_back(std::to_string(count), count == 0 ? Style::faint : column.style);
    }
    cells.emplace_back(tally.not_begun ? "not begun" : tally.began ? short_time(tally.ended - *tally.began) : "-");
    table.add_row(std::move(cells));
  }
  return table.text(color);
}

}  // namespace

std::string recap(const RunTree& run, TimePoint now, const Screen& screen) {
  if (run.root().parts.empty()) return {};
  std::string text;
  for (const auto& line : picture(run, now, screen)) text += line + "\n";
  Tallies all(run);
  const auto* title = all.are_hosts() ? "host" : "item";
  auto tallies = std::move(all).take();
  if (tallies.size() < 2) return text;
  const auto most = std::max<std::size_t>(screen.height, 4);
  return text + "\n" + table_of(folded(std::move(tallies), most), title, screen.color);
}

}  // namespace opshost::progress
