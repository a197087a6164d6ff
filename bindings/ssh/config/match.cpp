#include "bindings/ssh/config/match.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <optional>

#include "bindings/ssh/config/wildcard.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

namespace {

/// The error for a criterion that is invalid or cannot be evaluated here.
Error doubt(std::string why) { return Error("ssh.config", std::move(why)); }

struct Network {
  int family = AF_INET;
  std::array<unsigned char, 16> bytes{};
  std::size_t bits = 0;
};

std::optional<Network> network_of(std::string_view text) {
  const std::size_t slash = text.find('/');
  // The scope of an address ("fe80::1%eth0") does not belong to the network.
  const std::string address(text.substr(0, std::min(slash, text.find('%'))));
  Network network;
  network.family = address.contains(':') ? AF_INET6 : AF_INET;
  if (inet_pton(network.family, address.c_str(), network.bytes.data()) != 1) return std::nullopt;
  const std::size_t most = network.family == AF_INET ? 32 : 128;
  network.bits = most;
  if (slash == std::string_view::npos) return network;
  const std::string_view bits = text.substr(slash + 1);
  const auto [end, error] = std::from_chars(bits.data(), bits.data() + bits.size(), network.bits);
  const bool fits = error == std::errc() && end == bits.data() + bits.size() && network.bits <= most;
  return fits ? std::optional(network) : std::nullopt;
}

bool same_bits(const Network& one, const Network& other, std::size_t from, std::size_t to) {
  for (std::size_t bit = from; bit < to; ++bit) {
    const unsigned mask = 0x80U >> (bit % 8);
    if (((one.bytes.at(bit / 8) ^ other.bytes.at(bit / 8)) & mask) != 0) return false;
  }
  return true;
}

/// True if an address of this machine is in one of the networks: "10.0.0.0/8,192.168.1.0/24".
bool is_on_network(std::string_view list, const ThisMachine& machine) {
  std::vector<Network> wanted;
  for (std::string_view rest = list; !rest.empty();) {
    const std::string_view text = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(text.size() + 1, rest.size()));
    const auto network = network_of(text);
    const std::size_t most = !network || network->family == AF_INET ? 32 : 128;
    if (!network || !same_bits(*network, Network{}, network->bits, most)) {
      throw doubt("`localnetwork` takes networks such as 10.0.0.0/8, and " + describe(Value(std::string(text))) +
                  " is not one");
    }
    wanted.push_back(*network);
  }
  const std::vector<std::string> addresses = machine.addresses();
  return std::any_of(addresses.begin(), addresses.end(), [&wanted](const std::string& text) {
    const auto address = network_of(text);
    return address && std::any_of(wanted.begin(), wanted.end(), [&address](const Network& network) {
             return network.family == address->family && same_bits(network, *address, 0, network.bits);
           });
  });
}

/// Version text of the installed OpenSSH, "OpenSSH_9.2p1 Debian-2+deb12u10": users write `Match version` for it.
std::string installed_version(const ThisMachine& machine) {
  const ProgramAnswer answer = machine.run("ssh -V");
  if (answer.exit_code != 0 || !answer.output.starts_with("OpenSSH")) {
    throw doubt("`version` needs the version of the local OpenSSH, and `ssh -V` does not report it");
  }
  return answer.output.substr(0, answer.output.find(", "));
}

/// Only an empty pattern matches an empty text.
bool matches_text(const std::string& pattern, const std::string& text) {
  return text.empty() ? pattern.empty() : matches_list(pattern, text);
}

bool exec_holds(const std::string& command, const MatchSubject& subject, const ThisMachine& machine) {
  // Names from scripts and inventories are inserted into a shell command here, so refuse special characters.
  const auto& [original, host, port, user, alias, jump] = subject.known;
  for (const std::string& name : {original, host}) {
    if (!is_plain_host(name))
      throw doubt("`exec` inserts " + describe(Value(name)) + " into a command, and that is not a valid host");
  }
  if (!is_plain_user(user))
    throw doubt("`exec` inserts " + describe(Value(user)) + " into a command, and that is not a valid user");
  return machine.run(with_tokens(command, all_tokens(subject.known, machine))).exit_code == 0;
}

