#include "bindings/keepalived/includes.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>

#include "host/runtime/base/text/text.hpp"

namespace opshost::keepalived {

namespace {

constexpr std::size_t kMostPatterns = 1000;

/// The brace that closes the one at `open`, and the commas between them. The last element is the brace.
std::vector<std::size_t> marks_of_braces(const std::string& pattern, std::size_t open) {
  std::vector<std::size_t> marks;
  int depth = 0;
  for (std::size_t at = open; at < pattern.size(); ++at) {
    if (pattern[at] == '{') ++depth;
    if (pattern[at] == ',' && depth == 1) marks.push_back(at);
    if (pattern[at] == '}' && --depth == 0) {
      marks.push_back(at);
      return marks;
    }
  }
  return {};
}

/// "a{b,c}" becomes "ab", "ac".
std::vector<std::string> without_braces(const std::string& pattern) {
  std::vector<std::string> done;
  std::vector<std::string> open{pattern};
  while (!open.empty() && done.size() + open.size() < kMostPatterns) {
    const std::string one = std::move(open.back());
    open.pop_back();
    const std::size_t brace = one.find('{');
    const auto marks = brace == std::string::npos ? std::vector<std::size_t>() : marks_of_braces(one, brace);
    if (marks.empty()) done.push_back(one);
    std::size_t begin = brace + 1;
    for (const std::size_t mark : marks) {
      open.push_back(one.substr(0, brace) + one.substr(begin, mark - begin) + one.substr(marks.back() + 1));
      begin = mark + 1;
    }
  }
  return done;
}

}  // namespace

std::string folder_of(const std::string& file) {
  const std::size_t slash = file.rfind('/');
  return slash == std::string::npos ? std::string() : file.substr(0, slash + 1);
}

std::string path_from(const std::string& folder, const std::string& path) {
  const std::string whole = path.starts_with('/') ? path : folder + path;
  return std::filesystem::path(whole).lexically_normal().string();
}

std::vector<std::string> matching_files(const std::string& pattern, const std::map<std::string, std::string>& files,
                                        const std::string& folder) {
  const auto patterns = without_braces(pattern);
  std::vector<std::string> found;
  for (const auto& [name, text] : files) {
    const std::string path = path_from(folder, name);
    const bool matches = std::any_of(patterns.begin(), patterns.end(), [&](const std::string& one) {
      return fnmatch(one.c_str(), path.c_str(), FNM_PATHNAME | FNM_PERIOD) == 0;
    });
    if (matches) found.push_back(name);
  }
  return found;
}

bool read_include(std::string_view line, IncludeLine& include) {
  constexpr std::string_view kKeyword = "include";
  constexpr std::string_view kChecks = "rmwba";
  if (!line.starts_with(kKeyword)) return false;
  line.remove_prefix(kKeyword.size());
  if (!line.empty() && kChecks.contains(line.front())) {
    include.check = line.front();
    line.remove_prefix(1);
  }
  if (line.empty() || (line.front() != ' ' && line.front() != '\t')) return false;
  include.path = trimmed(line);
  return true;
}

}  // namespace opshost::keepalived
