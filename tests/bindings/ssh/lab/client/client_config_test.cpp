// ssh_config, without a server: what each keyword, criterion and token means.
#include <sys/stat.h>

#include <map>

#include "bindings/ssh/config/client_config.hpp"
#include "tests/bindings/ssh/lab/client/support.hpp"

namespace opshost::ssh::test {

namespace {

using Files = std::map<std::string, std::string>;

/// A machine that has these files, and no other.
ThisMachine machine_with(const Files& files) {
  ThisMachine machine{.home = "/home/ops", .user = "ops", .uid = 1000, .name = "desk.lan"};
  machine.read = [files](const std::string& path, bool) {
    const auto found = files.find(path);
    return found == files.end() ? std::nullopt : std::optional(found->second);
  };
  machine.home_of = [](const std::string& user) {
    return user == "eve" ? std::optional<std::string>("/home/eve") : std::nullopt;
  };
  machine.run = [](const std::string& line) -> ProgramAnswer {
    if (line == "ssh -V") return {0, "OpenSSH_9.2p1 Debian-2+deb12u10, OpenSSL 3.0.19 27 Jan 2026\n"};
    return {line.starts_with("yes") ? 0 : 1, ""};
  };
  machine.addresses = [] { return std::vector<std::string>{"127.0.0.1", "10.1.2.3", "fe80::1%eth0"}; };
  machine.look_up = [](const std::string& name) -> std::optional<std::string> {
    if (name == "db1.example.net.") return "db1.example.net";
    if (name == "www.example.net.") return "web7.hosting.example";
    return std::nullopt;
  };
  return machine;
}

ClientConfig config_of(const std::string& text, ConfigRequest request = {.host = "db1"}) {
  return read_client_config(request, machine_with({{"/home/ops/.ssh/config", text}}));
}

std::string refusal_of(const std::string& text, const ConfigRequest& request = {.host = "db1"}) {
  const Error error = error_of([&] { config_of(text, request); });
  CHECK(error.code() == "ssh.config");
  return error.message();
}

/// Whether a block with these criteria counts.
bool applies(const std::string& criteria, const std::string& before = "") {
  return config_of(before + "Match " + criteria + "\n  Port 1\n").port == 1;
}

}  // namespace

TEST_CASE("ssh_config: the first value counts, identities add up, Match and Include") {
  const Files files{{"/home/ops/.ssh/config",
                     "Host db*\n  HostName=%h.lan\n  Port 2222\n  IdentityFile ~/.ssh/a\n"
                     "Host !db1 *\n  User wrong\nMatch host db1.lan\n  User ops\n"
                     "Match exec \"no\"\n  User never\n"},
                    {"/etc/ssh/ssh_config",
                     "Port 22\nIdentityFile \"/keys/my key\"\nConnectTimeout 7\n"
                     "ServerAliveInterval 3\nProxyJump none\n"}};
  const ClientConfig config = read_client_config({.host = "db1"}, machine_with(files));
  CHECK(config.host == "db1.lan");
  CHECK(config.port == 2222);
  CHECK(config.user == "ops");
  CHECK(config.identity_files == std::vector<std::string>{"/home/ops/.ssh/a", "/keys/my key"});
  CHECK(config.connect_timeout == std::chrono::seconds(7));
  CHECK(config.alive_every == std::chrono::seconds(3));
  CHECK(config.jumps.empty());
}

TEST_CASE("ssh_config: Match, each criterion") {
  CHECK(applies("all"));
  CHECK(!applies("!all"));
  CHECK(applies("host db*"));
  CHECK(!applies("!host db*"));
  CHECK(applies("host 10.0.0.7", "HostName 10.0.0.7\n"));
  CHECK(!applies("originalhost 10.0.0.7", "HostName 10.0.0.7\n"));
  CHECK(applies("originalhost db1 localuser ops"));
  CHECK(!applies("originalhost db1 localuser eve"));
  CHECK(applies("originalhost db1 !localuser eve"));
  CHECK(applies("user deploy", "User deploy\n"));
  CHECK(applies("user ops"));
  CHECK(applies("exec \"yes %h %p %r %u %n\""));
  CHECK(!applies("exec no"));
  CHECK(applies("!exec no host=db1"));
  CHECK(applies("localnetwork 192.168.0.0/16,10.1.0.0/16"));
  CHECK(!applies("localnetwork 10.2.0.0/16"));
  CHECK(applies("localnetwork fe80::/10"));
  CHECK(applies("tagged prod", "Tag prod\n"));
  CHECK(!applies("tagged prod"));
  CHECK(applies("tagged \"\""));
  CHECK(applies("version OpenSSH_9.*"));
  CHECK(!applies("version OpenSSH_10.*"));
  CHECK(!applies("command \"\""));
  CHECK(applies("command *"));
  CHECK(applies("sessiontype !shell,*"));
  CHECK(!applies("sessiontype shell"));
}

TEST_CASE("ssh_config: Match final and canonical count when the files are read again, for the name that was found") {
  const std::string text =
      "Match final host *.lan\n  Port 3\nMatch canonical\n  User late\nHost db1\n  HostName db1.lan\n"
      "Host db1.lan\n  IdentityFile /last\n";
  const ClientConfig config = config_of(text);
  CHECK(config.port == 3);
  CHECK(config.user == "late");
  CHECK(config.identity_files == std::vector<std::string>{"/last"});
  CHECK(!config_of("Match canonical\n  Port 3\n").port);
  CHECK(config_of("Match !final\n  Port 3\n").port == 3);
}

TEST_CASE("ssh_config: a Match that nobody can tell refuses what it would decide, and nothing else") {
  CHECK(refusal_of("\nMatch command \"rsync *\"\n  User backup\n") ==
        "/home/ops/.ssh/config:2: `command` matches on the command, and one connection of opshost carries many; so it "
        "is unclear whether /home/ops/.ssh/config:3 counts");
  CHECK(config_of("Match command \"rsync *\"\n  User backup\n", {.host = "db1", .user = "ops"}).user == "ops");
  CHECK(config_of("Match command \"rsync *\"\n  Compression yes\n").host == "db1");
  CHECK(config_of("Match command \"rsync *\" host other\n  User backup\n").host == "db1");
  CHECK(refusal_of("Match weather rain\n  Port 1\n") ==
        "/home/ops/.ssh/config:1: \"weather\" is a criterion that opshost does not know; so it is unclear whether "
        "/home/ops/.ssh/config:2 counts");
  CHECK(refusal_of("Match localnetwork 10.1.2.3/8\n  Port 1\n") ==
        "/home/ops/.ssh/config:1: `localnetwork` takes networks such as 10.0.0.0/8, and \"10.1.2.3/8\" is not one; so "
        "it is unclear whether /home/ops/.ssh/config:2 counts");
  CHECK(refusal_of("Match exec \"yes %h\"\n  Port 1\n", {.host = "db1;reboot"}) ==
        "/home/ops/.ssh/config:1: `exec` inserts \"db1;reboot\" into a command, and that is not a valid host; so it is "
        "unclear whether /home/ops/.ssh/config:2 counts");
}

TEST_CASE("ssh_config: tokens and variables") {
  setenv("OPSHOST_TEST_FOLDER", "/agents", 1);
  const ClientConfig config = config_of(
      "User deploy\nPort 2222\nHostName db1.lan\nIdentityFile ~/%r@%h:%p-%n-%u-%i-%L-%l-%k-%%\n"
      "IdentityFile ${OPSHOST_TEST_FOLDER}/key\nIdentityFile ~eve/key\nIdentityFile '%d/my key'\n"
      "IdentityAgent ${OPSHOST_TEST_FOLDER}/socket\nUserKnownHostsFile ~/kh_%k /dev/null\nHostKeyAlias DB\n");
  CHECK(config.identity_files ==
        std::vector<std::string>{"/home/ops/deploy@db1.lan:2222-db1-ops-1000-desk-desk.lan-db-%", "/agents/key",
                                 "/home/eve/key", "/home/ops/my key"});
  CHECK(config.identity_agent == "/agents/socket");
  CHECK(config.user_known_hosts == std::vector<std::string>{"/home/ops/kh_db", "/dev/null"});
  CHECK(config.host_key_alias == "db");
  CHECK(config_of("User %u-%h\n").user == "ops-db1");
  CHECK(config_of("IdentityAgent $OPSHOST_TEST_FOLDER\n").identity_agent == "/agents");
  unsetenv("OPSHOST_TEST_FOLDER");
  CHECK(refusal_of("IdentityFile ${OPSHOST_TEST_FOLDER}/key\n") ==
        "/home/ops/.ssh/config:1: \"${OPSHOST_TEST_FOLDER}/key\" names the variable OPSHOST_TEST_FOLDER, which is not "
        "set here");
  CHECK(refusal_of("IdentityFile /%x\n") ==
        "/home/ops/.ssh/config:1: \"/%x\" has %x, which is not a valid token here; write %% for a literal %");
  CHECK(refusal_of("IdentityFile ~nobody-here/key\n") ==
        "/home/ops/.ssh/config:1: \"~nobody-here/key\" is in the home of nobody-here, and there is no such user here");
}

TEST_CASE("ssh_config: of ProxyJump and ProxyCommand the first is the way; another ssh is a jump") {
  CHECK(config_of("ProxyCommand nc %h %p\nProxyJump j\n").proxy_command->text == "nc %h %p");
  CHECK(config_of("ProxyCommand nc %h %p\nProxyJump j\n").jumps.empty());
  CHECK(!config_of("ProxyJump j\nProxyCommand nc %h %p\n").proxy_command);
  CHECK(!config_of("ProxyCommand none\nProxyJump j\n").proxy_command);
  CHECK(config_of("ProxyCommand none\nProxyJump j\n").jumps.empty());
  CHECK(config_of("ProxyJump none\nProxyCommand nc %h %p\n").proxy_command->text == "nc %h %p");
  const auto jumps = config_of("User deploy\nProxyJump a,%r@b:ssh\n").jumps;
  REQUIRE(jumps.size() == 2);
  CHECK(jumps[0].host == "a");
  CHECK(jumps[1].host == "b");
  CHECK(jumps[1].user == "deploy");
  CHECK(jumps[1].port == 22);

  const auto command =
      config_of("ProxyCommand ssh -qx -i ~/gw.key -o IdentitiesOnly=yes -p 2222 -W '[%h]:%p' ops@gw\n");
  REQUIRE(command.jumps.size() == 1);
  CHECK(command.jumps[0].host == "gw");
  CHECK(command.jumps[0].user == "ops");
  CHECK(command.jumps[0].port == 2222);
  CHECK(command.jumps[0].key == "~/gw.key");
  CHECK(command.jumps[0].options == std::vector<std::string>{"IdentitiesOnly=yes"});
  for (const char* other : {"ssh gw nc %h %p", "ssh -W other:22 gw", "ssh -W %h:%p gw; true", "ssh -D 1 -W %h:%p gw",
                            "sshuttle -W %h:%p gw", "ssh -W %h:%p"}) {
    CAPTURE(other);
    CHECK(config_of(std::string("ProxyCommand ") + other + "\n").proxy_command->text == other);
  }
}

TEST_CASE("ssh_config: times, ports and choices") {
  const auto timeout = [](const std::string& text) {
    return config_of("ConnectTimeout " + text + "\n").connect_timeout;
  };
  CHECK(timeout("90") == std::chrono::seconds(90));
  CHECK(timeout("1m") == std::chrono::seconds(60));
  CHECK(timeout("1H30m5") == std::chrono::seconds(5405));
  CHECK(timeout("1d") == std::chrono::hours(24));
  CHECK(timeout("none") == Duration::zero());
  CHECK(timeout("0") == Duration::zero());
  CHECK(config_of("ServerAliveInterval 0\n").alive_every == Duration::zero());
  for (const char* text : {"m", "1x", "-1", "1.5"}) {
    CHECK(refusal_of(std::string("ConnectTimeout ") + text + "\n") ==
          std::string("/home/ops/.ssh/config:1: \"") + text +
              "\" is not a valid time (such as \"90\", \"1m\", \"1h30m\"); `man ssh_config` lists the valid values");
  }
  CHECK(config_of("Port ssh\n").port == 22);
  CHECK(refusal_of("Port 99999\n") ==
        "/home/ops/.ssh/config:1: \"99999\" is not a valid port; `man ssh_config` lists the valid values");
  CHECK(config_of("Port 99999\n", {.host = "db1", .port = 7}).port == 7);
  CHECK(config_of("IdentitiesOnly no\nIdentitiesOnly yes\n").identities_only == false);
  CHECK(config_of("IdentitiesOnly true\n").identities_only);
  CHECK(refusal_of("User bob smith\n") ==
        "/home/ops/.ssh/config:1: has 2 values and takes one; put quotes around one that has blanks");
  CHECK(config_of("User \"bob smith\"\n").user == "bob smith");
  CHECK(config_of("StrictHostKeyChecking accept-new\n").unknown_hosts == UnknownHosts::store);
  CHECK(config_of("StrictHostKeyChecking off\n").unknown_hosts == UnknownHosts::accept);
  CHECK(config_of("StrictHostKeyChecking ask\n").unknown_hosts == UnknownHosts::refuse);
  CHECK(config_of("UserKnownHostsFile none\n").user_known_hosts == std::vector<std::string>{});
  CHECK(config_of("PubkeyAuthentication no\n").public_keys == false);
  CHECK(refusal_of("RefuseConnection it moved to db2\n") ==
        "/home/ops/.ssh/config:1: ssh_config refuses this connection: it moved to db2");
}

TEST_CASE("ssh_config: canonical names") {
  const std::string rules = "CanonicalizeHostname yes\nCanonicalDomains lan example.net\n";
  const std::string blocks = "Host db1\n  Port 1\nHost *.example.net\n  User dba\n";
  const ClientConfig config = config_of(rules + blocks);
  CHECK(config.host == "db1.example.net");
  CHECK(config.port == 1);
  CHECK(config.user == "dba");
  CHECK(config_of(rules + "ProxyJump gw\n").host == "db1");
  CHECK(config_of("CanonicalizeHostname always\nCanonicalDomains example.net\nProxyJump gw\n").host ==
        "db1.example.net");
  CHECK(config_of(rules, {.host = "DB9"}).host == "db9");
  CHECK(config_of(rules, {.host = "a.b.c"}).host == "a.b.c");
  CHECK(config_of(rules, {.host = "www"}).host == "www.example.net");
  CHECK(config_of(rules + "CanonicalizePermittedCNAMEs *.example.net:*.hosting.example\n", {.host = "www"}).host ==
        "web7.hosting.example");
  CHECK(refusal_of(rules + "CanonicalizeFallbackLocal no\n", {.host = "db9"}) ==
        "\"db9\" is in none of CanonicalDomains, and CanonicalizeFallbackLocal forbids a fallback");
  CHECK(config_of("", {.host = "127.1"}).host == "127.0.0.1");
}

TEST_CASE("ssh_config as editors save it") {
  const std::string text = "Host legacy\r\n  User somebody\r\nHost *\r\n  User right\r\n";
  CHECK(config_of("\xef\xbb\xbf" + text).user == "right");
  std::string wide = "\xff\xfe";
  for (const char letter : text) wide += {letter, '\0'};
  CHECK(config_of(wide).user == "right");
  CHECK(refusal_of("Host\xc2\xa0"
                   "db1\n  User bob\n") ==
        "/home/ops/.ssh/config:1:5: a no-break space (U+00A0) stands here; type an ordinary space instead");
  CHECK(refusal_of("User\xc2\xa0"
                   "bob\n") ==
        "/home/ops/.ssh/config:1:5: a no-break space (U+00A0) stands here; type an ordinary space instead");
  CHECK(config_of("SendEnv a\xc2\xa0note\nUser bob # a\xc2\xa0note\n").user == "bob");
  CHECK(refusal_of("HostNme 10.0.0.7\n") ==
        "/home/ops/.ssh/config:1: \"hostnme\" is not a keyword of ssh_config; did you mean HostName?");
  CHECK(config_of("IgnoreUnknown HostNme\nHostNme 10.0.0.7\n").host == "db1");
  CHECK(config_of("UseKeychain yes\nSomethingNew yes\n").host == "db1");
}

TEST_CASE("options count before the files, as ssh -o has them") {
  const ConfigRequest request{.host = "db1", .options = {"User=first", "Port 2222", "Tag=prod", "IdentityFile /a"}};
  const ClientConfig config =
      config_of("User second\nIdentityFile /b\nMatch tagged prod user first\n  HostName found\n", request);
  CHECK(config.user == "first");
  CHECK(config.port == 2222);
  CHECK(config.host == "found");
  CHECK(config.identity_files == std::vector<std::string>{"/a", "/b"});
  CHECK(refusal_of("", {.host = "db1", .options = {"Port=soon"}}) ==
        "options \"Port=soon\": \"soon\" is not a valid port; `man ssh_config` lists the valid values");
  const auto refused = [](const std::string& option) {
    const Error error = error_of([&] { check_config_option(option); });
    CHECK(error.code() == "usage.argument");
    return error.message();
  };
  CHECK(refused("Prot=22") == "options: \"Prot=22\" names no setting of ssh_config; did you mean Port?");
  CHECK(refused("Port") == "options: \"Port\" is not an ssh_config setting such as \"ProxyJump=gw\"");
  CHECK(refused("Host db1") == "options: \"Host db1\" is only allowed in a file: give that file as `config`");
  check_config_option("ControlMaster=auto");
}

TEST_CASE("ProxyJump: users, ports, and addresses of both kinds") {
  const auto hops = jump_hops("ops@jump1:2222,jump2,[2001:db8::1]:22,2001:db8::2,ssh://lab@jump3:23");
  REQUIRE(hops.size() == 5);
  CHECK(hops[0].user == "ops");
  CHECK(hops[0].port == 2222);
  CHECK(hops[1].host == "jump2");
  CHECK(hops[2].host == "2001:db8::1");
  CHECK(hops[3].host == "2001:db8::2");
  CHECK(!hops[3].port);
  CHECK(hops[4].user == "lab");
  CHECK(hops[4].port == 23);
}

}  // namespace opshost::ssh::test