/// `value` is the value of the criterion. Throws the error of `doubt`.
bool holds(const std::string& criterion, const std::string& value, const MatchSubject& subject,
           const ThisMachine& machine) {
  if (criterion == "host") return matches_host_list(value, subject.known.host);
  if (criterion == "originalhost") return matches_host_list(value, subject.known.original_host);
  if (criterion == "user") return matches_list(value, subject.known.user);
  if (criterion == "localuser") return matches_list(value, machine.user);
  if (criterion == "localnetwork") return is_on_network(value, machine);
  if (criterion == "tagged") return matches_text(value, subject.tag);
  if (criterion == "version") return matches_list(value, installed_version(machine));
  if (criterion == "exec") return exec_holds(value, subject, machine);
  // opshost never starts a login shell: an empty pattern never matches, `*` always does.
  if (criterion == "command" && (value.empty() || value == "*")) return !value.empty();
  if (criterion == "command") {
    throw doubt("`command` matches on the command, and one connection of opshost carries many");
  }
  if (criterion == "sessiontype" && matches_list(value, "exec") == matches_list(value, "subsystem")) {
    return matches_list(value, "exec");
  }
  if (criterion == "sessiontype") {
    throw doubt("`sessiontype` distinguishes commands from file transfers, and one connection of opshost carries both");
  }
  throw doubt(describe(Value(criterion)) + " is a criterion that opshost does not know");
}

bool takes_no_value(const std::string& criterion) {
  return criterion == "all" || criterion == "canonical" || criterion == "final";
}

struct Criterion {
  std::string name;
  bool negated = false;
  std::optional<std::string> value;
};

/// Splits "host a", "!host a", "host=a".
std::vector<Criterion> criteria_of(const std::vector<std::string>& words) {
  std::vector<Criterion> criteria;
  for (std::size_t i = 0; i < words.size(); ++i) {
    std::string word = words[i];
    Criterion& criterion = criteria.emplace_back();
    criterion.negated = word.starts_with('!');
    if (criterion.negated) word.erase(0, 1);
    const std::size_t equals = word.find('=');
    criterion.name = lower_case(word.substr(0, equals));
    if (equals != std::string::npos) {
      criterion.value = word.substr(equals + 1);
    } else if (!takes_no_value(criterion.name) && i + 1 < words.size()) {
      criterion.value = words[++i];
    }
  }
  return criteria;
}

}  // namespace

MatchAnswer match(const std::vector<std::string>& criteria, const MatchSubject& subject, const ThisMachine& machine) {
  MatchAnswer answer{.applies = true, .doubt = {}};
  const std::vector<Criterion> all = criteria_of(criteria);
  if (all.empty()) answer.doubt = "`Match` needs a criterion";
  for (const Criterion& criterion : all) {
    const bool is_empty =
        !criterion.value || (criterion.value->empty() && criterion.name != "tagged" && criterion.name != "command");
    try {
      bool held = subject.last_pass;
      if (criterion.name == "all") {
        if (&criterion != &all.back() || all.size() > 2)
          throw doubt("`all` cannot be combined with other criteria in a `Match`");
        held = true;
      } else if (!takes_no_value(criterion.name)) {
        if (is_empty) throw doubt(describe(Value(criterion.name)) + " has no value");
        held = holds(criterion.name, *criterion.value, subject, machine);
      }
      if (held == criterion.negated) return {};
    } catch (const Error& error) {
      if (answer.doubt.empty()) answer.doubt = error.message();
    }
  }
  return answer;
}

bool asks_for_last_pass(const std::vector<std::string>& criteria) {
  const std::vector<Criterion> all = criteria_of(criteria);
  return std::any_of(all.begin(), all.end(),
                     [](const Criterion& criterion) { return criterion.name == "final" && !criterion.negated; });
}

}  // namespace opshost::ssh
