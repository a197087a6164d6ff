#include "host/runtime/base/secrets/without_credentials.hpp"

#include <algorithm>

#include "host/runtime/base/secrets/credentials.hpp"

namespace opshost {

namespace {

constexpr std::string_view kInPlace = "***";

/// Where a value begins in a word such as "auth:x", which names it itself; the word's size: it has none.
std::size_t value_within(std::string_view word) {
  for (auto at = word.find_first_of(":="); at < word.size(); at = word.find_first_of(":=", at + 1)) {
    if (speaks_of_credentials(word.substr(0, at))) return at + 1;
  }
  return word.size();
}

}  // namespace

bool WordsInDoubt::may_be_secret(std::string_view word) {
  constexpr std::string_view kPasswordOption = "-p";  // of mysql and sshpass, with the password right behind it
  const bool is_option = word.starts_with(kPasswordOption) && word.size() > kPasswordOption.size();
  const bool is_login = is_behind_user_ && word.contains(':');
  const bool may_be = is_behind_credentials_ || is_option || is_login || recorded_line(word) != word;
  is_behind_user_ = word == "-u" || word == "--user";
  is_behind_credentials_ = is_behind_credentials_ || speaks_of_credentials(word);
  return may_be;
}

std::string without_credentials(std::string_view line) {
  constexpr std::string_view kBetween = " \t\r\n";
  std::string safe;
  WordsInDoubt words;
  for (std::size_t at = 0; at < line.size();) {
    const auto begin = std::min(line.find_first_not_of(kBetween, at), line.size());
    const auto end = std::min(line.find_first_of(kBetween, begin), line.size());
    safe += line.substr(at, begin - at);
    at = end;
    const auto word = line.substr(begin, end - begin);
    if (word.empty()) break;
    const bool is_rest = words.is_behind_credentials();
    const auto value = words.may_be_secret(word) ? 0 : value_within(word);
    safe += word.substr(0, value);
    if (value < word.size()) safe += kInPlace;
    if (is_rest) break;
  }
  return safe;
}

}  // namespace opshost
