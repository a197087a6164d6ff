#include "bindings/docker/container/create.hpp"

#include "bindings/docker/container/cpu_limit.hpp"
#include "bindings/docker/container/ignored_options.hpp"
#include "bindings/docker/container/ports.hpp"
#include "bindings/docker/created.hpp"
#include "bindings/docker/engine/images.hpp"
#include "bindings/docker/parsed.hpp"
#include "bindings/docker/short_id.hpp"
#include "host/runtime/base/secrets/revealed.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

constexpr int kInitSince = 1025;
constexpr int kMountsSince = 1025;

Value map_of(const std::map<std::string, std::string>& texts) {
  ValueMap map;
  for (const auto& [name, text] : texts) map.emplace_back(name, text);
  return map;
}

ValueMap host_config_of(const CreateOptions& options, int version) {
  ValueMap host = {{"RestartPolicy", restart_policy(options.restart)}};
  if (!options.volumes.empty()) host.emplace_back("Binds", list_of(options.volumes));
  if (options.network) host.emplace_back("NetworkMode", *options.network);
  if (options.memory) host.emplace_back("Memory", options.memory->bytes);
  if (options.cpus) add_cpu_limit(host, *options.cpus, version >= kCpusSince);
  if (options.init) host.emplace_back("Init", true);
  ValueMap bindings = port_bindings(options.ports);
  if (!bindings.empty()) host.emplace_back("PortBindings", std::move(bindings));
  add_further(host, options.host_config, "host_config");
  return host;
}

ValueMap config_of(const CreateOptions& options, int version) {
  ValueMap config = {{"Image", options.image}, {"Tty", options.tty}, {"Labels", map_of(options.labels)}};
  if (options.command) config.emplace_back("Cmd", list_of(*options.command));
  if (options.entrypoint) config.emplace_back("Entrypoint", list_of(*options.entrypoint));
  if (options.cwd) config.emplace_back("WorkingDir", *options.cwd);
  if (options.as_user) config.emplace_back("User", *options.as_user);
  if (options.hostname) config.emplace_back("Hostname", *options.hostname);
  ValueList env;
  for (const auto& [name, value] : options.env) env.emplace_back(name + "=" + net::reveal(value));
  if (!env.empty()) config.emplace_back("Env", std::move(env));
  ValueMap exposed;
  for (const auto& [port, at] : port_bindings(options.ports)) exposed.emplace_back(port, ValueMap{});
  if (!exposed.empty()) config.emplace_back("ExposedPorts", std::move(exposed));
  config.emplace_back("HostConfig", host_config_of(options, version));
  if (options.ip) {
    if (!options.network) throw Error("usage.argument", "ip is given without its network");
    const char* family = options.ip->contains(':') ? "IPv6Address" : "IPv4Address";
    const ValueMap endpoint = {{"IPAMConfig", ValueMap{{family, *options.ip}}}};
    config.emplace_back("NetworkingConfig", ValueMap{{"EndpointsConfig", ValueMap{{*options.network, endpoint}}}});
  }
  add_further(config, options.config, "config");
  check_utf8(revealed(Value(config)), "");
  return config;
}

}  // namespace

void add_further(ValueMap& map, const Any& further, const char* option) {
  if (further.is_null()) return;
  const auto* fields = further.get_if<ValueMap>();
  const auto* none = further.get_if<ValueList>();
  if (fields == nullptr && none != nullptr && none->empty()) return;
  if (fields == nullptr) throw Error("usage.argument", std::string(option) + " has to be a table of fields");
  for (const auto& [name, value] : *fields) {
    std::erase_if(map, [&](const auto& entry) { return entry.first == name; });
    map.emplace_back(name, value);
  }
}

Awaitable<std::string> create_from(Call& call, std::shared_ptr<Connection> engine, Value body,
                                   std::optional<std::string> name, bool has_newer_fields) {
  std::string target = "/containers/create";
  if (name) target += "?name=" + net::percent_encoded(*name);
  std::optional<Error> failed;
  try {
    net::HttpRequest request{.method = "POST", .target = target, .observes = false};
    request.headers.emplace_back("Content-Type", "application/json");
    request.body = json_text(revealed(body));
    auto asking =
        has_newer_fields ? engine->ask_newest(call, std::move(request)) : engine->ask(call, std::move(request));
    const auto answer = co_await std::move(asking);
    log_engine_warnings(answer, name.value_or("without a name"));
    co_return parsed(engine->name(), [&] { return json::read<Created>(answer).id; });
  } catch (const Error& error) {
    failed = error;
  }
  const bool no_image = failed->code() == "docker.not_found" && failed->message().contains("image");
  const Value* image = body.field("Image");
  const auto* image_name = image != nullptr ? image->get_if<std::string>() : nullptr;
  if (no_image && image_name != nullptr) failed = co_await image_not_found(call, engine, *image_name, *failed);
  throw *failed;
}

void check_utf8(const Value& value, const std::string& field) {
  if (const auto* text = value.get_if<std::string>(); text != nullptr && !is_utf8(*text)) {
    throw Error("usage.argument",
                "the container's " + field + " has a text that is not UTF-8, and Docker would change it");
  }
  if (const auto* list = value.get_if<ValueList>()) {
    for (const auto& element : *list) check_utf8(element, field);
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    for (const auto& [name, inner] : *map) {
      check_utf8(Value(name), field);
      check_utf8(inner, field.empty() || field == "HostConfig" ? name : field);
    }
  }
}

void check_create(const CreateOptions& options) {
  (void)config_of(options, kCpusSince);
  refuse_ignored(options);
}

Awaitable<std::shared_ptr<Container>> create_container(Call& call, std::shared_ptr<Connection> engine,
                                                       CreateOptions options) {
  check_create(options);
  if (options.host_config.field("Mounts") != nullptr)
    co_await engine->needs_version(call, kMountsSince, "host_config.Mounts");
  if (options.init) co_await engine->needs_version(call, kInitSince, "init");
  const int version = co_await engine->version(call);
  const bool has_newer_fields = options.host_config.field("Umask") != nullptr && engine->has_newer_api();
  const auto id =
      co_await create_from(call, engine, Value(config_of(options, version)), options.name, has_newer_fields);
  call.note("container_id", id);
  co_await refuse_unknown_fields(call, *engine, id, options, has_newer_fields);
  if (options.name) co_return std::make_shared<Container>(engine, id, *options.name);
  // The engine has generated a name. The container exists even if reading that name fails.
  std::shared_ptr<Container> made;
  try {
    made = co_await find_container(call, engine, id);
  } catch (const Error&) {
    made = std::make_shared<Container>(engine, id, short_id(id));
  }
  co_return made;
}

}  // namespace opshost::docker
