#include "bindings/ssh/config/client_config.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "bindings/ssh/config/canonical_host.hpp"
#include "bindings/ssh/config/keywords.hpp"
#include "bindings/ssh/config/line.hpp"
#include "bindings/ssh/config/reader.hpp"
#include "bindings/ssh/config/tokens.hpp"
#include "bindings/ssh/config/wildcard.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

namespace {

/// Converts the settings that were read.
class Values {
 public:
  Values(const ConfigReader& reader, const ThisMachine& machine) : reader_(reader), machine_(machine) {}

  [[nodiscard]] std::optional<std::string> word(const std::string& keyword) const {
    const ConfigSetting* setting = reader_.first(keyword);
    return setting == nullptr ? std::nullopt : std::optional(setting->word());
  }

  /// `read` returns nullopt for an invalid value; `kind` describes a valid one.
  template <class Read>
  auto value(const std::string& keyword, Read read, const std::string& kind) const -> decltype(read("")) {
    const ConfigSetting* setting = reader_.first(keyword);
    if (setting == nullptr) return std::nullopt;
    auto value = read(setting->word());
    if (!value)
      throw config_refusal(setting->place, describe(Value(setting->word())) + " is not a valid " + kind +
                                               "; `man ssh_config` lists the valid values");
    return value;
  }

  [[nodiscard]] bool flag(const std::string& keyword, bool unless_given) const {
    return value(keyword, flag_of, "boolean (yes or no)").value_or(unless_given);
  }

  /// For a keyword whose value may also be something other than a boolean.
  [[nodiscard]] bool is_on(const std::string& keyword, bool unless_given = false) const {
    const auto text = word(keyword);
    return text ? flag_of(*text).value_or(true) : unless_given;
  }

  [[nodiscard]] std::optional<Duration> time(const std::string& keyword) const {
    const auto read = [](const std::string& text) {
      return text == "none" ? std::optional(Duration::zero()) : time_of(text);
    };
    return value(keyword, read, "time (such as \"90\", \"1m\", \"1h30m\")");
  }

  [[nodiscard]] std::optional<ConfigText> line(const std::string& keyword) const {
    const ConfigSetting* setting = reader_.first(keyword);
    if (setting == nullptr || lower_case(setting->word()) == "none") return std::nullopt;
    return ConfigText{setting->word(), setting->place};
  }

  /// Expands tokens and environment variables.
  [[nodiscard]] std::string path(const std::string& text, const std::string& place, const ConfigTokens& tokens) const {
    return placed(place, [&] { return with_variables(with_home(text, machine_), tokens); });
  }

  [[nodiscard]] std::vector<std::string> added_paths(const std::string& keyword, const ConfigTokens& tokens) const {
    std::vector<std::string> paths;
    for (const ConfigSetting& setting : reader_.added(keyword)) {
      // "none" also disables the default keys.
      paths.push_back(lower_case(setting.word()) == "none" ? "" : path(setting.word(), setting.place, tokens));
    }
    return paths;
  }

  /// nullopt: use the defaults; empty: none.
  [[nodiscard]] std::optional<std::vector<std::string>> paths(const std::string& keyword,
                                                              const ConfigTokens* tokens) const {
    const ConfigSetting* setting = reader_.first(keyword);
    if (setting == nullptr) return std::nullopt;
    std::vector<std::string> paths;
    if (lower_case(setting->word()) == "none") return paths;
    for (const std::string& word : setting->words) {
      paths.push_back(tokens == nullptr ? word : path(word, setting->place, *tokens));
    }
    return paths;
  }

  template <class Make>
  static auto placed(const std::string& place, Make make) -> decltype(make()) {
    try {
      return make();
    } catch (const Error& error) {
      throw config_refusal(place, error.message());
    }
  }

