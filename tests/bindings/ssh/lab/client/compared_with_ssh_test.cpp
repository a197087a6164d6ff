// ssh_config as `ssh -G` reads it: the same files, made up at random, have to lead to the same host, login, keys and
// known hosts.
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <map>
#include <random>

#include "bindings/ssh/config/client_config.hpp"
#include "bindings/ssh/config/tokens.hpp"
#include "bindings/ssh/config/wildcard.hpp"
#include "tests/bindings/ssh/lab/client/support.hpp"

namespace opshost::ssh::test {

namespace {

using Words = std::vector<std::string>;

/// The one to compare with; the lab may have others than the machine's.
std::string ssh_program() {
  const char* named = std::getenv("LAB_SSH_PROGRAM");
  return named == nullptr ? "ssh" : named;
}

struct Answer {
  int exit_code = 0;
  std::string output;
};

Answer answer_of(const std::string& command) {
  FILE* pipe = popen((command + " 2>&1").c_str(), "r");
  REQUIRE(pipe != nullptr);
  Answer answer;
  std::array<char, 4096> buffer{};
  while (const std::size_t size = fread(buffer.data(), 1, buffer.size(), pipe))
    answer.output.append(buffer.data(), size);
  answer.exit_code = pclose(pipe);
  return answer;
}

/// What `ssh -G` says, by keyword.
std::map<std::string, Words> settings_of(const std::string& output) {
  std::map<std::string, Words> settings;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t blank = line.find(' ');
    if (blank != std::string::npos) settings[line.substr(0, blank)].push_back(line.substr(blank + 1));
  }
  return settings;
}

ThisMachine this_login() {
  ThisMachine machine = this_machine(true, std::chrono::seconds(10));
  machine.home = getpwuid(getuid())->pw_dir;  // ssh does not look at HOME
  return machine;
}

/// Makes up configurations of what the oldest ssh that is compared with understands.
class Author {
 public:
  explicit Author(unsigned seed) : random_(seed) {}

  std::string one_of(const Words& words) { return words[random_() % words.size()]; }
  bool chance(unsigned percent) { return random_() % 100 < percent; }

  std::string host() { return one_of({"db1", "db2.lan", "DB1", "web-3.example.com", "127.0.0.1", "127.1", "db1.lan"}); }

  std::string text(const std::string& other_file) {
    std::string text;
    const std::size_t lines = 3 + random_() % 14;
    for (std::size_t i = 0; i < lines; ++i) {
      text += one_of({"", "  ", "\t"}) + line(other_file) + one_of({"\n", "\n", " \n", "\r\n", "  # a note\n"});
    }
    return text;
  }

 private:
  std::string pattern() {
    return one_of(
        {"db*", "db1", "*", "db?", "*.lan", "!db1 *", "127.*", "DB1", "*.com !web*", "\"db1\"", "db1,db2.lan"});
  }
  std::string list() { return one_of({"db*", "db1,db2.lan", "*", "*,!db1", "*.lan", "127.0.0.1", "DB1", "10.*"}); }
  std::string user() { return one_of({"ops", "root", "deploy", "Ops"}); }

  std::string criterion() {
    const std::string begin = chance(25) ? "!" : "";
    switch (random_() % 8) {
      case 0:
        return begin + "host " + list();
      case 1:
        return begin + "originalhost " + list();
      case 2:
        return begin + "user " + one_of({"ops", "o*", "root,deploy", "*,!ops"});
      case 3:
        return begin + "localuser " + one_of({"root", "nobody", "r*"});
      case 4:
        return begin + "exec " +
               one_of({"true", "false", "\"test %h = db1\"", "\"test %p = 22\"", "\"test %r = ops\""});
      case 5:
        return begin + "exec " + one_of({"\"test %n = db1\"", "\"test %u = root\"", "\"test '%d' = /root\""});
      case 6:
        return "final";
      default:
        return begin + "canonical";
    }
  }

  std::string line(const std::string& other_file) {
    if (chance(15)) return "Host " + pattern();
    if (chance(25)) {
      std::string match = "Match " + criterion();
      while (chance(40)) match += " " + criterion();
      return chance(10) ? "Match all" : match;
    }
    if (chance(5)) return "Include " + other_file;
    const std::string equals = one_of({" ", " ", "=", " = ", "\t"});
    switch (random_() % 14) {
      case 0:
        return "HostName" + equals + one_of({"%h.lan", "10.0.0.7", "other", "\"db1\"", "%h"});
      case 1:
        return "port" + equals + one_of({"22", "2222", "ssh", "\"24\""});
      case 2:
      case 3:
        return "User" + equals + user();
      case 4:
      case 5:
        return "IdentityFile" + equals +
               one_of({"~/.ssh/a", "/keys/%r@%h", "'/keys/my key'", "/keys/%n_%p_%u", "\"~/b\"", "/c\\ d", "none"});
      case 6:
        return "ProxyJump" + equals + one_of({"gw", "ops@gw:2222", "a,b", "none", "ssh://gw:23"});
      case 7:
        return "ProxyCommand" + equals + one_of({"nc %h %p", "none", "socat - \"TCP:%h:%p\""});
      case 8:
        return "UserKnownHostsFile" + equals + one_of({"~/kh /kh2", "/kh_%h_%k", "none", "/dev/null", "'/my kh'"});
      case 9:
        return "GlobalKnownHostsFile" + equals + one_of({"/gkh", "none", "/a /b"});
      case 10:
        return "StrictHostKeyChecking" + equals + one_of({"yes", "no", "ask", "accept-new", "off"});
      case 11:
        return "IdentitiesOnly" + equals + one_of({"yes", "no", "true"});
      case 12:
        return "HostKeyAlias" + equals + one_of({"alias", "ALIAS"});
      default:
        return one_of({"Compression yes", "ForwardAgent no", "IdentityAgent ~/agent_%r", "IdentityAgent none",
                       "ServerAliveInterval 5", "SendEnv LANG"});
    }
  }

