#include "bindings/ssh/transport/openssh/client_log.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/unresolved_names.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kShownLogText = 200;

/// The rest of the line after the first `marker`, safe for a terminal.
std::optional<std::string> text_after(std::string_view line, std::string_view marker) {
  const std::size_t at = line.find(marker);
  if (at == std::string_view::npos) return std::nullopt;
  return one_line(line.substr(at + marker.size()), kShownLogText);
}

/// "key /root/.ssh/id_rsa (ssh-rsa)" for "/root/.ssh/id_rsa RSA SHA256:... explicit".
std::string offered_key(std::string_view text) {
  const std::string_view named = text.substr(0, text.rfind(" SHA256:"));
  const std::size_t blank = named.rfind(' ');
  if (blank == std::string_view::npos) return "a key";
  std::string type = one_line(named.substr(blank + 1), kShownLogText);
  if (type == "RSA" || type == "ED25519") type = "ssh-" + lower_case(type);
  const bool is_agents = text.ends_with(" agent") && !text.ends_with(" explicit agent");
  return (is_agents ? "agent key " : "key ") + one_line(named.substr(0, blank), kShownLogText) + " (" + type + ")";
}

/// `why`: the text of getaddrinfo.
std::string lookup_failure(const std::string& host, const std::string& why) {
  const std::string name = describe(Value(host));
  if (!why.starts_with("Temporary failure")) unresolved_names::note(host, false);
  if (why == "Name or service not known") {
    return "the name " + name + " has no address: neither /etc/hosts nor the name servers know it";
  }
  if (!why.starts_with("Temporary failure")) return "the name " + name + " could not be looked up: " + why;
  return "no name server answered the query for " + name + " (" + why + "); check /etc/resolv.conf, or give an address";
}

}  // namespace

std::string needs_newer_client(const std::string& feature, const std::string& version) {
  return feature + " needs OpenSSH " + version +
         " or newer on this machine, and `ssh -V` shows an older one: upgrade it, or use transport = \"libssh2\"";
}

bool ClientLog::is_for_users(std::string_view line) {
  constexpr std::array kChatter{
      "debug", "Authenticated ", "Transferred: ", "Bytes per second", "channel ", "Warning: Permanently added"};
  return std::ranges::none_of(kChatter, [line](const char* start) { return line.starts_with(start); }) &&
         !line.ends_with(" closed by remote host.");
}

bool ClientLog::take(std::string_view line) {
  if (line.contains("bad configuration options") || line.starts_with("command-line")) code_ = "ssh.config";
  take_version(line);
  take_host_key(line);
  const bool is_understood = take_connection(line) || take_login(line) || take_disconnect(line);
  // A proxy may be an ssh too. What it prints to stdout appears as a "banner line".
  if (has_proxy_ && stage_ <= Stage::key_exchange) return is_for_users(line) || line.contains(": banner line ");
  return !is_understood && is_for_users(line);
}

// A client that refuses a setting ends before it logs its version.
void ClientLog::take_version(std::string_view line) {
  if (line.starts_with("command-line")) {
    if (line.ends_with(": knownhostscommand")) lacking_ = needs_newer_client("a pinned host_key", "8.5");
    if (line.contains("\"accept-new\"")) lacking_ = needs_newer_client("host_key = \"accept-new\"", "7.6");
    if (line.ends_with(": identityagent")) lacking_ = needs_newer_client("the transport openssh", "7.4");
  }
  const auto text = text_after(line, "debug1: Local version string SSH-2.0-OpenSSH_");
  if (!text || version_.first > 0) return;
  const std::string minor = text->substr(text->find('.') + 1);
  std::from_chars(text->data(), text->data() + text->size(), version_.first);
  std::from_chars(minor.data(), minor.data() + minor.size(), version_.second);
}

bool ClientLog::take_connection(std::string_view line) {
  if (line.starts_with("debug1: Connection established") || line.starts_with("debug1: Local version string")) {
    stage_ = std::max(stage_, Stage::key_exchange);
  }
  if (stage_ > Stage::key_exchange) return false;
  if (const auto rest = text_after(line, "debug1: connect to address ")) address_ = rest->substr(0, rest->find(' '));
  if (const auto text = text_after(line, ": banner line 0: ")) first_line_ = *text;
  if (const auto name = text_after(line, ", remote software version ")) server_ = "SSH-2.0-" + *name;
  if (line.contains("Unable to negotiate") || (line.contains("banner exchange: ") && line.contains("invalid format")))
    code_ = "ssh.protocol";
  if (line.starts_with("ssh: connect to host ")) {
    connect_error_ = lower_case(one_line(line.substr(line.rfind(": ") + 2), kShownLogText));
    return true;
  }
  if (line.starts_with("ssh: Could not resolve hostname ")) {
    name_error_ = one_line(line.substr(line.rfind(": ") + 2), kShownLogText);
    return true;
  }
  return line.starts_with("kex_exchange_identification: ") && line.contains(": Connection ");
}

