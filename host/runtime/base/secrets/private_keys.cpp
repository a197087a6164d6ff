#include "host/runtime/base/secrets/private_keys.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace opshost {

namespace {

struct KeyForm {
  std::string_view mark;      ///< in its first line
  std::string_view trailing;  ///< characters between the mark and the secret, besides line breaks
  std::string_view end;       ///< empty: the secret is one word
};

constexpr std::array<KeyForm, 6> kKeyForms{{{"PRIVATE KEY-----", "", "-----END"},
                                            {"PRIVATE KEY BLOCK-----", "", "-----END"},
                                            {"-----BEGIN OpenVPN Static key", " V1-", "-----END"},
                                            {"---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----", "", "---- END"},
                                            {"\nPrivate-Lines: ", "0123456789", "Private-MAC"},
                                            {"AGE-SECRET-KEY-", "", ""}}};

bool is_letter_or_digit(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

/// The mark of PEM is in the last line of a key, too.
bool is_in_last_line(std::string_view text, std::size_t mark) {
  constexpr std::size_t kLongestKind = 40;
  const auto before = text.substr(mark - std::min(mark, kLongestKind), std::min(mark, kLongestKind));
  const auto dashes = before.rfind("-----");
  return text[mark] == 'P' && dashes != std::string_view::npos && before.substr(dashes).starts_with("-----END");
}

std::size_t after_line_breaks(std::string_view text, std::size_t at) {
  for (bool is_escaped = false; at < text.size(); ++at) {
    const char c = text[at];
    const bool is_break = std::isspace(static_cast<unsigned char>(c)) != 0 || (is_escaped && (c == 'n' || c == 'r'));
    is_escaped = c == '\\';
    if (!is_break && !is_escaped) break;
  }
  return at;
}

/// True for base64, and for a header such as "Proc-Type:".
bool begins_as_key(std::string_view rest) {
  constexpr std::size_t kEnough = 5;
  return rest.size() >= kEnough && rest.front() != '-' && std::ranges::all_of(rest.substr(0, kEnough), [](char c) {
           return is_letter_or_digit(c) || std::string_view("+/-:=").contains(c);
         });
}

}  // namespace

std::vector<TextRange> find_private_keys(std::string_view text) {
  std::vector<TextRange> found;
  for (const auto& form : kKeyForms) {
    for (auto mark = text.find(form.mark); mark != std::string_view::npos; mark = text.find(form.mark, mark + 1)) {
      const auto line_end = std::min(text.find_first_not_of(form.trailing, mark + form.mark.size()), text.size());
      const auto begin = after_line_breaks(text, line_end);
      if (is_in_last_line(text, mark) || !begins_as_key(text.substr(begin))) continue;
      auto end = form.end.empty() ? begin : std::min(text.find(form.end, begin), text.size());
      while (form.end.empty() && end < text.size() && is_letter_or_digit(text[end])) ++end;
      mark = end;
      while (end > begin && std::isspace(static_cast<unsigned char>(text[end - 1])) != 0) --end;
      found.push_back({begin, end});
    }
  }
  return found;
}

std::optional<std::size_t> find_private_key_mark(std::string_view text) {
  auto first = std::string_view::npos;
  for (const auto& form : kKeyForms) first = std::min(first, text.find(form.mark));
  return first == std::string_view::npos ? std::nullopt : std::optional(first);
}

}  // namespace opshost
