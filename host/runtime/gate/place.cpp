#include "host/runtime/gate/place.hpp"

#include <algorithm>
#include <filesystem>

#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/gate/touches_nothing.hpp"

namespace opshost::gate {

namespace {

/// True if `inner` equals `outer` or is inside it. `mark` separates the names.
bool within(std::string_view inner, std::string_view outer, std::string_view mark) {
  return inner.starts_with(outer) && (inner.size() == outer.size() || inner.substr(outer.size()).starts_with(mark));
}

/// Drops the machine's name, which not every binding knows: "host 10.0.0.7 (web1) > engine E" becomes "host 10.0.0.7 >
/// engine E".
std::string without_host_name(const std::string& subject) {
  if (!subject.starts_with("host ")) return subject;
  const auto machine_end = std::min(subject.find(kWithin), subject.size());
  const auto name = subject.find(" (");
  return name < machine_end ? subject.substr(0, name) + subject.substr(machine_end) : subject;
}

/// Normalizes a path. Symbolic links are followed only on this machine.
std::string shortest(const std::string& path, bool is_here) {
  namespace fs = std::filesystem;
  if (path.empty()) return path;
  std::error_code failed;
  fs::path whole = fs::path(path).lexically_normal();
  if (is_here) {
    const auto resolved = fs::weakly_canonical(fs::absolute(path, failed), failed);
    if (!failed) whole = resolved;
  }
  auto text = whole.string();
  while (text.size() > 1 && text.back() == '/') text.pop_back();
  return text;
}

/// True if one path equals the other or is inside it: a folder is created, listed and deleted with its content.
/// Relative paths of other machines may mean anything, so they always overlap.
bool overlap(const std::string& one, const std::string& other) {
  if ((one.front() == '/') != (other.front() == '/') || one == "." || other == ".") return true;
  const auto holds = [](const std::string& outer, const std::string& inner) {
    return outer == "/" || within(inner, outer, "/");
  };
  return holds(one, other) || holds(other, one);
}

bool is_about(const Place& change, const Place& read) {
  if (change.subject == read.subject)
    return change.path.empty() || read.path.empty() || overlap(change.path, read.path);
  if (within(read.subject, change.subject, kWithin)) return change.path.empty();
  // A change of a container also affects reads of its engine, which lists it, but not of the host.
  if (change.subject.substr(0, change.subject.rfind(kWithin)) != read.subject) return false;
  return read.path.empty() || change.destroys || change.path == read.path || change.subject.ends_with(" " + read.path);
}

}  // namespace

Place place_of(const FunctionInfo& function, const std::string& subject, const std::string& path) {
  // Only the commands of ready steps name a path.
  Place place{.reach = function.reach == Reach::anything && !path.empty() ? Reach::subject : function.reach,
              .subject = without_host_name(subject),
              .path = {},
              .destroys = function.effect == Effect::destroy};
  const auto ending = std::string(kWithin) + path;
  if (!path.empty() && place.subject.ends_with(ending)) {
    place.subject.resize(place.subject.size() - ending.size());
  }
  place.path = shortest(path, place.subject == kThisMachine);
  return place;
}

bool concerns(const Place& change, const Place& read) {
  if (read.reach == Reach::nothing || read.subject.empty() || read.subject == kTouchesNothing) return false;
  if (change.reach == Reach::anything || read.reach == Reach::anything) return true;
  if (change.reach == Reach::servers && read.reach == Reach::servers) return true;
  return is_about(change, read);
}

void Look::add(const Place& read) {
  const auto same = [&read](const Place& known) {
    return known.reach == read.reach && known.subject == read.subject && known.path == read.path;
  };
  if (std::none_of(reads.begin(), reads.end(), same)) reads.push_back(read);
  if (outer) outer->add(read);
}

void Look::note_stale(std::size_t change) {
  if (stale == 0 || change < stale) stale = change;
  if (outer) outer->note_stale(change);
}

}  // namespace opshost::gate
