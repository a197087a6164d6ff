#include "bindings/http/cookies.hpp"

#include <time.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::http {

namespace {

/// The parts before and after the first separator, without blanks at their ends.
std::pair<std::string_view, std::string_view> cut_at(std::string_view text, char separator) {
  const auto at = text.find(separator);
  return {trimmed(text.substr(0, at)), at == std::string_view::npos ? "" : trimmed(text.substr(at + 1))};
}

/// "Thu, 01 Jan 1970 00:00:00 GMT". Older servers write "01-Jan-1970" or "01-Jan-70".
std::optional<time_t> cookie_date(std::string_view text) {
  std::string date(cut_at(text, ',').second);
  std::replace(date.begin(), date.end(), '-', ' ');
  for (const char* format : {"%d %b %y %T", "%d %b %Y %T"}) {
    tm fields{};
    if (strptime(date.c_str(), format, &fields) != nullptr) return timegm(&fields);
  }
  return std::nullopt;
}

/// Max-Age overrides Expires.
bool has_expired(std::string_view attributes, std::chrono::system_clock::time_point now) {
  std::optional<bool> by_age;
  bool by_date = false;
  while (!attributes.empty()) {
    const auto [attribute, rest] = cut_at(attributes, ';');
    const auto [name, value] = cut_at(attribute, '=');
    attributes = rest;
    std::int64_t seconds = 0;
    if (lower_case(name) == "max-age" && std::from_chars(value.begin(), value.end(), seconds).ec == std::errc()) {
      by_age = seconds <= 0;
    } else if (const auto date = lower_case(name) == "expires" ? cookie_date(value) : std::nullopt) {
      by_date = *date <= std::chrono::system_clock::to_time_t(now);
    }
  }
  return by_age.value_or(by_date);
}

}  // namespace

void take_cookie(Cookies& cookies, std::string_view header, std::chrono::system_clock::time_point now) {
  const auto [pair, attributes] = cut_at(header, ';');
  const auto [name, value] = cut_at(pair, '=');
  if (name.empty() || !pair.contains('=')) return;
  if (has_expired(attributes, now)) {
    cookies.erase(std::string(name));
  } else {
    cookies[std::string(name)] = value;
  }
}

std::string cookie_header(const Cookies& cookies) {
  std::string header;
  for (const auto& [name, value] : cookies) {
    if (name.empty() || name.find_first_of("=;") != std::string::npos || value.contains(';')) {
      throw Error("usage.argument", "the cookie " + describe(Value(std::string(cut_at(name, '=').first))) +
                                        " cannot be sent: a name must not be empty or contain = or ;, and a value "
                                        "must not contain ;");
    }
    header.append(header.empty() ? "" : "; ").append(name).append("=").append(value);
  }
  return header;
}

}  // namespace opshost::http
