#include "host/runtime/base/secrets/credentials.hpp"

#include <algorithm>
#include <array>

#include "host/runtime/base/text/text.hpp"

namespace opshost {

namespace {

constexpr std::size_t kNone = std::string_view::npos;
constexpr std::string_view kBlanks = " \t\r";
constexpr std::string_view kDecimals = "0123456789";

bool is_letter(char c) { return lower_case(c) >= 'a' && lower_case(c) <= 'z'; }

std::ptrdiff_t count(std::string_view text, char c) { return std::count(text.begin(), text.end(), c); }

/// Lower case, without names of settings that only contain such a word.
std::string without_harmless_names(std::string_view text) {
  constexpr std::array<std::string_view, 7> kHarmless{"proxy_pass", "fastcgi_pass", "uwsgi_pass", "grpc_pass",
                                                      "bypass",     "key_buffer",   "keyspace"};
  auto lower = lower_case(text);
  for (const auto name : kHarmless) {
    for (auto at = lower.find(name); at != kNone; at = lower.find(name, at))
      lower.replace(at, name.size(), name.size(), ' ');
  }
  return lower;
}

struct Word {
  std::size_t begin = kNone;  ///< kNone: there is none
  std::size_t end = 0;
};

/// The first word for credentials in a text in lower case.
Word credential_word(std::string_view lower) {
  constexpr std::array<std::string_view, 23> kWords{"pass",    "pwd",    "secret",     "token", "credential", "key",
                                                    "auth",    "cookie", "community",  "psk",   "dsn",        "bearer",
                                                    "private", "login",  "identified", "vault", "salt",       "crypt",
                                                    "shadow",  ".env",   "netrc",      "密码",  "口令"};
  Word first;
  for (const auto word : kWords) {
    const auto at = lower.substr(0, std::min(lower.size(), first.begin)).find(word);
    if (at != kNone) first = {.begin = at, .end = at + word.size()};
  }
  return first;
}

/// How many more brackets and tags the text opens than it closes.
std::ptrdiff_t left_open(std::string_view text) {
  std::ptrdiff_t open = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const char next = i + 1 < text.size() ? text[i + 1] : ' ';
    if (c == '{' || c == '[' || c == '(' || (c == '<' && is_letter(next))) ++open;
    if (c == '}' || c == ']' || c == ')' || (c == '<' && next == '/') || (c == '/' && next == '>')) --open;
  }
  return open;
}

bool is_comment(std::string_view line) {
  constexpr std::array<std::string_view, 9> kMarks{"#", ";", "//", "--", "/*", "*", "<!--", "%", "!"};
  return !line.starts_with("-----") &&
         std::any_of(kMarks.begin(), kMarks.end(), [line](std::string_view mark) { return line.starts_with(mark); });
}

/// Reads the lines of a text in order, and knows which of them a word for credentials above may speak of. Each format
/// has its own marks for what belongs together, so a line belongs to the word as long as any of these says so.
class Credentials {
 public:
  /// True if the line has such a word, or belongs to one.
  bool has(std::string_view line) {
    const auto text = trimmed(line, kBlanks);
    const auto indent = std::min(line.find_first_not_of(kBlanks), line.size());
    const bool belongs = goes_on(text, indent);
    const auto lower = without_harmless_names(text);
    const auto word = credential_word(lower);
    if (word.begin != kNone) begin(text, lower, word, indent);
    is_continued_ = text.ends_with('\\') && (belongs || word.begin != kNone);
    return belongs || word.begin != kNone;
  }

 private:
  bool goes_on(std::string_view text, std::size_t indent) {
    if (text.starts_with('[')) in_section_ = false;
    if (text.empty()) in_paragraph_ = false;
    if (!text.empty() && (indent < indent_ || (indent == indent_ && !text.starts_with('-')))) indent_ = kNone;
    const bool belongs = to_end_ || in_section_ || in_paragraph_ || is_continued_ || open_ > 0 || quote_ != 0 ||
                         in_key_ || (indent_ != kNone && !text.empty());
    if (open_ > 0) open_ += left_open(text);
    if (quote_ != 0 && count(text, quote_) % 2 != 0) quote_ = 0;
    if (text.find("-----END") != kNone) in_key_ = false;
    return belongs;
  }

  void begin(std::string_view text, std::string_view lower, const Word& word, std::size_t indent) {
    const auto name =
        std::min(lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.\"'", word.end), lower.size());
    const auto behind = trimmed(lower.substr(name), kBlanks);
    const bool is_heading = behind.empty() || behind.starts_with(',') || behind.starts_with('|');
    in_section_ = in_section_ || text.starts_with('[');
    in_paragraph_ = in_paragraph_ || is_comment(text) || is_heading;
    in_key_ = in_key_ || (text.find("-----BEGIN") != kNone && text.find("-----END") == kNone);
    to_end_ = to_end_ || text.find("<<") != kNone || text.starts_with("$ANSIBLE_VAULT");
    indent_ = std::min(indent_, indent);
    if (open_ <= 0) open_ = std::max(left_open(text), left_open(text.substr(word.begin)));
    for (const char quote : {'"', '\''}) {
      if (quote_ == 0 && !is_comment(text) && count(text, quote) % 2 != 0) quote_ = quote;
    }
  }

  bool to_end_ = false;
  bool in_section_ = false;    ///< until the next "[section]"
  bool in_paragraph_ = false;  ///< below a comment or a heading, until the next blank line
  bool is_continued_ = false;  ///< the line before ended with a backslash
  bool in_key_ = false;
  char quote_ = 0;              ///< the quote that a value of several lines began with; 0: none
  std::ptrdiff_t open_ = 0;     ///< brackets and tags
  std::size_t indent_ = kNone;  ///< deeper lines belong to the word, and the items of a list beside it
};

bool is_secret_of_kubernetes(std::string_view line) {
  return line.find("kind") != kNone && line.find("Secret") != kNone;
}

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

bool speaks_of_credentials(std::string_view text) {
  return credential_word(without_harmless_names(text)).begin != kNone;
}

bool are_near_credentials(std::string_view text, const std::vector<std::int64_t>& lines) {
  constexpr std::int64_t kNear = 3;
  Credentials credentials;
  std::int64_t number = 0;
  auto next = lines.begin();  // the first line that is not out of reach yet
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    const auto line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    ++number;
    while (next != lines.end() && *next + kNear < number) ++next;
    if (is_secret_of_kubernetes(line)) return true;
    if (credentials.has(line) && next != lines.end() && *next - kNear <= number) return true;
  }
  return false;
}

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