void ClientLog::take_host_key(std::string_view line) {
  if (line.starts_with("debug1: Server host ")) stage_ = std::max(stage_, Stage::host_key);
  if (const auto key = text_after(line, "debug1: Server host key: ")) {
    host_key_.type = key->substr(0, key->find(' '));
    host_key_.fingerprint = key->substr(key->find(' ') + 1);
  }
  if (stage_ < Stage::auth && line.starts_with("debug1: SSH2_MSG_NEWKEYS sent")) {
    stage_ = Stage::auth;
    code_.clear();  // ssh may have complained about one entry, and then trusted another
  }
  if (stage_ != Stage::host_key) return;
  if (line.contains("IDENTIFICATION HAS CHANGED") || line.contains("REVOKED HOST KEY") ||
      line.contains(" revoked by file ")) {
    code_ = "ssh.host_key_changed";
  }
  if (line.contains("Host key verification failed") && code_.empty()) code_ = "ssh.host_key_unknown";
}

bool ClientLog::take_login(std::string_view line) {
  if (stage_ != Stage::auth) return false;
  constexpr std::string_view kOffer = "debug1: Offering public key: ";
  if (const auto next = text_after(line, "debug1: Next authentication method: ")) {
    method_ = *next;
    trying_.clear();
  }
  if (const auto why = text_after(line, ": ssh_get_authentication_socket: ")) agent_error_ = *why;
  if (line.starts_with("debug1: Will attempt key: ") && line.contains(" explicit") && line.ends_with(" agent"))
    agent_has_key_ = true;
  if (line.starts_with(kOffer)) trying_ = offered_key(line.substr(kOffer.size()));
  if (const auto file = text_after(line, "debug1: Trying private key: ")) trying_ = "key " + *file;
  if (line.starts_with("Authenticated ") && line.contains(" with partial success")) {
    accepted_ += (accepted_.empty() ? "" : " and ") + (trying_.empty() ? method_ : trying_);
    trying_.clear();
    tried_.clear();
  }
  if (line.contains(": signing failed")) note_refused();
  if (const auto list = text_after(line, "debug1: Authentications that can continue: ")) {
    methods_ = *list;
    note_refused();
  }
  if (!line.contains(": Permission denied (")) return false;
  code_ = "ssh.auth";
  return true;
}

bool ClientLog::take_disconnect(std::string_view line) {
  // "Received disconnect from 10.0.0.7 port 22:2: Too many authentication failures"
  if (stage_ == Stage::auth && line.starts_with("Received disconnect from ")) {
    last_words_ = text_after(line.substr(std::min(line.find(" port "), line.size())), ": ").value_or("");
    note_refused();
    return true;
  }
  return line.starts_with("Connection closed by ") || line.starts_with("Connection reset by ") ||
         line.starts_with("Disconnected from ");
}

void ClientLog::note_refused() {
  if (!trying_.empty()) tried_ += (tried_.empty() ? "" : "; and ") + std::exchange(trying_, "");
}

Awaitable<Error> ClientLog::failure(Call& call, const ConnectOptions& options, Progress progress,
                                    std::string note) const {
  progress.stage = code_ == "ssh.config" ? Stage::config : stage_;
  if (code_ == "ssh.config")
    co_return progress.failure(code_, lacking_.empty() ? "ssh refuses its settings" : lacking_);
  if (stage_ == Stage::auth) co_return login_failure(options, progress, note);
  if (!code_.starts_with("ssh.host_key_")) co_return connection_failure(progress);
  Error error = co_await host_key_failure(call, options, progress);
  co_return error;
}

