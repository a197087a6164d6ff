#include "host/runtime/plan/failed_read.hpp"

#include <algorithm>

#include "host/runtime/journal/subject_host.hpp"

namespace opshost::gate {

namespace {

/// The machine or cluster of a subject. A loopback address or a socket is on the ssh host through which it is reached.
std::string machine_of(std::string_view subject) {
  constexpr std::string_view kVia = " via ";
  const auto outermost = subject.substr(0, subject.find(kWithin));
  auto address = journal::host_in(outermost).address;
  const bool is_loopback = address == "localhost" || address == "::1" || address.starts_with("127.");
  if (!address.empty() && !is_loopback) return address;
  if (const auto via = outermost.find(kVia); via != std::string_view::npos)
    return machine_of(outermost.substr(via + kVia.size()));
  return std::string(outermost.starts_with("cluster ") ? outermost : kThisMachine);
}

}  // namespace

void note_failed_read(Plan& plan, const FunctionInfo& function, const journal::Intent& intent,
                      const std::string& error) {
  const auto place = place_of(function, intent.subject, intent.path);
  const auto machine = machine_of(intent.subject);
  const bool may_be_cured = std::ranges::any_of(plan.changes(), [&](const Plan::Change& change) {
    return machine_of(change.subject) == machine && concerns(change.place, place);
  });
  plan.add_failed_read(intent.step, error, may_be_cured);
}

}  // namespace opshost::gate
