#include "host/cli/repl/editor/line_history.hpp"

#include <algorithm>
#include <utility>

namespace opshost {

namespace {

wchar_t lower(wchar_t letter) { return letter >= L'A' && letter <= L'Z' ? letter - L'A' + L'a' : letter; }

/// The offset of the pattern in the text; npos: none.
std::size_t find_in(const std::wstring& text, std::wstring_view pattern) {
  const bool has_capitals =
      std::any_of(pattern.begin(), pattern.end(), [](wchar_t letter) { return lower(letter) != letter; });
  const auto same = [has_capitals](wchar_t one, wchar_t other) {
    return has_capitals ? one == other : lower(one) == other;
  };
  const auto found = std::search(text.begin(), text.end(), pattern.begin(), pattern.end(), same);
  return found == text.end() ? std::wstring::npos : static_cast<std::size_t>(found - text.begin());
}

}  // namespace

void LineHistory::remember(std::wstring entry) {
  if (!entries_.empty() && entries_.back() == entry) return;
  entries_.push_back(std::move(entry));
  if (entries_.size() > limit_) entries_.erase(entries_.begin());
}

void LineHistory::begin() {
  at_ = entries_.size();
  edited_.clear();
}

std::wstring LineHistory::at() const {
  if (const auto found = edited_.find(at_); found != edited_.end()) return found->second;
  return at_ == entries_.size() ? std::wstring() : entries_[at_];
}

void LineHistory::go_to(std::size_t index, const std::wstring& edited) {
  edited_[at_] = edited;
  at_ = index;
}

std::optional<std::wstring> LineHistory::older(const std::wstring& edited) {
  if (at_ == 0) return std::nullopt;
  go_to(at_ - 1, edited);
  return at();
}

std::optional<std::wstring> LineHistory::newer(const std::wstring& edited) {
  if (at_ == entries_.size()) return std::nullopt;
  go_to(at_ + 1, edited);
  return at();
}

std::optional<std::wstring> LineHistory::last_word(std::size_t back) const {
  if (back >= entries_.size()) return std::nullopt;
  const std::wstring& entry = entries_[entries_.size() - 1 - back];
  const auto end = entry.find_last_not_of(L" \t\n");
  if (end == std::wstring::npos) return std::wstring();
  const auto before = entry.find_last_of(L" \t\n", end);
  const auto begin = before == std::wstring::npos ? 0 : before + 1;
  return entry.substr(begin, end + 1 - begin);
}

std::optional<LineHistory::Found> LineHistory::find_older(std::wstring_view pattern, std::size_t before) const {
  for (std::size_t i = std::min(before, entries_.size()); i > 0; --i) {
    const auto offset = find_in(entries_[i - 1], pattern);
    if (offset != std::wstring::npos) return Found{.entry = i - 1, .offset = offset};
  }
  return std::nullopt;
}

}  // namespace opshost
