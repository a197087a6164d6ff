#include <algorithm>
#include <cstdlib>
#include <utility>

#include "bindings/net/connect.hpp"
#include "bindings/net/failure.hpp"
#include "bindings/ssh/auth/host_certificate.hpp"
#include "bindings/ssh/transport/identification.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/local_program.hpp"
#include "bindings/ssh/transport/opening.hpp"
#include "bindings/ssh/transport/server_offer.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/fiber/blocking.hpp"

#include "host/runtime/base/text/base64.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kShownBanner = 120;

ConnectionFailure record_of(const Progress& progress) {
  return {.host = progress.plan.host,
          .port = progress.plan.port,
          .user = progress.plan.user,
          .stage = progress.stage,
          .fingerprint = {},
          .key_type = {},
          .key = {}};
}

/// Types of the host's keys in known_hosts. If there is none for its port, those stored under the name alone.
std::vector<std::string> known_types(const Plan& plan) {
  std::vector<std::string> types;
  std::vector<std::string> without_port;
  for (const KnownKey& key : plan.known_keys) {
    if (!key.revoked) (key.without_port ? without_port : types).push_back(key.type);
  }
  return types.empty() ? without_port : types;
}

std::shared_ptr<Transport> start_proxy(Call& call, Progress& progress) {
  const char* const shell = std::getenv("SHELL");
  LocalProgram::Start start;
  start.argv = {shell == nullptr || *shell == '\0' ? "/bin/sh" : shell, "-c", "exec " + progress.plan.proxy->text};
  try {
    auto [ours, theirs] = socket_pair();
    start.stream = std::move(theirs);
    progress.program = LocalProgram::start(call.executor(), std::move(start));
    return make_socket_transport(call.executor(), std::move(ours), progress.program);
  } catch (const Error& error) {
    throw progress.failure(error.code(), progress.plan.proxy->place + ": ProxyCommand: " + error.message());
  }
}

Awaitable<std::shared_ptr<Transport>> connect(Call& call, const std::shared_ptr<net::Route>& route,
                                              Progress& progress) {
  const Plan& plan = progress.plan;
  if (plan.proxy) co_return start_proxy(call, progress);
  // Pass the socket itself instead of a stream, so that libssh2 reads and writes without an extra layer.
  if (route == net::direct_route()) {
    auto socket = co_await net::connect_tcp(call, plan.host, plan.port, plan.connect_timeout);
    co_return make_socket_transport(call.executor(), Descriptor(socket.release()));
  }
  auto stream = co_await route->open_tcp(call, plan.host, plan.port, plan.connect_timeout);
  co_return make_stream_transport(std::move(stream));
}

/// The first line that a server sends, its identification.
std::string first_line(const std::string& heard) {
  return one_line(heard.substr(0, heard.find_first_of("\r\n")), kShownBanner);
}

Error turned_away(const Progress& progress) {
  return progress
      .failure("ssh.unreachable",
               "it closed the connection before it identified itself: too many clients may be logging in at once "
               "(MaxStartups), or it accepts no connections from here")
      .retryable();
}

/// `preamble`: all that was received.
Error unidentified_error(const Progress& progress, const std::string& preamble) {
  if (progress.plan.proxy && preamble.size() >= kLongestPreamble) {
    return progress.failure("ssh.protocol", "the proxy printed " + std::to_string(kLongestPreamble / 1024) +
                                                " KiB without a line that begins with \"SSH-\": check its command");
  }
  const std::size_t start = preamble.find_first_not_of("\r\n");
  return identification_error(progress,
                              progress.plan.proxy || start == std::string::npos ? "" : preamble.substr(start));
}