 private:
  const ConfigReader& reader_;
  const ThisMachine& machine_;
};

CanonicalRules canonical_rules(const ConfigRequest& request, const ConfigReader& reader, const Values& values) {
  CanonicalRules rules;
  const std::string wanted = lower_case(values.word("canonicalizehostname").value_or("no"));
  rules.behind_a_proxy_too = wanted == "always";
  rules.wanted = rules.behind_a_proxy_too || values.flag("canonicalizehostname", false);
  const auto& settled = request.settled;
  const bool has_other_way = std::ranges::contains(settled, "proxyjump");
  rules.has_proxy = has_other_way || values.line("proxyjump") || values.line("proxycommand");
  const auto list = [&reader](const char* keyword) {
    const ConfigSetting* setting = reader.first(keyword);
    const bool none = setting == nullptr || lower_case(setting->word()) == "none";
    return none ? std::vector<std::string>() : setting->words;
  };
  rules.domains = list("canonicaldomains");
  const auto dots = [](const std::string& text) -> std::optional<std::size_t> {
    const bool is_number =
        !text.empty() && text.size() < 4 && text.find_first_not_of("0123456789") == std::string::npos;
    return is_number ? std::optional(std::stoul(text)) : std::nullopt;
  };
  rules.most_dots = values.value("canonicalizemaxdots", dots, "number of dots").value_or(1);
  rules.may_fail = values.flag("canonicalizefallbacklocal", true);
  for (const std::string& rule : list("canonicalizepermittedcnames")) {
    const std::size_t colon = rule.find(':');
    if (rule == "*") {
      rules.aliases.emplace_back("*", "*");
    } else if (colon == std::string::npos || colon + 1 == rule.size()) {
      throw config_refusal(reader.first("canonicalizepermittedcnames")->place,
                           describe(Value(rule)) + " is not a pair of domains; write it like *.a.example:*.b.example");
    } else {
      rules.aliases.emplace_back(rule.substr(0, colon), rule.substr(colon + 1));
    }
  }
  return rules;
}

UnknownHosts unknown_hosts(const Values& values) {
  const auto read = [](const std::string& text) -> std::optional<UnknownHosts> {
    const std::string word = lower_case(text);
    if (word == "accept-new") return UnknownHosts::store;
    if (word == "no" || word == "off" || word == "false") return UnknownHosts::accept;
    const bool known = word == "yes" || word == "true" || word == "ask";
    return known ? std::optional(UnknownHosts::refuse) : std::nullopt;
  };
  return values.value("stricthostkeychecking", read, "choice (yes, ask, accept-new or no)")
      .value_or(UnknownHosts::refuse);
}

/// A method that ssh_config leaves out comes last, because the script's key or password overrides ssh_config.
void set_methods(ClientConfig& config, const Values& values) {
  const bool asks = values.is_on("kbdinteractiveauthentication", values.is_on("challengeresponseauthentication", true));
  const std::string list = values.word("preferredauthentications").value_or(asks ? "" : "publickey,password");
  std::vector<std::string>& methods = config.methods;
  for (std::string_view rest = list; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(name.size() + 1, rest.size()));
    if (asks || name != "keyboard-interactive") methods.emplace_back(name);
  }
  config.prefers_questions = std::ranges::contains(methods, "keyboard-interactive");
  for (const char* method : {"publickey", "keyboard-interactive", "password"}) {
    if (!std::ranges::contains(methods, method)) methods.emplace_back(method);
  }
}

/// Expands %h %n %p %r in the fields of a jump host.
void fill(JumpHop& hop, const ConfigTokens& tokens) {
  hop.host = with_tokens(hop.host, tokens);
  if (hop.user) hop.user = with_tokens(*hop.user, tokens);
  if (hop.key) hop.key = with_tokens(*hop.key, tokens);
  if (!is_plain_host(hop.host) || (hop.user && !is_plain_user(*hop.user))) {
    throw Error("ssh.config", describe(Value(hop.user.value_or("") + "@" + hop.host)) + " is not a valid jump host");
  }
}

void set_way(ClientConfig& config, const ConfigRequest& request, const Values& values, const TokenSource& known) {
  const ConfigTokens tokens{{'h', known.host}, {'n', known.original_host}, {'p', known.port}, {'r', known.user}};
  if (const auto jump = values.line("proxyjump")) {
    config.jumps = Values::placed(jump->place, [&] {
      auto hops = jump_hops(std::string_view(jump->text).substr(0, jump->text.find_first_of(" \t#")));
      for (JumpHop& hop : hops) {
        fill(hop, tokens);
        hop.config = request.file;
      }
      return hops;
    });
  }
  const auto command = values.line("proxycommand");
  if (!command) return;
  if (auto hops = jumps_of_command(command->text)) {
    Values::placed(command->place, [&] {
      for (JumpHop& hop : *hops) fill(hop, tokens);
    });
    config.jumps = std::move(*hops);
  } else {
    config.proxy_command = command;
  }
}

