#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "bindings/keepalived/meaning.hpp"

namespace opshost::keepalived {

namespace {

constexpr std::int64_t kOwner = 255;  ///< the priority of the host whose own addresses these are
constexpr std::int64_t kUsualPriority = 100;

struct Authentication {
  std::optional<std::string> type{};
  std::optional<std::string> password{};
  const Statement* at = nullptr;
};

/// An instance while its statements are read.
struct Draft {
  const Findings& findings;
  const Surroundings& surroundings;
  VrrpInstance instance{};
  Authentication authentication{};
  bool is_primary = false;
  bool has_vrid = false;  ///< maybe a wrong one, which is reported in its line
  std::optional<std::int64_t> priority{};
  std::optional<double> advert_seconds{};
  std::optional<std::uint32_t> version{};
  const Statement* nopreempt = nullptr;
  const Statement* unicast_source = nullptr;
  const Statement* advert = nullptr;
};

using Read = void (*)(Draft& draft, std::size_t position, const Statement& statement);

void read_state(Draft& draft, std::size_t, const Statement& statement) {
  const auto state = draft.findings.value(statement);
  if (!state) return;
  if (*state == "MASTER") draft.is_primary = true;
  if (*state == "MASTER" || *state == "BACKUP") return;
  draft.is_primary = false;
  draft.findings.add(statement, "wrong_value", Severity::warning,
                     "\"state\" is " + describe(Value(*state)) +
                         ", which keepalived treats as BACKUP; write MASTER or BACKUP, in capitals");
}

void read_interface(Draft& draft, std::size_t, const Statement& statement) {
  constexpr std::size_t kLongestName = 15;
  auto name = draft.findings.value(statement);
  if (!name) return;
  if (address_family(*name) != 0) {
    draft.findings.add(statement, "wrong_interface", Severity::error,
                       "\"interface\" is the address " + *name +
                           ", and keepalived exits if an interface does not exist; write a name such as eth0");
  } else if (name->size() > kLongestName) {
    draft.findings.add(
        statement, "wrong_interface", Severity::error,
        "\"interface\" has more than 15 characters, so keepalived ignores it; use the name that `ip link` shows");
  }
  draft.instance.interface = std::move(name);
}

void read_vrid(Draft& draft, std::size_t, const Statement& statement) {
  draft.has_vrid = true;
  const auto vrid = draft.findings.number(statement, 1, kOwner, "keepalived exits there; write a number in that range");
  if (vrid) draft.instance.vrid = static_cast<std::uint32_t>(*vrid);
}

void read_priority(Draft& draft, std::size_t, const Statement& statement) {
  const auto priority =
      draft.findings.number(statement, 1, kOwner, "keepalived uses 100; write a number in that range");
  draft.priority = priority.value_or(kUsualPriority);
}

void read_advert(Draft& draft, std::size_t, const Statement& statement) {
  const auto seconds = draft.findings.seconds(statement, "keepalived ignores it; write a number in that range");
  if (!seconds) return;
  draft.advert_seconds = seconds;
  draft.advert = &statement;
}

void read_version(Draft& draft, std::size_t, const Statement& statement) {
  const auto version = draft.findings.number(statement, 2, 3, "keepalived ignores it; write a number in that range");
  if (version) draft.version = static_cast<std::uint32_t>(*version);
}

void read_nopreempt(Draft& draft, std::size_t, const Statement& statement) { draft.nopreempt = &statement; }
void read_preempt(Draft& draft, std::size_t, const Statement&) { draft.nopreempt = nullptr; }

void read_authentication(Draft& draft, std::size_t position, const Statement& block) {
  Authentication& authentication = draft.authentication;
  authentication.at = &block;
  draft.findings.tree().each(position, [&](std::size_t, const Statement& statement) {
    if (statement.is("auth_type")) {
      const auto type = draft.findings.value(statement);
      const bool counts = type && (*type == "PASS" || *type == "AH");
      if (counts) authentication.type = type;
      if (type && !counts) {
        draft.findings.add(
            statement, "wrong_value", Severity::warning,
            "\"auth_type\" is " + describe(Value(*type)) + ", which keepalived ignores; write PASS, in capitals");
      }
    }
    if (!statement.is("auth_pass")) return;
    authentication.password = draft.findings.value(statement);
    constexpr std::size_t kPasswordLength = 8;
    if (authentication.password && authentication.password->size() > kPasswordLength) {
      authentication.password->resize(kPasswordLength);
      draft.findings.add(statement, "auth_shortened", Severity::warning,
                         "only the first 8 characters of the password count; shorten it on all hosts");
    }
  });
}

void read_unicast_source(Draft& draft, std::size_t, const Statement& statement) {
  draft.instance.unicast_source = draft.findings.value(statement);
  draft.unicast_source = &statement;
}

void read_unicast_peers(Draft& draft, std::size_t position, const Statement&) {
  draft.findings.tree().each(position, [&](std::size_t, const Statement& peer) {
    if (peer.kind != StatementKind::statement) return;
    if (address_family(peer.keyword()) == 0) {
      return draft.findings.add(peer, "wrong_address", Severity::error,
                                describe(Value(peer.keyword())) +
                                    " is not an IP address, so keepalived skips it; write an IPv4 or IPv6 address");
    }
    draft.instance.unicast_peers.push_back(peer.keyword());
  });
}

/// Reads "dev eth0 label eth0:1".
void read_address_options(const Findings& findings, const Statement& statement, VirtualAddress& address) {
  constexpr std::array<std::string_view, 8> kWithValue{"dev",       "label", "scope",         "brd",
                                                       "broadcast", "peer",  "preferred_lft", "track_group"};
  constexpr std::array<std::string_view, 7> kFlags{"home",     "-nodad",   "mngtmpaddr", "noprefixroute",
                                                   "autojoin", "no_track", "use_vmac"};
  for (std::size_t i = 1; i < statement.words.size(); ++i) {
    const std::string& option = statement.word(i);
    if (std::ranges::contains(kWithValue, option)) {
      const std::string& value = statement.word(++i);
      if (value.empty()) {
        findings.add(statement, "missing_value", Severity::error,
                     "\"" + option + "\" has no value, so keepalived skips the address; add the value");
      }
      if (option == "dev") address.interface = value;
      if (option == "label") address.label = value;
    } else if (!std::ranges::contains(kFlags, option)) {
      findings.add(statement, "ignored_words", Severity::warning,
                   describe(Value(option)) + " is ignored; " +
                       (address_family(option) != 0 ? "write each address on a line of its own" : "delete it"));
    }
  }
}

/// "192.0.2.1/24x" counts as 192.0.2.1/24.
std::string without_rest(const std::string& address) {
  const std::size_t slash = address.find('/');
  return slash == std::string::npos ? address : address.substr(0, address.find_first_not_of("0123456789", slash + 1));
}

void read_address_list(Draft& draft, std::size_t position, bool excluded) {
  auto& addresses = draft.instance.addresses;
  draft.findings.tree().each(position, [&](std::size_t, const Statement& statement) {
    if (statement.kind != StatementKind::statement || statement.words.empty()) return;
    const std::string& text = statement.keyword();
    const int family = address_family(text);
    if (family == 0) {
      return draft.findings.add(
          statement, "wrong_address", Severity::error,
          describe(Value(text)) + " is not an IP address, so keepalived skips it; write an IPv4 or IPv6 address");
    }
    if (!excluded && !addresses.empty() && address_family(addresses.front().address) != family) {
      return draft.findings.add(
          statement, "wrong_address", Severity::error,
          text +
              " is skipped, because the first address is of the other family (IPv4, IPv6); move it "
              "to virtual_ipaddress_excluded");
    }
    VirtualAddress address{.address = without_rest(text), .excluded = excluded, .line = statement.line};
    read_address_options(draft.findings, statement, address);
    addresses.push_back(std::move(address));
  });
}

void read_addresses(Draft& draft, std::size_t position, const Statement&) { read_address_list(draft, position, false); }
void read_excluded(Draft& draft, std::size_t position, const Statement&) { read_address_list(draft, position, true); }

void read_scripts(Draft& draft, std::size_t position, const Statement&) {
  read_tracked_scripts(draft.findings, position, draft.surroundings, draft.instance.scripts);
}
void read_interfaces(Draft& draft, std::size_t position, const Statement&) {
  read_tracked_interfaces(draft.findings, position, draft.instance.interfaces);
}

void read_notify(Draft& draft, std::size_t, const Statement& statement) {
  struct Event {
    std::string_view keyword;
    const char* name;
  };
  constexpr std::array<Event, 7> kEvents{{{"notify", "any"},
                                          {"notify_master", "primary"},
                                          {"notify_backup", "backup"},
                                          {"notify_fault", "fault"},
                                          {"notify_stop", "stop"},
                                          {"notify_deleted", "deleted"},
                                          {"notify_master_rx_lower_pri", "lower_priority"}}};
  const auto* event = std::find_if(kEvents.begin(), kEvents.end(),
                                   [&](const Event& one) { return one.keyword == statement.keyword(); });
  auto& notify = draft.instance.notify;
  // Of two, the first one counts.
  if (std::any_of(notify.begin(), notify.end(), [&](const auto& one) { return one.event == event->name; })) return;
  notify.push_back({.event = event->name, .command = read_command(draft.findings, statement), .line = statement.line});
}

struct Reading {
  std::string_view keyword;
  Read read;
};
constexpr std::array<Reading, 22> kReadings{{{"state", read_state},
                                             {"interface", read_interface},
                                             {"virtual_router_id", read_vrid},
                                             {"priority", read_priority},
                                             {"advert_int", read_advert},
                                             {"version", read_version},
                                             {"nopreempt", read_nopreempt},
                                             {"preempt", read_preempt},
                                             {"authentication", read_authentication},
                                             {"unicast_src_ip", read_unicast_source},
                                             {"unicast_peer", read_unicast_peers},
                                             {"virtual_ipaddress", read_addresses},
                                             {"virtual_ipaddress_excluded", read_excluded},
                                             {"track_script", read_scripts},
                                             {"track_interface", read_interfaces},
                                             {"notify", read_notify},
                                             {"notify_master", read_notify},
                                             {"notify_backup", read_notify},
                                             {"notify_fault", read_notify},
                                             {"notify_stop", read_notify},
                                             {"notify_deleted", read_notify},
                                             {"notify_master_rx_lower_pri", read_notify}}};

void settle_adverts(Draft& draft) {
  constexpr double kCentiseconds = 100;
  VrrpInstance& instance = draft.instance;
  if (!draft.advert_seconds) return;
  double seconds = *draft.advert_seconds;
  if (instance.version == 2 && std::floor(seconds) != seconds) {
    seconds = std::max(1.0, std::round(seconds));
    draft.findings.add(*draft.advert, "advert_rounded", Severity::warning,
                       "VRRP 2 has whole seconds only, so \"advert_int\" counts as " +
                           std::to_string(static_cast<int>(seconds)) + "; write that, or `version 3` on all hosts");
  }
  instance.advert_every = std::chrono::milliseconds(std::llround(seconds * kCentiseconds) * 10);
}

void settle_authentication(Draft& draft) {
  const Authentication& authentication = draft.authentication;
  if (authentication.at == nullptr) return;
  const auto ignored = [&](const char* reason) {
    draft.findings.add(*authentication.at, "auth_ignored", Severity::warning, reason);
  };
  if (draft.instance.version == 3) {
    return ignored("VRRP 3 has no authentication, so the block is ignored; delete it");
  }
  if (!authentication.type)
    return ignored("there is no \"auth_type\", so adverts have no password; add `auth_type PASS`");
  if (authentication.password.value_or("").empty()) {
    return ignored("there is no \"auth_pass\", so adverts have no password; add it");
  }
  draft.instance.auth = authentication.type;
  draft.instance.auth_key = Secret(*authentication.password, "auth_pass of " + draft.instance.name);
}

void settle_preemption(Draft& draft) {
  VrrpInstance& instance = draft.instance;
  if (draft.nopreempt == nullptr) return;
  instance.preempt = draft.is_primary || instance.priority == kOwner;
  if (instance.preempt) {
    return draft.findings.add(*draft.nopreempt, "nopreempt_ignored", Severity::warning,
                              "\"nopreempt\" does nothing with `state MASTER` or priority 255; write `state BACKUP`");
  }
  const bool has_weight = std::any_of(instance.scripts.begin(), instance.scripts.end(),
                                      [](const Tracked& script) { return script.weight != 0; });
  if (!has_weight) return;
  draft.findings.add(*draft.nopreempt, "never_takes_over", Severity::warning,
                     "with \"nopreempt\" this host never takes over from a running host, even if script weights lower "
                     "that host's priority; delete \"nopreempt\", or the weights");
}

void settle(Draft& draft, const Statement& statement) {
  VrrpInstance& instance = draft.instance;
  const auto is_ipv6 = [&] {
    return !instance.addresses.empty() && address_family(instance.addresses.front().address) == 6;
  };
  instance.version = draft.version.value_or(is_ipv6() ? 3 : draft.surroundings.version);
  if (is_ipv6() && draft.surroundings.strict) instance.version = 3;
  instance.initial = draft.is_primary ? InitialState::primary : InitialState::backup;
  instance.priority = static_cast<std::uint32_t>(draft.priority.value_or(draft.is_primary ? kOwner : kUsualPriority));
  for (auto& address : instance.addresses) {
    if (!address.interface) address.interface = instance.interface;
  }
  settle_adverts(draft);
  settle_authentication(draft);
  settle_preemption(draft);
  if (draft.unicast_source != nullptr && instance.unicast_peers.empty()) {
    draft.findings.add(*draft.unicast_source, "unicast_without_peers", Severity::warning,
                       "there is no \"unicast_peer\", so adverts still use multicast; add the other hosts");
  }
  if (!draft.has_vrid) {
    draft.findings.add(
        statement, "missing_vrid", Severity::error,
        "\"" + instance.name + "\" has no \"virtual_router_id\", and keepalived exits; add one from 1 to 255");
  }
  if (!instance.interface) {
    const bool is_unicast = !instance.unicast_peers.empty();
    draft.findings.add(statement, "missing_interface", Severity::error,
                       "\"" + instance.name + "\" has no \"interface\", and keepalived" +
                           (is_unicast ? " before 2.2.8" : "") + " exits; add it",
                       is_unicast ? std::optional<std::string>("2.2.8") : std::nullopt);
  }
}

}  // namespace

int address_family(std::string_view word) {
  const std::string address(word.substr(0, word.find('/')));
  in6_addr binary{};
  if (inet_pton(AF_INET, address.c_str(), &binary) == 1) return 4;
  return inet_pton(AF_INET6, address.c_str(), &binary) == 1 ? 6 : 0;
}

VrrpInstance read_instance(const Findings& findings, std::size_t position, const Surroundings& surroundings) {
  const Statement& block = findings.tree().statements[position];
  Draft draft{.findings = findings, .surroundings = surroundings};
  draft.instance.name = block.word(1);
  draft.instance.line = block.line;
  draft.instance.file = findings.tree().file_of(block);
  findings.tree().each(position, [&](std::size_t i, const Statement& statement) {
    if (statement.kind != StatementKind::statement) return;
    for (const auto& reading : kReadings) {
      if (reading.keyword == statement.keyword()) return reading.read(draft, i, statement);
    }
  });
  settle(draft, block);
  return std::move(draft.instance);
}

}  // namespace opshost::keepalived
