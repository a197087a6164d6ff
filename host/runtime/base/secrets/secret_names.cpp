#include "host/runtime/base/secrets/secret_names.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "host/runtime/base/secrets/credentials.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost {

namespace {

/// Splits a text of words with a blank after each, at compile time.
template <const std::string_view& Text>
constexpr auto kListed = [] {
  std::array<std::string_view, static_cast<std::size_t>(std::ranges::count(Text, ' '))> words{};
  std::string_view rest = Text;
  for (auto& word : words) {
    word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(word.size() + 1);
  }
  return words;
}();

/// Journals and saved plans contain the results of these three lists. Never change them.
constexpr std::string_view kStoredEndings =
    "password passwd passphrase secret token apikey api_key access_key secret_key private_key credential credentials "
    "_pass _pwd authorization cookie ";
constexpr std::string_view kStoredParts =
    "pass pwd secret token credential key auth cookie community psk dsn bearer private login identified vault salt "
    "crypt shadow .env netrc 密码 口令 ";
constexpr std::string_view kStoredExceptions =
    "proxy_pass fastcgi_pass uwsgi_pass grpc_pass bypass key_buffer keyspace ";

/// Endings of a name without its separators and its final number.
constexpr std::string_view kCertainEndings =
    "password passwd passphrase passcode secret token credential credentials cookie authorization pass pwd pw psk "
    "community masterauth authenticationstring identifiedby passwordhash "
    "apikey accesskey secretkey privatekey authkey sharedkey encryptionkey signingkey licensekey masterkey accountkey "
    "appkey servicekey keydata secretkeybase authtok 密码 口令 ";
/// Names that only end like a secret's.
constexpr std::string_view kHarmlessEndings = "bypass compass firstpass nopasswd oldpwd askpass useauthtok ";
constexpr std::string_view kHarmlessNames =
    "proxy_pass fastcgi_pass uwsgi_pass scgi_pass grpc_pass memcached_pass ProxyPass PWD ";
/// Certain in a file, but common in sentences and counters: "pass=3".
constexpr std::string_view kOrdinaryWords = "pass pwd pw community ";
/// Anywhere in a name.
constexpr std::string_view kProbableWords =
    "password passwords passwd passphrase pass pwd secret secrets token tokens credential credentials creds psk ";
/// After such a word: the setting describes the secret, or says where it is.
constexpr std::string_view kAttributeWords =
    "file files filename path dir directory url uri endpoint name names ref id ids type format method mode policy "
    "length len size min max count age days seconds time timeout ttl lifetime interval expiry expiration expire "
    "expired expires changed change history reuse retries enabled enable required require authentication auth "
    "encryption encoder algorithm scheme query command cmd program prompt chat field attribute column header server "
    "host port user username login provider backend store cache check reset sync env source version level domain "
    "namespace message ";
/// Endings of any word of a name.
constexpr std::string_view kPossibleEndings =
    "key keys auth salt pepper pin hash dsn bearer private login crypt vault license licence webhook ";

template <const std::string_view& Text>
bool is_listed(std::string_view word) {
  return std::ranges::contains(kListed<Text>, word);
}

template <const std::string_view& Text>
bool has_listed_ending(std::string_view word) {
  return std::ranges::any_of(kListed<Text>, [word](std::string_view ending) { return word.ends_with(ending); });
}

bool is_small_letter(char c) { return (c >= 'a' && c <= 'z') || static_cast<unsigned char>(c) >= 0x80; }

/// True if the last two letters of the name are those of a listed ending. It allocates nothing, and rejects most names.
template <const std::string_view& Text>
bool may_have_listed_ending(std::string_view name) {
  // For each byte, a bit for each ending that has it as its last byte, and as the one before.
  static constexpr auto kEndings = [] {
    static_assert(kListed<Text>.size() <= 64);
    std::array<std::array<std::uint64_t, 256>, 2> endings{};
    for (std::size_t i = 0; i < kListed<Text>.size(); ++i) {
      const auto ending = kListed<Text>[i];
      for (std::size_t back = 0; back < 2; ++back)
        endings[back][static_cast<unsigned char>(ending[ending.size() - 1 - back])] |= std::uint64_t{1} << i;
    }
    return endings;
  }();
  std::uint64_t possible = ~std::uint64_t{0};
  for (const auto& by_byte : kEndings) {
    while (!name.empty() && !is_small_letter(lower_case(name.back()))) name.remove_suffix(1);
    if (name.empty()) return false;
    possible &= by_byte[static_cast<unsigned char>(lower_case(name.back()))];
    name.remove_suffix(1);
  }
  return possible != 0;
}

/// "bak1DbPassword_2" has the words bak, db and password.
std::vector<std::string> words_of_name(std::string_view name) {
  std::vector<std::string> words;
  char previous = ' ';
  for (const char c : name) {
    if (is_small_letter(lower_case(c))) {
      if (!is_small_letter(lower_case(previous)) || (is_small_letter(previous) && !is_small_letter(c)))
        words.emplace_back();
      words.back() += lower_case(c);
    }
    previous = c;
  }
  return words;
}

}  // namespace

bool is_secret_name(std::string_view name) {
  if (!may_have_listed_ending<kStoredEndings>(name)) return false;
  while (!name.empty() && (name.back() == '-' || name.back() == '.')) name.remove_suffix(1);
  std::string folded;
  folded.reserve(name.size());
  for (const char c : name) folded += c == '-' || c == '.' ? '_' : lower_case(c);
  return has_listed_ending<kStoredEndings>(folded);
}

Secrecy secrecy_of_name(std::string_view name) {
  const auto words = words_of_name(name);
  std::string joined;
  for (const auto& word : words) joined += word;
  if (words.empty() || is_listed<kHarmlessNames>(name) || has_listed_ending<kHarmlessEndings>(joined))
    return Secrecy::none;
  if (has_listed_ending<kCertainEndings>(joined)) return Secrecy::certain;
  auto found = Secrecy::none;
  for (const auto& word : words) {
    if (is_listed<kProbableWords>(word) || word.ends_with("password")) {
      found = Secrecy::probable;
    } else if (found == Secrecy::probable ? is_listed<kAttributeWords>(word)
                                          : has_listed_ending<kPossibleEndings>(word)) {
      found = Secrecy::possible;
    }
  }
  return found;
}

bool is_masked_name(std::string_view name) {
  if (is_secret_name(name)) return true;
  if (!may_have_listed_ending<kCertainEndings>(name)) return false;
  return secrecy_of_name(name) == Secrecy::certain && !is_listed<kOrdinaryWords>(lower_case(name));
}

bool mentions_secret(std::string_view text) {
  while (!text.empty()) {
    const auto word = text.substr(0, text.find_first_of(" \t\r\n=:<>\"'"));
    if (secrecy_of_name(word) >= Secrecy::probable) return true;
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  return false;
}

bool speaks_of_credentials(std::string_view text) {
  auto lower = lower_case(text);
  for (const auto name : kListed<kStoredExceptions>) {
    for (auto at = lower.find(name); at != std::string::npos; at = lower.find(name, at))
      lower.replace(at, name.size(), name.size(), ' ');
  }
  return std::ranges::any_of(kListed<kStoredParts>, [&lower](std::string_view part) { return lower.contains(part); });
}

}  // namespace opshost
