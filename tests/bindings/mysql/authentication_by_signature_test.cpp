// What MariaDB's ed25519 and parsec get from us, checked by OpenSSL with the public keys that MariaDB itself made from
// these passwords (its test suite's auth_ed25519.result, its documentation of parsec).
#include "bindings/mysql/connection/authentication_by_signature.hpp"

#include <doctest/doctest.h>
#include <openssl/evp.h>

#include <array>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "tests/bindings/mysql/scripted_server.hpp"

namespace opshost::mysql {

namespace {

const std::string kLongNonce = "01234567890123456789012345678901";

// The interface takes unsigned bytes.
const unsigned char* bytes(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

/// Without the padding, as the server keeps them.
std::string from_base64(const std::string& text) {
  const std::string padded = text + std::string((4 - text.size() % 4) % 4, '=');
  std::string decoded(padded.size(), '\0');
  // As above.
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(decoded.data()), bytes(padded), static_cast<int>(padded.size()));
  REQUIRE(size > 0);
  decoded.resize(text.size() * 3 / 4);
  return decoded;
}

bool is_signed(std::string_view message, std::string_view signature, const std::string& public_key) {
  const std::string raw = from_base64(public_key);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, bytes(raw), raw.size()), EVP_PKEY_free);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  REQUIRE(EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1);
  return EVP_DigestVerify(context.get(), bytes(signature), signature.size(), bytes(message), message.size()) == 1;
}

}  // namespace

TEST_CASE("ed25519: the password itself signs the server's nonce") {
  struct User {
    std::string password;
    std::string public_key;
  };
  for (const User& user : std::array{User{"foo", "vubFBzIrapbfHct1/J72dnUryz5VS7lA6XHH8sIx4TI"},
                                     User{"foobar", "qv2mG6HWCuy32Slb5xhV4THStewNz2VINVPbgk+XAJ8"},
                                     User{"foo bar", "Y5fV74JAVRMOK2cdnUsYS+WW9sXaaL/o+6WGKOgqnzc"}}) {
    const auto seen = authenticate("client_ed25519", {kLongNonce}, {.password = user.password});
    CHECK(seen.result == CR_OK);
    REQUIRE(seen.heard.size() == 1);
    CHECK(is_signed(kLongNonce, seen.heard[0], user.public_key));
    CHECK_FALSE(is_signed(kLongNonce + "x", seen.heard[0], user.public_key));
  }
}

TEST_CASE("parsec: a key from the password and the user's salt signs the server's nonce and ours") {
  const std::string salt = std::string("P\0", 2) + from_base64("lhXyNv1cIxpB8EnTxR7ON7S7");
  const auto seen = authenticate("parsec", {kLongNonce, salt}, {.password = "MyPassword123!"});
  CHECK(seen.result == CR_OK);
  REQUIRE(seen.heard.size() == 2);
  CHECK(seen.heard[0].empty());
  REQUIRE(seen.heard[1].size() == 32 + 64);
  const std::string ours = seen.heard[1].substr(0, 32);
  CHECK(is_signed(kLongNonce + ours, seen.heard[1].substr(32), "1l3rWRW1/jw45yrvYXB8eh02wzk7lcJcz4CMcWw2b+8"));
  const auto again = authenticate("parsec", {kLongNonce, salt}, {.password = "MyPassword123!"});
  CHECK(again.heard[1].substr(0, 32) != ours);
}

TEST_CASE("what cannot be signed is told") {
  const std::string no_nonce = "the server did not send the 32 bytes that are to be signed";
  CHECK(authenticate("client_ed25519", {"short"}, {}).error == no_nonce);
  CHECK(authenticate("parsec", {"short"}, {}).error == no_nonce);
  // Of a connection that ends the library itself says why.
  for (const std::deque<std::string>& says : {std::deque<std::string>{}, {kLongNonce}}) {
    const auto seen = authenticate("parsec", says, {});
    CHECK(seen.result == CR_ERROR);
    CHECK(seen.error.empty());
  }
  const std::string unknown = "the server requires an unsupported key derivation";
  const std::string salt(18, 's');
  for (const std::string& derivation : {std::string("Q\0", 2) + salt, "P\4" + salt, std::string("P\0", 2)}) {
    const auto seen = authenticate("parsec", {kLongNonce, derivation}, {});
    CHECK(seen.result == CR_ERROR);
    CHECK(seen.heard.size() == 1);
    CHECK(seen.error == unknown);
  }
}

}  // namespace opshost::mysql