/// The error for an IdentityAgent that names a variable instead of a socket.
std::optional<std::string> agent_socket(const Values& values, const ConfigReader& reader, const ConfigTokens& tokens) {
  const ConfigSetting* setting = reader.first("identityagent");
  if (setting == nullptr || setting->word() == "SSH_AUTH_SOCK") return std::nullopt;
  const std::string& word = setting->word();
  if (word == "none") return "";
  if (!word.starts_with('$') || word.starts_with("${")) return values.path(word, setting->place, tokens);
  const char* path = std::getenv(word.substr(1).c_str());
  return path == nullptr ? "" : path;
}

std::optional<std::string> login(const ConfigRequest& request, const ConfigReader& reader, const TokenSource& known,
                                 const ThisMachine& machine) {
  const ConfigSetting* user = reader.first("user");
  if (request.user || user == nullptr) return request.user;
  ConfigTokens tokens = all_tokens(known, machine);
  tokens.erase('r');
  tokens.erase('C');
  std::string name = Values::placed(user->place, [&] { return with_variables(user->word(), tokens); });
  if (name != user->word() && !is_plain_user(name)) {
    throw config_refusal(user->place, describe(Value(name)) + " is not a valid user name");
  }
  return name;
}

}  // namespace

ClientConfig read_client_config(const ConfigRequest& request, const ThisMachine& machine) {
  ConfigReader reader(request, machine);
  const Values values(reader, machine);
  reader.read_files();
  const CanonicalRules rules = canonical_rules(request, reader, values);
  ClientConfig config;
  config.host = canonical_host(reader.known().host, rules, machine);
  reader.set_host(config.host);
  if (reader.wants_last_pass() || rules.wanted) reader.read_files();

  if (const auto refused = values.line("refuseconnection")) {
    throw config_refusal(refused->place, "ssh_config refuses this connection: " + refused->text);
  }
  config.port = request.port ? request.port : values.value("port", port_of, "port");
  TokenSource known = reader.known();
  known.host_key_alias = lower_case(known.host_key_alias);
  config.user = login(request, reader, known, machine);
  known.user = config.user.value_or(machine.user);
  set_way(config, request, values, known);
  const ConfigTokens tokens = all_tokens(known, machine);
  if (const auto alias = values.word("hostkeyalias")) config.host_key_alias = lower_case(*alias);
  config.identity_agent = agent_socket(values, reader, tokens);
  config.identity_files = values.added_paths("identityfile", tokens);
  config.certificate_files = values.added_paths("certificatefile", tokens);
  config.identities_only = values.flag("identitiesonly", false);
  const std::string methods = "," + values.word("preferredauthentications").value_or("publickey") + ",";
  const auto keys = lower_case(values.word("pubkeyauthentication").value_or("yes"));
  config.public_keys = keys != "no" && keys != "false" && methods.contains(",publickey,");
  set_methods(config, values);
  config.proxy_passes_descriptor = values.is_on("proxyusefdpass");
  config.has_control_path = values.line("controlpath").has_value();
  config.forwards_agent = values.is_on("forwardagent");
  config.forks_after_login = values.is_on("forkafterauthentication");
  config.environment = sent_variables(reader);
  config.user_known_hosts = values.paths("userknownhostsfile", &tokens);
  config.global_known_hosts = values.paths("globalknownhostsfile", nullptr);
  if (const ConfigSetting* revoked = reader.first("revokedhostkeys")) {
    for (std::string& file : values.paths("revokedhostkeys", &tokens).value_or(std::vector<std::string>())) {
      config.revoked_host_keys.push_back({std::move(file), revoked->place});
    }
  }
  config.known_hosts_command = values.line("knownhostscommand");
  config.unknown_hosts = unknown_hosts(values);
  config.connect_timeout = values.time("connecttimeout");
  config.alive_every = values.time("serveraliveinterval");
  return config;
}

void check_config_option(const std::string& option) {
  const ConfigLine line = read_config_line(option);
  const std::string shown = "options: " + describe(Value(option)) + " ";
  if (line.keyword == "host" || line.keyword == "match" || line.keyword == "include") {
    throw Error("usage.argument", shown + "is only allowed in a file: give that file as `config`");
  }
  if (line.rest.empty()) throw Error("usage.argument", shown + "is not an ssh_config setting such as \"ProxyJump=gw\"");
  if (keyword_kind(line.keyword) != KeywordKind::unknown) return;
  const auto nearest = nearest_keyword(line.keyword);
  throw Error("usage.argument",
              shown + "names no setting of ssh_config" + (nearest ? "; did you mean " + *nearest + "?" : ""));
}

}  // namespace opshost::ssh