Error ClientLog::connection_failure(Progress& progress) const {
  const Plan& plan = progress.plan;
  const auto unreachable = [&progress](const std::string& why) -> Error {
    return progress.failure("ssh.unreachable", why).retryable();
  };
  if (stage_ == Stage::connect && connect_error_ != "connection reset by peer") {
    if (!name_error_.empty()) return unreachable(lookup_failure(plan.host, name_error_));
    if (!connect_error_.empty()) {
      const bool shows_address = !address_.empty() && address_ != plan.host;
      return unreachable(plan.host + " port " + std::to_string(plan.port) + ": " + connect_error_ +
                         (shows_address ? " (" + address_ + ")" : ""));
    }
    if (!has_proxy_) return unreachable("ssh could not connect");
  }
  progress.stage = std::max(stage_, Stage::key_exchange);
  if (!server_.empty()) {
    if (code_ == "ssh.protocol") return progress.failure(code_, "negotiation failed with " + server_);
    return unreachable("the connection with " + server_ + " was cut: the other side closed the connection");
  }
  if (code_ == "ssh.protocol" && first_line_.empty() && !has_proxy_) {
    return progress.failure(code_, "its answer is not that of an SSH server: check host and port");
  }
  return identification_error(progress, has_proxy_ ? "" : first_line_);
}

Awaitable<Error> ClientLog::host_key_failure(Call& call, const ConnectOptions& options,
                                             const Progress& progress) const {
  // Our own check names the file and line. It is used only if it agrees: ssh has more sources, such as binary lists
  // of revoked keys.
  if (!host_key_.type.empty()) {
    Progress own = progress;
    own.program = nullptr;
    own.plan.stores_new_keys = false;
    if (!own.plan.authorities.empty()) own.plan.known_hosts_notes.emplace_back(kNoCertificate);
    HostKey shown = host_key_;
    for (const KnownKey& known : own.plan.known_keys) {
      if (fingerprint(known.key) == shown.fingerprint) shown.key = known.key;
    }
    std::optional<Error> explained;
    try {
      co_await check_host_key(call, options, shown, own);
    } catch (const Error& error) {
      explained = error;
    }
    if (explained && explained->code() == code_) co_return *explained;
  }
  const Plan& plan = progress.plan;
  ConnectionFailure record{.host = plan.host, .port = plan.port, .user = plan.user, .stage = progress.stage};
  std::string key = "its certificate";
  if (!host_key_.type.empty()) {
    key = host_key_.type + " " + host_key_.fingerprint;
    record.key_type = host_key_.type;
    record.fingerprint = host_key_.fingerprint;
  }
  Error error = progress.failure(code_, code_ == "ssh.host_key_changed"
                                            ? "its host key changed or is revoked: it shows " + key +
                                                  ": this may be a man-in-the-middle attack. Ask its administrator"
                                            : "its host key is unknown: ssh does not trust " + key +
                                                  ". Compare it with what the host's console shows, then store it by "
                                                  "logging in with ssh, or with host_key = \"accept-new\"");
  error.set_detail(value_of(record));
  co_return error;
}

Error ClientLog::login_failure(const ConnectOptions& options, const Progress& progress, const std::string& note) const {
  if (code_ == "ssh.auth") return refusal(options, progress, note);
  if (!last_words_.empty()) return ended_login_error(progress, last_words_, tried_);
  return progress.failure("ssh.unreachable", "the other side closed the connection").retryable();
}

Error ClientLog::refusal(const ConnectOptions& options, const Progress& progress, const std::string& note) const {
  const Plan& plan = progress.plan;
  const std::string no_agent = "the agent at " + plan.agent + " cannot be reached: " + agent_error_;
  if (options.agent && !agent_error_.empty()) return progress.failure("ssh.agent", no_agent);
  if (accepted_.empty() && !agent_has_key_ && !has_typed_passphrase_) {
    if (plan.key_problem) return *plan.key_problem;
    for (const Identity& identity : plan.identities) {
      if (!identity.unusable || identity.file != plan.key_files.front()) continue;
      if (text_field(identity.unusable->detail(), "reason") == "unsupported") continue;
      const std::string lacks = "the agent at " + plan.agent + " does not have it";
      return progress.failure("ssh.key", "key " + identity.file + ": " + identity.unusable->message() + "; " +
                                             (agent_error_.empty() ? lacks : no_agent));
    }
  }
  const char* const advice = methods_.contains("gssapi-with-mic") ? "; for Kerberos, check the ticket with klist" : "";
  std::string text = refusal_text(accepted_, tried_, methods_) + advice + note;
  if (has_proxy_ && is_older_than(8, 5) && !(options.password.empty() && options.passphrase.empty())) {
    text += "; " + needs_newer_client("a password or passphrase together with a ProxyCommand", "8.5");
  }
  return progress.failure("ssh.auth", text);
}

}  // namespace opshost::ssh
