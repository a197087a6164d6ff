#include "bindings/k8s/log_end.hpp"

#include <algorithm>
#include <ranges>

namespace opshost::k8s {

namespace {

/// The time of a line, as a text that sorts; empty for a message of the node. Old nodes omit trailing zeros.
std::string time_of_line(std::string_view line) {
  constexpr std::size_t kSeconds = std::string_view("2026-01-31T12:00:00").size();
  if (line.size() <= kSeconds || line[4] != '-' || line[10] != 'T') return {};
  std::string time(line.substr(0, line.find_first_not_of(".0123456789", kSeconds)));
  std::erase(time, '.');
  time.resize(kSeconds + 9, '0');
  return time;
}

}  // namespace

LogEnd::LogEnd(std::string_view target) {
  const std::size_t query = target.find('?');
  if (query == std::string_view::npos) return;
  std::string last_line = std::string(target.substr(0, query)) + "?tailLines=1";
  for (const auto range : std::views::split(target.substr(query + 1), '&')) {
    const std::string_view parameter(range);
    if (parameter == "tailLines=0") return;
    if (parameter == "follow=true") {
      is_followed_ = true;
    } else if (parameter.starts_with("sinceSeconds=")) {
      // The last line may leave that period between the two requests, so it needs to be younger by a margin.
      const auto seconds = std::stoll(std::string(parameter.substr(parameter.find('=') + 1)));
      last_line += "&sinceSeconds=" + std::to_string((seconds + 1) / 2);
    } else if (!parameter.starts_with("tailLines=")) {
      last_line.append("&").append(parameter);
    }
  }
  target_ = std::move(last_line);
}

void LogEnd::expect(std::string_view answer) { expected_ = answer.substr(0, answer.find('\n')); }

void LogEnd::saw(const std::string& line) {
  last_line_ = line;
  latest_time_ = std::max(latest_time_, time_of_line(line));
}

bool LogEnd::is_reached() const {
  if (latest_time_ >= time_of_line(expected_)) return true;
  // A node stores a line of more than 16 KiB in pieces. It has the time of the first, and `tailLines` counts pieces.
  constexpr std::size_t kPiece = 16U << 10U;
  return last_line_.size() >= kPiece && last_line_.ends_with(expected_.substr(expected_.find(' ') + 1));
}

}  // namespace opshost::k8s
