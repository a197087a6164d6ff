#include "host/runtime/base/secrets/credentials.hpp"

#include <algorithm>

#include "host/runtime/base/text/text.hpp"

namespace opshost {

namespace {

constexpr std::size_t kNone = std::string_view::npos;
constexpr std::string_view kDecimals = "0123456789";

bool is_letter(char c) { return lower_case(c) >= 'a' && lower_case(c) <= 'z'; }

std::ptrdiff_t count(std::string_view text, char c) { return std::count(text.begin(), text.end(), c); }

/// A word without blanks that no person would write in a setting for something else.
bool looks_like_secret(std::string_view word) {
  constexpr std::size_t kFewest = 8;
  constexpr std::size_t kLong = 16;
  constexpr std::size_t kVeryLong = 32;
  const auto at = word.rfind('@');
  if (at != kNone && word.substr(0, at).find_first_of(":/") != kNone) return true;  // name:value@host, name/value@db
  if (count(word, '$') > 1 && word.size() > kLong) return true;                     // $6$salt$hash
  const bool has_digit = word.find_first_of(kDecimals) != kNone;
  const bool is_mixed = has_digit && lower_case(word) != word &&
                        std::any_of(word.begin(), word.end(), [](char c) { return c >= 'a' && c <= 'z'; });
  if (is_mixed && word.size() >= kFewest && word.find_first_of("!$%&*?#^~") != kNone) return true;
  std::size_t length = 0;
  bool run_has_digit = false;
  for (const char c : word) {
    const bool goes_on = is_letter(c) || kDecimals.find(c) != kNone || c == '+';
    length = goes_on ? length + 1 : 0;
    run_has_digit = goes_on && (run_has_digit || !is_letter(c));
    if (length >= kVeryLong || (length >= kLong && run_has_digit)) return true;
  }
  return false;
}

}  // namespace

std::string recorded_line(std::string_view line) {
  constexpr std::string_view kHidden = "***";
  bool is_doubtful = line.find(" -p") != kNone || line.find(" -u") != kNone;
  for (std::size_t begin = 0; begin < line.size() && !is_doubtful;) {
    const auto end = std::min(line.find_first_of(" \t\r\n", begin), line.size());
    is_doubtful = looks_like_secret(line.substr(begin, end - begin));
    begin = end + 1;
  }
  if (!is_doubtful) return std::string(line);
  return std::string(kHidden) + (line.ends_with('\n') ? "\n" : "");
}

}  // namespace opshost
