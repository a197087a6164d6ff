#include "host/runtime/plan/downloads.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <vector>

#include "host/runtime/base/os/follow_links.hpp"

namespace opshost::gate::downloads {

namespace {

/// resolved destination -> its copies, the latest last
std::map<std::string, std::vector<std::string>>& copies() {
  static std::map<std::string, std::vector<std::string>> known;
  return known;
}

std::string resolved(const std::string& path) {
  std::error_code failed;
  const auto whole = std::filesystem::absolute(follow_links(path).value_or(path), failed);
  const auto canonical = std::filesystem::weakly_canonical(whole, failed);
  return (failed ? whole.lexically_normal() : canonical).string();
}

/// nullptr: the path is not a destination.
const std::string* copy_of(const std::string& path, const std::string& folder) {
  if (copies().empty() || path.empty() || path.contains('\0')) return nullptr;
  const auto found = copies().find(resolved((std::filesystem::path(folder) / path).string()));
  return found == copies().end() ? nullptr : &found->second.back();
}

}  // namespace

void divert(const std::string& destination, std::string copy) {
  copies()[resolved(destination)].push_back(std::move(copy));
}

void withdraw(const std::string& destination) {
  const auto found = copies().find(resolved(destination));
  if (found == copies().end()) return;
  found->second.pop_back();
  if (found->second.empty()) copies().erase(found);
}

std::string actual_path(const std::string& path) {
  const auto* copy = copy_of(path, {});
  return copy == nullptr ? path : *copy;
}

std::string with_actual_paths(const std::string& word, const std::string& folder) {
  if (copies().empty()) return word;
  if (const auto* copy = copy_of(word, folder)) return *copy;
  std::string result;
  for (std::size_t from = 0; from < word.size();) {
    const auto end = std::min(word.find_first_of(" \t\n'\";<>|&=()", from), word.size());
    const auto part = word.substr(from, end - from);
    const auto* copy = copy_of(part, folder);
    result.append(copy == nullptr ? part : *copy).append(word, end, 1);
    from = end + 1;
  }
  return result;
}

bool has_any_in(const std::string& folder) {
  if (copies().empty()) return false;
  const auto prefix = (std::filesystem::path(resolved(folder)) / "").string();
  return std::ranges::any_of(copies(), [&prefix](const auto& pair) { return pair.first.starts_with(prefix); });
}

std::size_t count() { return copies().size(); }

}  // namespace opshost::gate::downloads