Error handshake_error(const Progress& progress, const Session& session, long answer, const std::string& preamble) {
  const std::string heard(session.first_bytes());
  if (heard.empty()) return unidentified_error(progress, preamble);
  if (session.was_cut()) {
    return progress
        .failure("ssh.unreachable", "the connection with " + first_line(heard) + " was cut: " + session.why_lost())
        .retryable();
  }
  const auto types = known_types(progress.plan);
  const bool no_common = answer == LIBSSH2_ERROR_KEX_FAILURE || answer == LIBSSH2_ERROR_METHOD_NOT_SUPPORTED;
  const auto offer = server_offer(heard);
  if (const std::string missing = offer ? missing_agreement(session, *offer) : ""; no_common && !missing.empty()) {
    return progress.failure("ssh.protocol",
                            "negotiation failed with " + first_line(heard) + ": " + missing + "; or " + kUseOpenssh);
  }
  if (no_common && !types.empty()) {
    std::string list;
    for (const std::string& type : types) list += (list.empty() ? "" : ", ") + type;
    std::string message = "known_hosts has its key of type " + list + ", and the host does not offer that key";
    if (!has_rsa_sha2() && list.contains("ssh-rsa")) {
      message += " (" + library_name() + " checks RSA keys only with SHA-1)";
    }
    return progress.failure("ssh.protocol", message + "; let `opshost hosts scan` add its other keys");
  }
  std::string message = "negotiation failed with " + first_line(heard) + ": " + session.failure();
  if (no_common && !has_rsa_sha2()) {
    message += "; if it shows an RSA key only, it has to get an ed25519 or ecdsa key: " + library_name() +
               " checks RSA keys only with SHA-1";
  }
  if (no_common) message += std::string("; or ") + kUseOpenssh;
  return progress.failure("ssh.protocol", message);
}

Error host_key_error(const Progress& progress, const HostKey& shown, const char* code, const std::string& message) {
  ConnectionFailure record = record_of(progress);
  record.fingerprint = shown.fingerprint;
  record.key_type = shown.type;
  if (!shown.key.empty()) record.key = base64_encoded(shown.key);
  Error error = progress.failure(code, message);
  error.set_detail(value_of(record));
  return error;
}

std::string shown_key(const HostKey& key) { return key.type + " " + key.fingerprint; }

/// `what`: the role of the key, for the message.
void refuse_if_revoked(const Progress& progress, const HostKey& shown, const std::string& key,
                       const std::string& what) {
  for (const KnownKey& known : progress.plan.known_keys) {
    if (!known.revoked || known.key != key) continue;
    throw host_key_error(progress, shown, "ssh.host_key_changed",
                         what + " " + known.type + " " + fingerprint(key) + ", which " + known.file + ":" +
                             std::to_string(known.line) +
                             " marks as revoked: do not connect; find out which machine answers");
  }
}

/// True if known_hosts has this key; throws if it has another one or the key is revoked. `any_type`: also accept a key
/// of a type that known_hosts lacks.
bool is_known(const Progress& progress, const HostKey& shown, bool any_type) {
  const Plan& plan = progress.plan;
  refuse_if_revoked(progress, shown, shown.key, "it shows the key");
  const KnownKey* other = nullptr;
  bool known = false;
  bool known_without_port = false;
  bool has_keys = false;
  for (const KnownKey& key : plan.known_keys) {
    const bool same = key.key == shown.key;
    if (key.revoked) continue;
    // A different key under the name without the port may belong to another server on that host.
    if (key.without_port) {
      known_without_port = known_without_port || same;
      continue;
    }
    has_keys = true;
    known = known || same;
    if (!same && key.type == shown.type) other = &key;
  }
  if (known || (other == nullptr && known_without_port)) return true;
  if (other == nullptr && (any_type || !has_keys)) return false;
  const std::string had = other == nullptr ? "other keys of it" : other->type + " " + fingerprint(other->key);
  const std::string where =
      other == nullptr ? plan.known_hosts_files.front() : other->file + ":" + std::to_string(other->line);
  throw host_key_error(
      progress, shown, "ssh.host_key_changed",
      "its host key changed: it shows " + shown_key(shown) + ", " + where + " has " + had +
          ": this may be a man-in-the-middle attack. Ask its administrator; if it was reinstalled, delete that line");
}

