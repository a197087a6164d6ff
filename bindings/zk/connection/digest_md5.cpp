#include "bindings/zk/connection/digest_md5.hpp"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <array>
#include <map>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::zk {

namespace {

using Directives = std::map<std::string, std::string>;

/// Parses `name=token,name="quoted"`. The first of equal names counts: a server may offer several realms.
std::optional<Directives> directives_of(std::string_view text) {
  constexpr std::string_view kBetween = ", \t\r\n";
  Directives found;
  for (auto at = text.find_first_not_of(kBetween); at != std::string_view::npos;
       at = text.find_first_not_of(kBetween, at)) {
    const auto equals = text.find('=', at);
    if (equals == std::string_view::npos) return std::nullopt;
    const std::string name = lower_case(trimmed(text.substr(at, equals - at), kBetween));
    std::string value;
    at = equals + 1;
    if (at < text.size() && text[at] == '"') {
      for (++at; at < text.size() && text[at] != '"'; ++at) {
        if (text[at] == '\\' && at + 1 < text.size()) ++at;
        value += text[at];
      }
      if (at++ == text.size()) return std::nullopt;
    } else {
      while (at < text.size() && !kBetween.contains(text[at])) value += text[at++];
    }
    found.emplace(name, std::move(value));
  }
  return found;
}

std::string in_quotes(std::string_view text) {
  std::string result = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') result += '\\';
    result += c;
  }
  return result + '"';
}

std::string md5(std::string_view text) {
  if (auto digest = digest_bytes("md5", text)) return std::move(*digest);
  throw Error("zk.auth_failed", "OpenSSL on this machine has no MD5, as in FIPS mode, so DIGEST-MD5 is not possible");
}

/// The mechanism hashes a text in ISO 8859-1 if that has all its characters, and otherwise in UTF-8.
std::string as_hashed(const std::string& utf8) {
  std::string latin;
  for (std::size_t i = 0; i < utf8.size(); ++i) {
    const auto byte = static_cast<unsigned char>(utf8[i]);
    if (byte < 0x80) {
      latin += utf8[i];
    } else if ((byte == 0xc2 || byte == 0xc3) && i + 1 < utf8.size()) {
      latin += static_cast<char>((byte & 3U) << 6U | (static_cast<unsigned char>(utf8[++i]) & 0x3fU));
    } else {
      return utf8;
    }
  }
  return latin;
}

bool offers_plain_authentication(const Directives& challenge) {
  const auto offered = challenge.find("qop");
  if (offered == challenge.end()) return true;
  std::string list = "," + offered->second + ",";
  std::erase(list, ' ');
  return list.contains(",auth,");
}

}  // namespace

std::string new_client_nonce() {
  std::array<unsigned char, 16> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    throw Error("zk.system", "OpenSSL gives no random bytes for the SASL login");
  }
  return to_hex(std::string(bytes.begin(), bytes.end()));
}

std::optional<DigestAnswer> answer_digest_challenge(std::string_view challenge, const DigestLogin& login) {
  auto given = directives_of(challenge);
  if (!given || !given->contains("nonce") || (*given)["algorithm"] != "md5-sess") return std::nullopt;
  if (!offers_plain_authentication(*given)) return std::nullopt;
  const std::string& realm = (*given)["realm"];
  const std::string& nonce = (*given)["nonce"];
  const std::string secret = md5(as_hashed(login.user) + ':' + as_hashed(realm) + ':' + as_hashed(login.password));
  const std::string key = to_hex(md5(secret + ':' + nonce + ':' + login.client_nonce));
  const auto proof = [&](const std::string& method) {
    const std::string request = to_hex(md5(method + ':' + login.uri));
    return to_hex(md5(key + ':' + nonce + ":00000001:" + login.client_nonce + ":auth:" + request));
  };
  const bool is_utf8 = (*given)["charset"] == "utf-8";
  std::string response = is_utf8 ? "charset=utf-8," : "";
  response += "username=" + in_quotes(is_utf8 ? login.user : as_hashed(login.user));
  if (!realm.empty()) response += ",realm=" + in_quotes(realm);
  response += ",nonce=" + in_quotes(nonce) + ",nc=00000001,cnonce=" + in_quotes(login.client_nonce) +
              ",digest-uri=" + in_quotes(login.uri) + ",response=" + proof("AUTHENTICATE") + ",qop=auth";
  return DigestAnswer{.response = std::move(response), .server_proof = proof("")};
}

bool proves_password(std::string_view message, const DigestAnswer& answer) {
  auto given = directives_of(message);
  if (!given) return false;
  const std::string& proof = (*given)["rspauth"];
  return proof.size() == answer.server_proof.size() &&
         CRYPTO_memcmp(proof.data(), answer.server_proof.data(), proof.size()) == 0;
}

}  // namespace opshost::zk
