#include "bindings/ssh/config/look_up.hpp"

#include "bindings/net/failure.hpp"
#include "bindings/net/resolver.hpp"
#include "bindings/ssh/auth/local_files.hpp"
#include "bindings/ssh/config/reader.hpp"
#include "bindings/ssh/host.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "host/runtime/fiber/blocking.hpp"

namespace opshost::ssh {

namespace {

Awaitable<void> look_up_first(Call& call, std::shared_ptr<Connection> connection) {
  auto planned = co_await connection->planned_route(call);
  while (const auto* hop = dynamic_cast<const Host*>(planned.route.get())) {
    if (!hop->connection()) co_return;
    connection = hop->connection();
    planned = co_await connection->planned_route(call);
  }
  // A proxy or an open master may reach a host whose name is unknown here.
  if (planned.plan.proxy || (planned.plan.uses_openssh && planned.plan.has_control_path)) co_return;
  const Progress progress{.plan = std::move(planned.plan), .stage = Stage::connect};
  std::optional<Error> failed;
  try {
    (void)co_await net::resolve(call, progress.plan.host, progress.plan.port);
  } catch (const net::Failure& failure) {
    failed = progress.failure("ssh.unreachable", failure.message());
  }
  if (failed) throw Error(*failed);
}

/// ClientConfig has no places, so this repeats the passes of read_client_config.
ValueMap route_places(const ConfigRequest& request, const ThisMachine& machine, const std::string& canonical) {
  ConfigReader reader(request, machine);
  reader.read_files();
  ValueMap places;
  const auto note = [&](const char* keyword) {
    if (const ConfigSetting* setting = reader.first(keyword)) places.emplace_back(keyword, setting->place);
  };
  note("hostname");
  const ConfigSetting* canonicalizes = reader.first("canonicalizehostname");
  const bool has_last_pass = reader.wants_last_pass() || (canonicalizes != nullptr && canonicalizes->word() != "no");
  reader.set_host(canonical);
  if (has_last_pass) reader.read_files();
  for (const char* keyword : {"port", "user", "proxyjump", "proxycommand"}) note(keyword);
  if (const auto keys = reader.added("identityfile"); !keys.empty()) places.emplace_back("identityfile", keys[0].place);
  return places;
}

Value route_in_config(const ConfigRequest& request) {
  const ThisMachine machine = this_machine(true, kConnectTimeout);
  const ClientConfig config = read_client_config(request, machine);
  ValueList jumps;
  for (const JumpHop& hop : config.jumps) {
    jumps.emplace_back((hop.user ? *hop.user + "@" : "") + hop.host +
                       (hop.port ? ":" + std::to_string(*hop.port) : ""));
  }
  return ValueMap{{"host", config.host},
                  {"port", static_cast<std::int64_t>(config.port.value_or(22))},
                  {"user", config.user.value_or(machine.user)},
                  {"keys", ValueList(config.identity_files.begin(), config.identity_files.end())},
                  {"jumps", std::move(jumps)},
                  {"proxy", config.proxy_command ? Value(config.proxy_command->text) : Value()},
                  {"places", route_places(request, machine, config.host)}};
}

}  // namespace

Awaitable<void> look_up(Call& call, HostKeysOptions options) {
  return look_up_first(call, Connection::shared(call.executor(), target_of(std::move(options))));
}

Awaitable<std::vector<std::string>> setting_files(Call& call, std::vector<HostKeysOptions> hosts) {
  // Routes belong to the loop's thread.
  for (auto& host : hosts) host.via = {};
  auto find = [hosts = std::move(hosts)] {
    LocalFiles local;
    std::set<std::string> files;
    for (const auto& host : hosts) local.add_setting_files(target_of(host), files);
    return std::vector<std::string>(files.begin(), files.end());
  };
  auto files = co_await call.blocking().run(call, std::move(find));
  co_return files;
}

Awaitable<Value> configured_route(Call& call, HostKeysOptions options) {
  ConfigRequest request{.host = std::move(options.host),
                        .user = std::move(options.user),
                        .port = options.port,
                        .options = std::move(options.options),
                        .file = std::move(options.config)};
  auto find = [request = std::move(request)] { return route_in_config(request); };
  auto route = co_await call.blocking().run(call, std::move(find));
  co_return route;
}

}  // namespace opshost::ssh
