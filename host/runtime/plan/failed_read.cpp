#include "host/runtime/plan/failed_read.hpp"

#include <algorithm>

#include "host/runtime/journal/subject_host.hpp"

namespace opshost::gate {

namespace {

constexpr std::string_view kFailsNow = "a read fails now: ";
constexpr std::string_view kMayBeCured = "; an earlier change on its target may cure that";
constexpr std::string_view kIsNotCured = "; no earlier change is on its target, so the run probably fails here";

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

std::optional<FailedRead> failed_read_of(const Plan::Remark& remark) {
  const auto& text = remark.text;
  const bool may_be_cured = text.ends_with(kMayBeCured);
  const auto verdict = may_be_cured ? kMayBeCured : kIsNotCured;
  if (!text.starts_with(kFailsNow) || !text.ends_with(verdict)) return std::nullopt;
  return FailedRead{text.substr(kFailsNow.size(), text.size() - kFailsNow.size() - verdict.size()), may_be_cured};
}

void note_failed_read(Plan& plan, const FunctionInfo& function, const journal::Intent& intent,
                      const std::string& error) {
  const auto place = place_of(function, intent.subject, intent.path);
  const auto machine = machine_of(intent.subject);
  const bool may_be_cured = std::ranges::any_of(plan.changes(), [&](const Plan::Change& change) {
    return machine_of(change.subject) == machine && concerns(change.place, place);
  });
  auto text = std::string(kFailsNow) + error + std::string(may_be_cured ? kMayBeCured : kIsNotCured);
  const auto is_same = [&](const Plan::Remark& remark) { return remark.text == text && remark.path == intent.step; };
  if (std::ranges::none_of(plan.remarks(), is_same)) plan.add_remark(intent.step, std::move(text));
}

}  // namespace opshost::gate
