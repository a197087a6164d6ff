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

TextsOfRun::TextsOfRun(const std::vector<std::string>& unknowns, const std::vector<std::string>& differing,
                       PlanClock clock)
    : clock_(std::move(clock)) {
  for (const auto& name : unknowns) marks_.push_back({.text = "<" + name + ">", .name = name});
  for (const auto& text : differing) marks_.push_back({.text = text, .name = "a name that differs in each run"});
  std::sort(marks_.begin(), marks_.end(), [](const Mark& one, const Mark& other) { return one.text < other.text; });
  for (const auto& mark : marks_) {
    if (!beginnings_.contains(mark.text.front())) beginnings_ += mark.text.front();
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
  if (std::ranges::contains(whole, text)) return {.parts = {"", ""}, .names = {"a value that differs in each run"}};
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

/// The size and the form of the longest time at this position; 0: there is none. A part of a number is no time.
std::pair<std::size_t, Value> TextsOfRun::time_at(std::string_view text, std::size_t at, bool is_private) const {
  const auto is_within_number = [text](std::size_t position) {
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    return position > 0 && position < text.size() && is_digit(text[position - 1]) && is_digit(text[position]);
  };
  std::pair<std::size_t, Value> found;
  if (is_within_number(at)) return found;
  const auto rest = text.substr(at);
  for (const auto& date : clock_.dates()) {
    if (date.text.size() > found.first && rest.starts_with(date.text) && !is_within_number(at + date.text.size()))
      found = {date.text.size(), date.form};
  }
  const auto digits = rest.substr(0, rest.find_first_not_of("0123456789"));
  if (digits.size() <= found.first) return found;
  auto form = clock_.form_of_number(digits, is_private);
  if (!form.is_null()) found = {digits.size(), std::move(form)};
  return found;
}

std::optional<TextsOfRun::Found> TextsOfRun::find_with_times(std::string_view text, bool is_private) const {
  // A text with more is a table of data, and is compared as it is.
  constexpr std::size_t kMostTimes = 8;
  // The search for a part after an unknown value takes quadratic time.
  constexpr std::size_t kLongestWithUnknowns = 4096;
  if (!clock_.was_read()) return std::nullopt;
  Found found{.parts = {""}};
  std::size_t times = 0;
  for (std::size_t at = 0; at < text.size();) {
    const auto* mark = !beginnings_.contains(text[at]) ? nullptr : mark_at(text.substr(at));
    auto [size, form] = time_at(text, at, is_private);
    if (mark != nullptr && mark->text.size() >= size) {
      size = mark->text.size();
      form = Value();
      found.names.push_back(mark->name);
    }
    if (size == 0) {
      found.parts.back() += text[at++];
      continue;
    }
    at += size;
    times += form.is_null() ? 0 : 1;
    const bool follows_unknown = !found.between.empty() && found.between.back().is_null() && found.parts.back().empty();
    if (form.is_null() && follows_unknown) continue;
    found.between.push_back(std::move(form));
    found.parts.emplace_back();
  }
  if (!found.names.empty() && text.size() > kLongestWithUnknowns) return std::nullopt;
  return times == 0 || times > kMostTimes ? std::nullopt : std::optional(std::move(found));
}

}  // namespace opshost::gate
