#include "host/cli/history/report/story.hpp"

#include <algorithm>
#include <ranges>

#include "host/cli/history/run_words.hpp"
#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/journal/subject_host.hpp"

namespace opshost::cli {

namespace {

constexpr std::string_view kHost = "host ";

std::string identity_in(const journal::Record& record) {
  const auto* who = record.field("who");
  return who == nullptr ? std::string() : journal::identity_text(*who);
}

std::vector<std::string> edited_in(const journal::Record& record) {
  std::vector<std::string> files;
  const auto* edited = record.field("edited");
  const auto* list = edited == nullptr ? nullptr : edited->get_if<ValueList>();
  if (list == nullptr) return files;
  for (const auto& file : *list) {
    if (const auto* name = file.get_if<std::string>()) files.push_back(*name);
  }
  return files;
}

/// A step's path without the mark of a clean-up or an undo.
std::string path_of(const journal::Step& step) {
  for (const auto mark : {journal::kCleanupStep, journal::kUndoStep}) {
    if (step.path.starts_with(mark)) return step.path.substr(mark.size());
  }
  return step.path;
}

}  // namespace

std::vector<std::string> path_parts(const std::string& path) {
  std::vector<std::string> parts;
  std::string part;
  for (const char letter : path) {
    // The slashes of a file in a step's name, as in "web1/file /etc/motd", separate no groups.
    const bool is_in_file = part.ends_with(' ') || part.find(" /") != std::string::npos;
    if (letter == '/' && !is_in_file && part.find_first_not_of('/') != std::string::npos) {
      parts.push_back(std::exchange(part, {}));
    } else {
      part += letter;
    }
  }
  if (!part.empty()) parts.push_back(std::move(part));
  return parts;
}

Story::Story(journal::RunFolder folder) : folder_(std::move(folder)), records_(journal::records_with_shards(folder_)) {
  for (const auto& record : records_) history_.apply(record);
  if (history_.start() == nullptr)
    throw Error("usage.run", "the run " + folder_.id + " was cut off before it began; there is nothing to report");
  for (const auto& record : records_) {
    read_session(record);
    read_stretch(record);
    if (record.kind == "outcome") answered_at_[record.count("id")] = record.time;
  }
  end_open_stretches(sessions_.back().ended);
  const bool is_open = sessions_.back().result == nullptr && history_.abandoned() == nullptr && !history_.rolled_back();
  is_running_ = is_open && !journal::state_text(folder_, history_).starts_with("killed");
  read_host_names();
  std::set<const journal::Step*> seen;
  for (auto& stretch : stretches_) {
    stretch.hosts = hosts_of(*stretch.step);
    if (seen.insert(stretch.step).second) steps_.push_back(stretch.step);
  }
  add_changes_without_step();
}

void Story::add_changes_without_step() {
  for (const auto& [id, change] : history_.changes()) {
    if (!change.step.empty()) continue;
    const auto until = answered_at(id);
    stretches_.push_back(
        {.step = nullptr,
         .hosts = change.subject.empty() ? std::vector<std::string>() : std::vector{host_of_subject(change.subject)},
         .from = millis_of(change.time),
         .until = millis_of(until.empty() ? sessions_.back().ended : until),
         .state = !change.answered ? "begun"
                  : change.error   ? "failed"
                                   : "done"});
  }
}

void Story::read_session(const journal::Record& record) {
  if (record.kind == "start" || record.kind == "session") {
    const auto mode = record.text("mode");
    sessions_.push_back({.mode = mode.empty() ? "run" : mode,
                         .who = identity_in(record),
                         .version = record.text("version"),
                         .began = record.time,
                         .ended = record.time,
                         .first = record.number,
                         .edited_scripts = edited_in(record)});
  }
  if (record.kind == "abandon" || sessions_.empty()) return;  // written by a process that did not work on the run
  sessions_.back().ended = record.time;
  if (record.kind == "result") sessions_.back().result = &record;
}

void Story::read_stretch(const journal::Record& record) {
  if (record.kind == "session") end_open_stretches(sessions_.size() < 2 ? record.time : sessions_.rbegin()[1].ended);
  const bool begins = record.kind == "step";
  if (!begins && record.kind != "end") return;
  const auto path = record.text("path");
  const auto* step = history_.step(path);
  if (step == nullptr) return;
  if (begins) {
    const auto from = millis_of(record.time);
    const bool is_new = open_.emplace(path, stretches_.size()).second;
    if (is_new) stretches_.push_back({.step = step, .hosts = {}, .from = from, .until = from, .state = "begun"});
    return;
  }
  const auto open = open_.find(path);
  if (open == open_.end()) return;
  stretches_[open->second].until = millis_of(record.time);
  stretches_[open->second].state = record.text("state");
  open_.erase(open);
}

void Story::end_open_stretches(const std::string& time) {
  for (const auto& [path, stretch] : open_) stretches_[stretch].until = millis_of(time);
  open_.clear();
}

const Session& Story::session_of(const journal::Record& record) const {
  const auto after = std::find_if(sessions_.begin(), sessions_.end(),
                                  [&record](const Session& session) { return session.first > record.number; });
  return after == sessions_.begin() ? *after : *std::prev(after);
}

std::string Story::clock(const std::string& time) const {
  constexpr std::size_t kDay = 10;  // "2026-03-01T05:02:11.250Z"
  constexpr std::size_t kSecond = 19;
  if (time.size() < kSecond) return time;
  const auto of_day = time.substr(kDay + 1, kSecond - kDay - 1);
  return time.starts_with(start().time.substr(0, kDay)) ? of_day : time.substr(0, kDay) + " " + of_day;
}

std::string Story::answered_at(journal::ChangeId change) const {
  const auto found = answered_at_.find(change);
  return found == answered_at_.end() ? std::string() : found->second;
}

const Value* Story::last_error() const {
  for (const auto& session : std::views::reverse(sessions_)) {
    const auto* error = session.result == nullptr ? nullptr : session.result->field("error");
    if (error != nullptr) return error;
  }
  return nullptr;
}

void Story::read_host_names() {
  for (auto& target : journal::targets_of(start())) hosts_.insert(std::move(target));
  Value listed;
  try {
    if (const auto* hosts = start().field("hosts")) listed = journal::whole_value(folder_.path, *hosts);
  } catch (const Error&) {
    return;  // its file is damaged: hosts then have the names that the changes give them
  }
  const auto* list = listed.get_if<ValueList>();
  if (list == nullptr) return;
  for (const auto& host : *list) {
    const auto name = text_field(host, "name");
    if (name.empty()) continue;
    hosts_.insert(name);
    addresses_.emplace(text_field(host, "address"), name);
  }
}

// "host 10.0.0.7 (web1) > engine tcp://..." is web1. Of "host 10.0.0.7" and "mysql root@10.0.0.7:3306" the inventory
// knows the name. What names no known host ("this machine", "cluster prod") stands for itself.
std::string Story::host_of_subject(const std::string& subject) const {
  auto [address, name] = journal::host_in(subject);
  if (!name.empty()) return name;
  if (hosts_.contains(address)) return address;
  if (const auto known = addresses_.find(address); known != addresses_.end() && !address.empty()) return known->second;
  const auto outermost = subject.substr(0, subject.find(kWithin));
  return outermost.substr(outermost.starts_with(kHost) ? kHost.size() : 0);
}

std::vector<std::string> Story::hosts_of(const journal::Step& step) const {
  for (auto& part : path_parts(path_of(step))) {
    if (hosts_.contains(part)) return {std::move(part)};
  }
  std::vector<std::string> hosts;
  for (const auto id : step.changes) {
    auto host = host_of_subject(history_.change(id)->subject);
    if (host.empty() || std::find(hosts.begin(), hosts.end(), host) != hosts.end()) continue;
    hosts.push_back(std::move(host));
  }
  return hosts;
}

}  // namespace opshost::cli
