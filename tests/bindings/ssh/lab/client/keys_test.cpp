// Private keys and known hosts, without a server.
#include "bindings/ssh/auth/bcrypt_pbkdf.hpp"
#include "bindings/ssh/auth/known_hosts.hpp"
#include "bindings/ssh/auth/private_key.hpp"
#include "bindings/ssh/config/wildcard.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/wildcard.hpp"
#include "tests/bindings/ssh/lab/client/support.hpp"

namespace opshost::ssh::test {

namespace {

std::string hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char byte : bytes) {
    text += kDigits[static_cast<unsigned char>(byte) >> 4U];
    text += kDigits[static_cast<unsigned char>(byte) & 15U];
  }
  return text;
}

}  // namespace

TEST_CASE("bcrypt_pbkdf gives what OpenBSD's gives") {
  CHECK(hex(bcrypt_pbkdf("password", "salt", 4, 32)) ==
        "5bbf0cc293587f1c3635555c27796598d47e579071bf427e9d8fbe842aba34d9");
  CHECK(hex(bcrypt_pbkdf("password", "salt", 8, 64)) ==
        "e1367ec5151a33faac4cc1c144cd23fa15d5548493ecc99b9b5d9c0d3b27bec7"
        "6227ea66088b849b20ab7aa478010246e74bba51723fefa9f9474d6508845e8d");
}

TEST_CASE("private keys of every format have the public key that stands beside them") {
  for (const char* name : {"user_ed25519", "user_ecdsa", "user_rsa", "user_rsa_pem", "user_ed25519_passphrase"}) {
    CAPTURE(name);
    const auto key = PrivateKey::parse(text_of(lab_key(name)), lab("LAB_SSH_PASSPHRASE"));
    std::istringstream line(text_of(lab_key(std::string(name) + ".pub")));
    std::string type;
    std::string blob;
    line >> type >> blob;
    CHECK(key->type() == type);
    CHECK(opshost::base64_encoded(key->public_key()) == blob);
  }
}

TEST_CASE("damaged keys are refused, wherever they are cut") {
  const std::string text = text_of(lab_key("user_ed25519"));
  for (std::size_t size = 0; size + 40 < text.size(); size += 7) {
    const Error error = error_of([&] { PrivateKey::parse(text.substr(0, size), std::nullopt); });
    CHECK(error.code() == "ssh.key");
  }
}

TEST_CASE("known_hosts: names, patterns, ports, hashes, revoked keys, and lines that are none") {
  const std::string key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ2kBv5kRlVwGcfZAhC9Yf1aEfL0b1rP8vQ0Xq6hV3Zb";
  const auto hosts =
      KnownHosts::parse("# comment\n\ndb1,DB2 " + key + " me\n[db3]:2222 " + key + "\n*.lan,!bad.lan " + key +
                            "\n@revoked db4 " + key + "\n@cert-authority * " + key + "\ndb5 ssh-rsa AAAA\ndb6\n",
                        "/k");
  CHECK(hosts.keys_of("db1").size() == 1);
  CHECK(hosts.keys_of("db2").at(0).line == 3);
  CHECK(hosts.keys_of("db3").empty());
  CHECK(hosts.keys_of("[db3]:2222").size() == 1);
  CHECK(hosts.keys_of("a.lan").size() == 1);
  CHECK(hosts.keys_of("bad.lan").empty());
  CHECK(hosts.keys_of("db4").at(0).revoked);
  CHECK(hosts.keys_of("db5").empty());
  CHECK(hosts.keys_of("db6").empty());
}

TEST_CASE("known_hosts: the keys of a host come in the order of their lines, each once") {
  const std::string key = "\tssh-ed25519  AAAAC3NzaC1lZDI1NTE5AAAAIJ2kBv5kRlVwGcfZAhC9Yf1aEfL0b1rP8vQ0Xq6hV3Zb\r\n";
  const auto hosts =
      KnownHosts::parse("db?" + key + " db1,DB1" + key + "db1,!db1" + key + "db10" + key + "*" + key, "/k");
  std::vector<int> lines;
  for (const KnownKey& known : hosts.keys_of("Db1")) lines.push_back(known.line);
  CHECK(lines == std::vector{1, 2, 5});
}

TEST_CASE("patterns with many stars take no time") {
  CHECK(matches_host_list("*.Example.*", "db.EXAMPLE.com"));
  CHECK(!matches_wildcard("db?", "db"));
  CHECK(!matches_wildcard(std::string("*a*a*a*a*a*a*a*a*a*a*a*a") + "b", std::string(5000, 'a')));
}

}  // namespace opshost::ssh::test
