#include "bindings/ssh/auth/scan.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "bindings/net/call_with_timeout.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

namespace {

KeyStatus status_of(const Plan& plan, const HostKey& shown) {
  KeyStatus status = KeyStatus::unknown;
  for (const KnownKey& key : plan.known_keys) {
    if (key.key == shown.key && key.revoked) return KeyStatus::changed;
    if (key.key == shown.key) status = KeyStatus::known;
    const bool is_rival = key.type == shown.type && !key.revoked && !key.without_port;
    if (is_rival && status != KeyStatus::known) status = KeyStatus::changed;
  }
  return status;
}

/// A new key is trustworthy only beside a known key that the host has shown. If no known key was shown, or one was
/// replaced, the new keys are marked as changed. Key types that could not be requested do not count.
void doubt_new_keys(const Plan& plan, const std::vector<std::string>& asked, HostKeys& scan) {
  const auto has = [&scan](KeyStatus status) {
    return std::any_of(scan.keys.begin(), scan.keys.end(),
                       [status](const ScannedKey& key) { return key.status == status; });
  };
  bool was_known = false;
  std::vector<std::string> unchecked;
  for (const KnownKey& key : plan.known_keys) {
    if (key.revoked || key.without_port) continue;
    was_known = was_known || std::ranges::contains(asked, key.type);
    if (!std::ranges::contains(asked, key.type) && !std::ranges::contains(unchecked, key.type))
      unchecked.push_back(key.type);
  }
  if (!was_known) scan.unchecked = std::move(unchecked);
  if (!has(KeyStatus::changed) && (!was_known || has(KeyStatus::known))) return;
  for (ScannedKey& key : scan.keys) {
    if (key.status == KeyStatus::unknown) key.status = KeyStatus::changed;
  }
}

/// Without rsa-sha2 an RSA key can only be requested with SHA-1, which most servers refuse. Try it only if an RSA key
/// is known, to see whether it changed.
bool is_worth_asking(const Plan& plan, const std::string& type) {
  if (type != "ssh-rsa" || has_rsa_sha2()) return true;
  return std::any_of(plan.known_keys.begin(), plan.known_keys.end(),
                     [&type](const KnownKey& key) { return !key.revoked && key.type == type; });
}

/// True if the server offers no host key of the type. A connection without a login counts against our address
/// (PerSourcePenalties), so the scan saves it. RSA is always asked for: servers offer it under other names.
bool has_none(const Progress& progress, const std::string& type) {
  return type != "ssh-rsa" && !progress.host_keys.empty() && !has_name(progress.host_keys, type);
}

ScannedKey scanned(const Plan& plan, const HostKey& shown) {
  std::string line = known_line(plan.known_as, shown.key);
  line.erase(line.find_last_not_of('\n') + 1);
  return {
      .type = shown.type, .fingerprint = shown.fingerprint, .status = status_of(plan, shown), .line = std::move(line)};
}

Awaitable<HostKeys> scan(Call& call, std::shared_ptr<net::Route> route, Progress progress) {
  const net::CallWithTimeout limited(call, progress.plan.connect_timeout);
  HostKeys scan{.known_as = progress.plan.known_as, .known_hosts = progress.plan.new_keys_file};
  std::vector<std::string> asked;
  std::optional<Error> failed;
  for (const std::string type :
       {"ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521", "ssh-rsa"}) {
    if (!is_worth_asking(progress.plan, type)) continue;
    if (has_none(progress, type)) {
      asked.push_back(type);
      continue;
    }
    std::string preference = host_key_preference({type});
    bool shown = false;
    try {
      const auto session = co_await exchange_keys(limited.call(), route, progress, std::move(preference));
      scan.keys.push_back(scanned(progress.plan, host_key_of(*session)));
      session->close();
      shown = true;
    } catch (const Error& error) {
      failed = error;
    }
    if (call.stop().stopped()) Session::throw_stopped();
    if (limited.is_over()) {
      const std::string waited = humanize_duration(progress.plan.connect_timeout);
      failed = progress.failure("ssh.unreachable", "no answer within " + waited + " (connect_timeout)");
    }
    // An incomplete scan is an error. And a host that does not answer will not answer for another key type either.
    if (failed && (failed->code() != "ssh.protocol" || limited.is_over())) throw Error(*failed);
    // A missing RSA key means nothing if libssh2 lacks rsa-sha2: the server may only have refused the request.
    if (shown || type != "ssh-rsa" || has_rsa_sha2()) asked.push_back(type);
  }
  if (scan.keys.empty() && failed) throw Error(*failed);
  doubt_new_keys(progress.plan, asked, scan);
  co_return scan;
}

}  // namespace

ConnectOptions target_of(HostKeysOptions options) {
  ConnectOptions target;
  target.host = std::move(options.host);
  target.port = options.port;
  target.user = std::move(options.user);
  // No login, so no agent is needed.
  target.agent = false;
  target.via = std::move(options.via);
  target.known_hosts = std::move(options.known_hosts);
  target.connect_timeout = options.connect_timeout;
  target.options = std::move(options.options);
  target.config = std::move(options.config);
  return target;
}

Awaitable<HostKeys> host_keys(Call& call, HostKeysOptions options) {
  ConnectOptions target = target_of(std::move(options));
  const auto connection = Connection::shared(call.executor(), target);
  auto planned = co_await connection->planned_route(call);
  if (planned.plan.uses_openssh) {
    // Only the jump hosts use that client. Its plan lacks what it reads itself, such as RevokedHostKeys.
    target.transport = "libssh2";
    const auto own = Connection::shared(call.executor(), target);
    auto complete = co_await own->planned_route(call);
    planned.plan = std::move(complete.plan);
  }
  Progress progress{.plan = std::move(planned.plan)};
  HostKeys scanned = co_await scan(call, std::move(planned.route), std::move(progress));
  co_return scanned;
}

}  // namespace opshost::ssh
