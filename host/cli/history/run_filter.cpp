#include "host/cli/history/run_filter.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <filesystem>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/time.hpp"

namespace opshost::cli {

namespace {

/// The names of a procedure: its library name, or the path of its file and the file's name with and without ".lua".
std::vector<std::string> procedure_names(const std::string& procedure) {
  std::vector<std::string> names{procedure};
  if (!procedure.ends_with(".lua")) return names;
  const std::filesystem::path path(procedure);
  names.push_back(path.filename().string());
  names.push_back(path.stem().string());
  return names;
}

/// "killed while running" is found as that and as "killed"; whatever needs a resume or a clean-up also as "unfinished".
std::vector<std::string> state_names(const journal::RunSummary& run) {
  std::vector<std::string> names{run.state};
  if (const auto blank = run.state.find(' '); blank != std::string::npos) names.push_back(run.state.substr(0, blank));
  if (run.unfinished) names.emplace_back("unfinished");
  return names;
}

/// Parameters name only a part of the hosts: others come from an inventory, or stand in the script. So the journal is
/// read, which only this option needs.
std::vector<std::string> host_names(const journal::RunFolder& folder) {
  const auto hosts = journal::read_run(folder).history.hosts();
  return {hosts.begin(), hosts.end()};
}

std::string time_before_now(Duration ago) {
  using std::chrono::system_clock;
  const auto then =
      system_clock::to_time_t(system_clock::now() - std::chrono::duration_cast<system_clock::duration>(ago));
  std::tm parts{};
  ::gmtime_r(&then, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &parts)};
}

/// True for the beginning of a record's time that ends behind the day, the minute or the second.
bool is_time(const std::string& text) {
  constexpr std::string_view kForm = "0000-00-00T00:00:00";
  if (text.size() != 10 && text.size() != 16 && text.size() != 19) return false;
  const auto fits = [](char given, char form) { return form == '0' ? given >= '0' && given <= '9' : given == form; };
  if (!std::equal(text.begin(), text.end(), kForm.begin(), fits)) return false;
  const auto part = [&text](std::size_t at) { return static_cast<unsigned>(std::stoi(text.substr(at, 2))); };
  const std::chrono::year_month_day date(std::chrono::year(std::stoi(text.substr(0, 4))), std::chrono::month(part(5)),
                                         std::chrono::day(part(8)));
  return date.ok() && (text.size() < 16 || (part(11) < 24 && part(14) < 60)) && (text.size() < 19 || part(17) < 60);
}

}  // namespace

bool WantedName::fits(const std::vector<std::string>& names) {
  if (!wanted_) return true;
  seen_.insert(names.begin(), names.end());
  const bool found = std::any_of(names.begin(), names.end(), [this](const std::string& name) {
    return ::fnmatch(wanted_->c_str(), name.c_str(), 0) == 0;
  });
  was_found_ = was_found_ || found;
  return found;
}

std::string WantedName::missed() const {
  if (!wanted_ || was_found_) return {};
  const std::vector<std::string> seen(seen_.begin(), seen_.end());
  return "; none has the " + noun_ + " \"" + *wanted_ + "\"" + did_you_mean(*wanted_, seen);
}

bool RunFilter::fits(const journal::RunFolder& folder, const journal::RunSummary& run) {
  // Each one is asked, so that it knows whether any run fits it.
  const bool procedure = procedure_.fits(procedure_names(run.start.text("procedure")));
  const bool host = !host_.is_wanted() || host_.fits(host_names(folder));
  const bool state = state_.fits(state_names(run));
  const auto& began = run.start.time;
  return procedure && host && state && began >= since_ && (before_.empty() || began < before_);
}

std::string RunFilter::nothing_text() const {
  return "no runs fit" + procedure_.missed() + host_.missed() + state_.missed() + "\n";
}

std::vector<Option> RunFilter::options(const std::shared_ptr<RunFilter>& filter) {
  return {
      {.name = "--procedure",
       .value_name = "NAME",
       .doc = "of this procedure: ark.maintenance.stop, 'ark.*', restart.lua",
       .set = [filter](const std::string& name) { filter->procedure_.want(name); }},
      {.name = "--host",
       .value_name = "NAME",
       .doc = "that changed this host, or was to: web1, 'web*', 10.0.0.7",
       .set = [filter](const std::string& name) { filter->host_.want(name); }},
      {.name = "--state",
       .value_name = "STATE",
       .doc = "in this state: done, failed, unfinished",
       .set = [filter](const std::string& state) { filter->state_.want(state); }},
      {.name = "--since",
       .value_name = "TIME",
       .doc = "begun since then: 2h, 7d, 2026-03-01, '2026-03-01 05:00' (UTC)",
       .set = [filter](const std::string& time) { filter->since_ = parse_time("--since", time); }},
      {.name = "--before", .value_name = "TIME", .doc = "begun before then", .set = [filter](const std::string& time) {
         filter->before_ = parse_time("--before", time);
       }}};
}

std::string parse_time(const std::string& option, const std::string& text) {
  if (const auto ago = parse_duration(text)) return time_before_now(*ago);
  auto time = text.ends_with('Z') ? text.substr(0, text.size() - 1) : text;
  std::replace(time.begin(), time.end(), ' ', 'T');
  if (is_time(time)) return time;
  throw Error("usage.option", option +
                                  " takes a time ago (2h, 7d) or a time in UTC (2026-03-01, \"2026-03-01 05:00\"), "
                                  "got \"" +
                                  text + "\"");
}

}  // namespace opshost::cli