  std::mt19937 random_;
};

std::string jumps_text(const ClientConfig& config) {
  std::string text;
  for (const JumpHop& hop : config.jumps) {
    text += (text.empty() ? "" : ",") + (hop.user ? *hop.user + "@" : std::string()) + hop.host +
            (hop.port ? ":" + std::to_string(*hop.port) : "");
  }
  return text;
}

/// "none" is no file.
std::string joined(const Words& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : " ") + word;
  return text == "none" ? "" : text;
}

/// False: ssh refuses the file.
bool compare(const std::string& host, const std::string& file) {
  const Answer answer = answer_of(ssh_program() + " -G -F " + file + " " + host);
  if (answer.exit_code != 0) return false;
  auto said = settings_of(answer.output);
  const ThisMachine machine = this_login();
  const ClientConfig config = read_client_config({.host = host, .file = file}, machine);
  CHECK(config.host == said["hostname"].at(0));
  CHECK(config.user.value_or(machine.user) == said["user"].at(0));
  CHECK(std::to_string(config.port.value_or(22)) == said["port"].at(0));
  CHECK(config.host_key_alias.value_or("") == (said["hostkeyalias"].empty() ? "" : said["hostkeyalias"][0]));
  CHECK(config.identities_only == (said["identitiesonly"].at(0) == "yes"));
  CHECK((config.unknown_hosts == UnknownHosts::store) == (said["stricthostkeychecking"].at(0) == "accept-new"));
  if (config.user_known_hosts) CHECK(joined(*config.user_known_hosts) == joined(said["userknownhostsfile"]));
  if (config.global_known_hosts) CHECK(joined(*config.global_known_hosts) == joined(said["globalknownhostsfile"]));
  const std::string jump = said["proxyjump"].empty() ? "" : said["proxyjump"][0];
  CHECK(jumps_text(config) == (jump == "ssh://gw:23" ? "gw:23" : jump));
  CHECK((config.proxy_command ? config.proxy_command->text : "") == joined(said["proxycommand"]));
  // It shows these as they stand in the file.
  const ConfigTokens tokens = all_tokens({.original_host = host,
                                          .host = said["hostname"][0],
                                          .port = said["port"][0],
                                          .user = said["user"][0],
                                          .host_key_alias = config.host_key_alias.value_or(""),
                                          .jump = {}},
                                         machine);
  Words identities;
  for (const std::string& text : said["identityfile"]) {
    identities.push_back(text == "none" ? "" : with_variables(with_home(text, machine), tokens));
  }
  if (!config.identity_files.empty()) CHECK(config.identity_files == identities);
  return true;
}

}  // namespace

TEST_CASE("random configurations are read as ssh -G reads them") {
  const std::filesystem::path folder = std::filesystem::current_path() / "random";
  std::filesystem::create_directory(folder);
  const std::string file = folder / "config";
  const std::string other = folder / "other";
  int accepted = 0;
  for (unsigned seed = 1; seed <= 150; ++seed) {
    Author author(seed);
    std::ofstream(other) << author.text("/none");
    std::ofstream(file) << author.text(other);
    const std::string host = author.host();
    CAPTURE(seed);
    CAPTURE(host);
    CAPTURE(text_of(file));
    CAPTURE(text_of(other));
    accepted += compare(host, file) ? 1 : 0;
  }
  // Else nothing was compared.
  CHECK(accepted > 75);
  std::filesystem::remove_all(folder);
}

TEST_CASE("canonical names are found as ssh finds them") {
  const std::string file = std::filesystem::current_path() / "canonical";
  for (const char* wanted : {"yes", "always", "no"}) {
    std::ofstream(file) << "CanonicalizeHostname " << wanted
                        << "\nCanonicalDomains nowhere.test lab.test\nHost *9\n  ProxyJump gw\n"
                           "Host host7.lab.test\n  User dba\nHost *.lab.test\n  Port 2222\n";
    for (const char* host : {"host7", "HOST8", "host9", "host7.lab.test", "nobody", "127.1"}) {
      CAPTURE(wanted);
      CAPTURE(host);
      CHECK(compare(host, file));
    }
  }
  std::filesystem::remove(file);
}

}  // namespace opshost::ssh::test