/// Arguments for `opshost hosts scan` that select the same host.
std::string scan_words(const Plan& plan) {
  const std::string file = plan.own_known_hosts ? " --known-hosts " + plan.known_hosts_files.front() : std::string();
  return known_name(plan.asked, plan.port) + file;
}

[[noreturn]] void throw_unknown(const Progress& progress, const HostKey& shown) {
  std::string notes;
  for (const std::string& note : progress.plan.known_hosts_notes) notes += (notes.empty() ? " (" : "; ") + note;
  if (!notes.empty()) notes += ")";
  throw host_key_error(progress, shown, "ssh.host_key_unknown",
                       "its host key is unknown: " + shown_key(shown) + " is not in " +
                           progress.plan.known_hosts_files.front() + notes +
                           ". Compare it with what the host's console shows (ssh-keygen -lf "
                           "/etc/ssh/ssh_host_*_key.pub), then store it: opshost hosts scan " +
                           scan_words(progress.plan) + " --store, or host_key = \"accept-new\" for this connection");
}

}  // namespace

Error identification_error(const Progress& progress, const std::string& heard) {
  if (heard.empty() && progress.plan.proxy) {
    return progress.failure("ssh.unreachable", "the proxy ended before a server answered").retryable();
  }
  if (heard.empty()) return turned_away(progress);
  const std::string said =
      "it answers \"" + one_line(heard.substr(0, heard.find_last_not_of("\r\n") + 1), kShownBanner) + "\"";
  if (heard.starts_with("Exceeded MaxStartups")) {
    return progress
        .failure("ssh.unreachable", said +
                                        ": too many clients are logging in at once; try again, with a smaller "
                                        "`parallel` or a larger MaxStartups there")
        .retryable();
  }
  // OpenSSH since 9.8 sends this for both reasons.
  if (heard.starts_with("Not allowed at this time")) {
    return progress
        .failure("ssh.unreachable",
                 said +
                     ": logins from here failed, and it blocks this address for a while (PerSourcePenalties there): "
                     "fix the credentials, then try again later; or too many clients are logging in at once "
                     "(MaxStartups there): use a smaller `parallel`")
        .retryable();
  }
  return progress.failure("ssh.protocol", said + ", which is not an SSH server: check host and port");
}

Awaitable<void> check_host_key(Call& call, const ConnectOptions& options, HostKey shown, const Progress& progress) {
  const Plan& plan = progress.plan;
  const bool pinned = is_pinned(options);
  const bool known = is_known(progress, shown, pinned);
  if (pinned) {
    if (shown.fingerprint == options.host_key) co_return;
    throw host_key_error(progress, shown, "ssh.host_key_changed",
                         "it shows the key " + shown_key(shown) + ", and host_key asks for " + *options.host_key +
                             ": do not connect; find out which machine answers");
  }
  if (known) co_return;
  if (!plan.stores_new_keys) throw_unknown(progress, shown);
  auto store = [file = plan.new_keys_file, line = known_line(plan.known_as, shown.key)] {
    LocalFiles::add_known_host(file, line);
  };
  std::optional<Error> failed;
  try {
    co_await call.blocking().run_file_work(call, std::move(store));
  } catch (const Error& error) {
    if (error.code() != "ssh.known_hosts") throw;
    failed = Error(error.code(), progress.name() + ": " + stage_name(progress.stage) + ": " + error.message())
                 .on(progress.name());
  }
  if (failed) throw Error(*failed);
}

Error Progress::failure(const std::string& code, const std::string& message) const {
  std::string text = name() + ": " + stage_name(stage) + ": " + message;
  if (program && (plan.uses_openssh || stage <= Stage::key_exchange)) {
    // Only its place: the command line may contain a password.
    const std::string who = plan.uses_openssh ? "ssh" : "ProxyCommand (" + plan.proxy->place + ")";
    const std::string output = program->last_output();
    if (!output.empty() || !plan.uses_openssh)
      text += "; " + who + (output.empty() ? " wrote nothing" : " wrote: " + output);
  }
  return Error(code, text).on(name()).with(value_of(record_of(*this)));
}

