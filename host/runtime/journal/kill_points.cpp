#include "host/runtime/journal/kill_points.hpp"

#include <cstdint>
#include <map>

#include "host/runtime/journal/records.hpp"

namespace opshost::journal {

std::string kill_point_subject(std::string_view lines) {
  thread_local std::string step;
  thread_local std::map<std::string, int> changes_of_step;
  thread_local std::map<std::uint64_t, std::string> changes;
  lines.remove_suffix(1);
  // The whole text where it is one line: npos + 1 is 0.
  const auto record = decode(lines.substr(lines.rfind('\n') + 1)).value();
  for (const auto* name : {"path", "step"}) {
    if (auto named = record.text(name); !named.empty()) step = std::move(named);
  }
  const auto id = record.count("id");
  if (record.kind == "intent") changes[id] = step + " " + std::to_string(++changes_of_step[step]);
  const auto change = changes.find(id);
  return record.kind + " " + (change == changes.end() ? step : change->second);
}

}  // namespace opshost::journal
