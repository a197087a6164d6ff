#include "host/runtime/base/secrets/enclosing_quotes.hpp"

#include <algorithm>
#include <bit>
#include <cctype>

namespace opshost {

EnclosingQuotes::Quote EnclosingQuotes::quote_at(std::size_t at) const {
  std::size_t backslashes = 0;
  while (backslashes < at && text_[at - 1 - backslashes] == '\\') ++backslashes;
  // Each escaping doubles the backslashes and adds one: 0, 1, 3, 7. Any others belong to the text.
  return {.mark = text_[at], .depth = std::countr_one(backslashes)};
}

/// True for what follows a closing quote, and hardly ever begins a password.
bool EnclosingQuotes::is_delimiter(std::size_t at) const {
  const auto rest = text_.substr(std::min(at, text_.size()));
  if (rest.empty() || rest.starts_with("\\n") || rest.starts_with("\\\"")) return true;
  return std::string_view(" \t\r\n,;:.)}]<\"'`").contains(rest.front());
}

bool EnclosingQuotes::closes_open_quote(std::size_t at) const {
  return (text_[at] == '"' || text_[at] == '\'') && std::ranges::contains(open_, quote_at(at)) && is_delimiter(at + 1);
}

void EnclosingQuotes::advance(std::size_t end) {
  for (; position_ < end; ++position_) {
    const char c = text_[position_];
    if (c == '\n') open_.clear();
    if (c != '"' && c != '\'') continue;
    const auto quote = quote_at(position_);
    const auto same = std::ranges::find(open_, quote);
    // An apostrophe, or the sign for inches, opens nothing.
    const bool follows_word = position_ > 0 && std::isalnum(static_cast<unsigned char>(text_[position_ - 1])) != 0;
    if (same != open_.end()) {
      open_.erase(same, open_.end());
    } else if (!follows_word) {
      open_.push_back(quote);
    }
  }
}

std::size_t EnclosingQuotes::end_of_value(std::size_t opening, TextRange content) {
  advance(opening);
  if (closes_open_quote(content.begin - 1)) return content.begin;
  const auto own = quote_at(content.begin - 1);
  const auto value = text_.substr(content.begin, content.end - content.begin);
  const auto line_end = content.begin + std::min(value.find('\n'), value.size());
  for (std::size_t at = content.begin; at < line_end && !open_.empty(); ++at) {
    if (!closes_open_quote(at) || quote_at(at) == own) continue;
    const auto escapes = (std::size_t{1} << static_cast<unsigned>(quote_at(at).depth)) - 1;
    return at - escapes;
  }
  if (line_end == content.end || value.starts_with("-----BEGIN")) return content.end;
  // A value of several lines needs a closing quote. The next quote of a report opens another text.
  const auto closing = text_.find(own.mark, content.end);
  return closing != std::string_view::npos && is_delimiter(closing + 1) ? content.end : line_end;
}

}  // namespace opshost