HostKey host_key_of(const Session& session) {
  std::size_t size = 0;
  int type = 0;
  const char* key = libssh2_session_hostkey(session.raw(), &size, &type);
  HostKey shown;
  if (key != nullptr) shown.key.assign(key, size);
  shown.type = key_type(shown.key);
  shown.fingerprint = fingerprint(shown.key);
  return shown;
}

Awaitable<std::shared_ptr<Session>> exchange_keys(Call& call, std::shared_ptr<net::Route> route, Progress& progress,
                                                  std::string preference) {
  progress.stage = Stage::connect;
  std::shared_ptr<Transport> transport;
  std::optional<Error> unreachable;
  try {
    transport = co_await connect(call, route, progress);
  } catch (const net::Failure& failure) {
    if (failure.obstacle() == net::Obstacle::cut && route == net::direct_route()) {
      // The server accepted the connection and reset it at once.
      progress.stage = Stage::key_exchange;
      unreachable = turned_away(progress);
    } else {
      unreachable = progress.failure("ssh.unreachable", failure.message()).retryable();
    }
  }
  if (unreachable) throw Error(*unreachable);

  progress.stage = Stage::key_exchange;
  const auto preamble = std::make_shared<std::string>();
  if (progress.program) progress.program->show_stdout(preamble);
  auto session = std::make_shared<Session>(call.executor(), without_preamble(std::move(transport), preamble));
  session->start();
  libssh2_session_method_pref(session->raw(), LIBSSH2_METHOD_HOSTKEY, preference.c_str());
  long answer = 0;
  try {
    answer = co_await session->repeat([&session]() -> long { return session->handshake(); }, &call.stop());
  } catch (const Error& error) {
    if (error.code() != "ssh.lost") throw;
    answer = LIBSSH2_ERROR_SOCKET_DISCONNECT;
  }
  if (const auto offer = server_offer(session->first_bytes())) progress.host_keys = offer->host_keys;
  if (answer != 0) throw handshake_error(progress, *session, answer, *preamble);
  session->forget_first_bytes();
  co_return session;
}

Awaitable<std::shared_ptr<Session>> shake_hands(Call& call, const ConnectOptions& options,
                                                std::shared_ptr<net::Route> route, Progress& progress) {
  // A pinned fingerprint identifies the key, so any type may be requested.
  const bool pinned = is_pinned(options);
  std::string preference = host_key_preference(pinned ? std::vector<std::string>() : known_types(progress.plan));
  const bool has_authority = !pinned && !progress.plan.authorities.empty();
  // With a certificate the host may have replaced its known keys by others.
  if (has_authority && !known_types(progress.plan).empty()) preference += "," + host_key_preference({});
  auto session = co_await exchange_keys(call, route, progress, std::move(preference));
  progress.stage = Stage::host_key;
  HostKey shown = host_key_of(*session);
  const auto is_shown = [&shown](const KnownKey& known) { return known.key == shown.key; };
  if (has_authority && std::ranges::none_of(progress.plan.known_keys, is_shown)) {
    const CertifiedKey certified = co_await certified_key(call, route, progress, shown.type);
    refuse_if_revoked(progress, shown, certified.authority, "its certificate is signed by");
    if (!certified.key.empty() && key_type(certified.key) != shown.type) {
      session->close();
      preference = host_key_preference({key_type(certified.key)});
      session = co_await exchange_keys(call, route, progress, std::move(preference));
      progress.stage = Stage::host_key;
      shown = host_key_of(*session);
    }
    refuse_if_revoked(progress, shown, shown.key, "it shows the key");
    if (!certified.key.empty() && certified.key == shown.key) co_return session;
    progress.plan.known_hosts_notes.push_back(certified.key.empty() ? certified.problem
                                                                    : "its certificate is for another key");
  }
  co_await check_host_key(call, options, shown, progress);
  co_return session;
}

}  // namespace opshost::ssh
