#include "host/runtime/plan/texts_of_run.hpp"

#include <algorithm>
#include <cctype>
#include <iterator>

namespace opshost::gate {

bool is_distinct(const std::string& text) {
  constexpr std::size_t kLongNumber = 8;
  constexpr std::size_t kShortName = 4;
  const bool is_word = std::all_of(text.begin(), text.end(), [](unsigned char c) { return std::isalnum(c) != 0; });
  return text.size() >= (is_word ? kLongNumber : kShortName);
}

TextsOfRun::TextsOfRun(const std::vector<std::string>& unknowns, const std::vector<std::string>& differing) {
  for (const auto& name : unknowns) marks_.push_back({.text = "<" + name + ">", .name = name});
  for (const auto& text : differing) marks_.push_back({.text = text, .name = "a name that differs in each run"});
  std::sort(marks_.begin(), marks_.end(), [](const Mark& one, const Mark& other) { return one.text < other.text; });
  for (const auto& mark : marks_) {
    if (beginnings_.find(mark.text.front()) == std::string::npos) beginnings_ += mark.text.front();
  }
}

/// The longest mark at the beginning of the text; nullptr: none. Each one there sorts before the text, and so behind
/// everything that sorts before what both have in common.
const TextsOfRun::Mark* TextsOfRun::mark_at(std::string_view text) const {
  while (!text.empty()) {
    const auto behind = std::upper_bound(marks_.begin(), marks_.end(), text,
                                         [](std::string_view wanted, const Mark& mark) { return wanted < mark.text; });
    if (behind == marks_.begin()) return nullptr;
    const auto& last = *std::prev(behind);
    if (text.starts_with(last.text)) return &last;
    const auto end = std::mismatch(text.begin(), text.end(), last.text.begin(), last.text.end()).first;
    text = text.substr(0, static_cast<std::size_t>(end - text.begin()));
  }
  return nullptr;
}

TextsOfRun::Found TextsOfRun::find_in(std::string_view text, const std::vector<std::string>& whole) const {
  if (std::find(whole.begin(), whole.end(), text) != whole.end())
    return {.parts = {"", ""}, .names = {"a value that differs in each run"}};
  Found found{.parts = {""}};
  for (std::size_t at = 0; at < text.size();) {
    const auto next = beginnings_.empty() ? text.size() : std::min(text.find_first_of(beginnings_, at), text.size());
    found.parts.back() += text.substr(at, next - at);
    if (next == text.size()) break;
    const auto* mark = mark_at(text.substr(next));
    if (mark == nullptr) {
      found.parts.back() += text[next];
    } else {
      found.names.push_back(mark->name);
      found.parts.emplace_back();
    }
    at = next + (mark == nullptr ? 1 : mark->text.size());
  }
  return found;
}

}  // namespace opshost::gate
