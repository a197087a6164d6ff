// What SSH reads from files that others wrote: keys, known hosts, configuration. None of it may crash or hang.
#include "bindings/ssh/auth/known_hosts.hpp"
#include "bindings/ssh/auth/private_key.hpp"
#include "bindings/ssh/config/client_config.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/error.hpp"
#include "tests/fuzz/property.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace opshost::ssh;
  const std::string text = text_of(data, size);
  try {
    for (const KnownKey& key : KnownHosts::parse(text, "known_hosts").keys_of("db1")) {
      holds(key_type(key.key) == key.type, "a key is of the type that its line names");
    }
  } catch (const opshost::Error& error) {
    holds(error.code() == "ssh.known_hosts", "a file that is no text is named so");
  }
  try {
    ThisMachine machine{.home = "/nonexistent", .user = "ops", .uid = 1000, .name = "desk"};
    machine.read = [&](const std::string& path, bool) {
      return path == "/config" ? std::optional(text) : std::nullopt;
    };
    machine.home_of = [](const std::string&) { return std::nullopt; };
    machine.run = [](const std::string&) { return ProgramAnswer(); };
    machine.addresses = [] { return std::vector<std::string>{"10.1.2.3"}; };
    machine.look_up = [](const std::string& name) { return std::optional(name); };
    const ClientConfig config = read_client_config({.host = "db1", .file = "/config"}, machine);
    holds(config.identity_files.size() <= text.size(), "no more values than text");
  } catch (const opshost::Error& error) {
    holds(error.code() == "ssh.config", "bad configuration is named so");
  }
  try {
    const auto key = PrivateKey::parse(text, std::nullopt);
    holds(!key->public_key().empty(), "a private key has a public one");
  } catch (const opshost::Error& error) {
    holds(error.code() == "ssh.key", "a bad key is named so");
  }
  return 0;
}
