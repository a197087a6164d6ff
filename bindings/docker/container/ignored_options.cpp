#include "bindings/docker/container/ignored_options.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>

#include "bindings/docker/container/blueprint.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/json/record.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::docker {

namespace {

constexpr std::size_t kGeneratedNameLength = 64;
/// Fields that engines report in another place, or that they discard with a warning of their own.
constexpr std::array<std::string_view, 5> kUnreported{"hostconfig", "networkingconfig", "links", "macaddress",
                                                      "kernelmemory"};

/// An option of `create`, and the field of the request that it sets.
struct Overlap {
  const char* option;
  bool is_given;
  const char* field;
};

bool replaces_host_field(const CreateOptions& options, const char* field) {
  return options.host_config.field(field) != nullptr || options.config.field("HostConfig") != nullptr;
}

bool has_no_own_network(const CreateOptions& options) {
  const std::string network = options.network.value_or("");
  return network == "host" || network == "none" || network.starts_with("container:");
}

/// The engine leaves such values out of its answers.
bool is_zero(const Value& value) {
  return value.is_null() || value == Value(false) || value == Value(0) || value == Value(0.0) || value == Value("") ||
         value == Value(ValueList()) || value == Value(ValueMap());
}

/// The first given field that the engine has not stored; empty: none.
std::string missing_field(const Any& given, const ValueMap& stored) {
  const auto* fields = given.get_if<ValueMap>();
  if (fields == nullptr) return {};
  for (const auto& [name, value] : *fields) {
    // The engine ignores the case of names.
    const std::string lower = lower_case(name);
    // A umask of 0 is not the default.
    if ((is_zero(value) && lower != "umask") || std::ranges::contains(kUnreported, lower)) continue;
    if (std::ranges::none_of(stored, [&](const auto& entry) { return lower_case(entry.first) == lower; })) return name;
  }
  return {};
}

void refuse_overlaps(const CreateOptions& options) {
  const auto refuse = [](const Overlap& overlap, const char* by) {
    throw Error("usage.argument", std::string("`") + overlap.option + "` has no effect, because `" + by +
                                      "` replaces the field " + overlap.field + "; set it in one place");
  };
  for (const auto& overlap :
       std::initializer_list<Overlap>{{"command", options.command.has_value(), "Cmd"},
                                      {"entrypoint", options.entrypoint.has_value(), "Entrypoint"},
                                      {"env", !options.env.empty(), "Env"},
                                      {"labels", !options.labels.empty(), "Labels"},
                                      {"cwd", options.cwd.has_value(), "WorkingDir"},
                                      {"as_user", options.as_user.has_value(), "User"},
                                      {"hostname", options.hostname.has_value(), "Hostname"},
                                      {"ip", options.ip.has_value(), "NetworkingConfig"},
                                      {"ports", !options.ports.empty(), "ExposedPorts"},
                                      {"tty", options.tty, "Tty"}}) {
    if (overlap.is_given && options.config.field(overlap.field) != nullptr) refuse(overlap, "config");
  }
  for (const auto& overlap : std::initializer_list<Overlap>{{"volumes", !options.volumes.empty(), "Binds"},
                                                            {"network", options.network.has_value(), "NetworkMode"},
                                                            {"ports", !options.ports.empty(), "PortBindings"},
                                                            {"restart", options.restart != "no", "RestartPolicy"},
                                                            {"memory", options.memory.has_value(), "Memory"},
                                                            {"cpus", options.cpus.has_value(), "NanoCpus"},
                                                            {"init", options.init, "Init"}}) {
    if (overlap.is_given && replaces_host_field(options, overlap.field))
      refuse(overlap, options.config.field("HostConfig") != nullptr ? "config" : "host_config");
  }
}

}  // namespace

void refuse_ignored(const CreateOptions& options) {
  refuse_overlaps(options);
  if (has_no_own_network(options) && (options.ip || !options.ports.empty())) {
    throw Error("usage.argument", "a container with the network " + describe(Value(options.network.value_or(""))) +
                                      " has no address of its own; leave out `" + (options.ip ? "ip" : "ports") +
                                      "`, or name a network");
  }
}

Awaitable<void> refuse_unknown_fields(Call& call, Connection& engine, std::string id, const CreateOptions& options,
                                      bool has_newer_fields) {
  if (is_zero(options.config) && is_zero(options.host_config)) co_return;
  const std::string path = "/containers/" + net::percent_encoded(id);
  std::string field;
  std::string option = "config";
  try {
    net::HttpRequest request{.target = path + "/json"};
    auto asking = has_newer_fields ? engine.ask_newest(call, std::move(request)) : engine.ask(call, std::move(request));
    const auto text = co_await std::move(asking);
    const auto inspected = json::read<Value>(text);
    field = missing_field(options.config, map_at(inspected, {"Config"}));
    if (field.empty()) {
      option = "host_config";
      field = missing_field(options.host_config, map_at(inspected, {"HostConfig"}));
    }
    if (field.empty()) co_return;
    // Podman applies fields that it does not report.
    const auto product = co_await engine.get(call, "/version");
    if (product.contains("Podman Engine")) co_return;
    net::HttpRequest deletion{.method = "DELETE", .target = path + "?v=1", .observes = false};
    co_await engine.ask(call, std::move(deletion));
  } catch (const Error& error) {
    throw Error(error).maybe_applied();
  }
  throw Error("usage.argument", "the engine ignores the field " + describe(Value(field)) + " of " + option +
                                    ", so the new container was deleted again; check the field's spelling, and that "
                                    "the engine's version has it there")
      .on(engine.name());
}

void warn_of_kept_volumes(const Value& inspected, const std::string& container) {
  std::vector<std::string> sources;
  for (const Value& bind : list_at(inspected, {"HostConfig", "Binds"})) {
    if (const auto* text = bind.get_if<std::string>()) sources.push_back(text->substr(0, text->find(':')));
  }
  for (const Value& mount : list_at(inspected, {"HostConfig", "Mounts"})) sources.push_back(text_at(mount, {"Source"}));
  for (const auto& name : sources) {
    if (name.size() != kGeneratedNameLength || name.find_first_not_of("0123456789abcdef") != std::string::npos)
      continue;
    log(Level::warn, "container " + container + " mounts an anonymous volume by name, as after `recreate`, so the " +
                         "engine keeps it; delete it with: docker volume rm " + name);
  }
}

void log_engine_warnings(const std::string& answer, const std::string& container) {
  Value document;
  try {
    document = json::read<Value>(answer);
  } catch (const Error&) {
    // Podman answers an update with the container's id. The change was made, so this is no failure.
    return;
  }
  for (const Value& warning : list_at(document, {"Warnings"})) {
    const auto* text = warning.get_if<std::string>();
    if (text != nullptr && !text->empty()) log(Level::warn, "container " + container + ": " + one_line(*text, 500));
  }
}

}  // namespace opshost::docker
