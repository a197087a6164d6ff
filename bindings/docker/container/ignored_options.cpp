#include "bindings/docker/container/ignored_options.hpp"

#include <algorithm>
#include <initializer_list>

#include "bindings/docker/container/blueprint.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/json/record.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::docker {

namespace {

constexpr std::size_t kGeneratedNameLength = 64;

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

void warn_of_missing(const Any& given, const ValueMap& stored, const std::string& option) {
  const auto* fields = given.get_if<ValueMap>();
  if (fields == nullptr) return;
  for (const auto& [name, value] : *fields) {
    // The engine ignores the case of names, and reports these in other places.
    const std::string lower = lower_case(name);
    if (is_zero(value) || lower == "hostconfig" || lower == "networkingconfig" || lower == "links") continue;
    if (std::ranges::any_of(stored, [&](const auto& entry) { return lower_case(entry.first) == lower; })) continue;
    log(Level::warn, "the engine has ignored the field " + describe(Value(name)) + " of " + option +
                         "; check its spelling, and that the engine's version has it there");
  }
}

}  // namespace

void refuse_ignored(const CreateOptions& options) {
  if (!options.volumes.empty() && replaces_host_field(options, "Binds")) {
    throw Error("usage.argument",
                "host_config.Binds or config.HostConfig would replace `volumes`; list all mounts in one place");
  }
  if (options.ip && has_no_own_network(options)) {
    throw Error("usage.argument", "a container with the network " + describe(Value(options.network.value_or(""))) +
                                      " has no address of its own; leave out `ip`, or name a network");
  }
}

void warn_of_ignored(const CreateOptions& options) {
  const auto warn = [](const Overlap& overlap, const char* by) {
    log(Level::warn, std::string("`") + overlap.option + "` has no effect, because `" + by + "` replaces the field " +
                         overlap.field + "; set it in one place");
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
    if (overlap.is_given && options.config.field(overlap.field) != nullptr) warn(overlap, "config");
  }
  for (const auto& overlap : std::initializer_list<Overlap>{{"network", options.network.has_value(), "NetworkMode"},
                                                            {"ports", !options.ports.empty(), "PortBindings"},
                                                            {"restart", options.restart != "no", "RestartPolicy"},
                                                            {"memory", options.memory.has_value(), "Memory"},
                                                            {"cpus", options.cpus.has_value(), "NanoCpus"},
                                                            {"init", options.init, "Init"}}) {
    if (overlap.is_given && replaces_host_field(options, overlap.field))
      warn(overlap, options.config.field("HostConfig") != nullptr ? "config" : "host_config");
  }
  // For the network "host" the engine warns.
  if (!options.ports.empty() && options.network == "none")
    log(Level::warn, "`ports` has no effect with the network \"none\"; name a network to publish them");
}

void warn_of_ignored(const UpdateOptions& options, const std::string& container) {
  const auto warn_if = [&](bool is_empty, const char* option) {
    if (!is_empty) return;
    log(Level::warn, "container " + container + " keeps its `" + option +
                         "`: the engine ignores 0 and \"\" in an update. Set a higher limit, or create the container "
                         "without one");
  };
  warn_if(options.memory && options.memory->bytes == 0, "memory");
  warn_if(options.memory_swap && options.memory_swap->bytes == 0, "memory_swap");
  warn_if(options.cpus == 0.0, "cpus");
  warn_if(options.cpu_shares == 0, "cpu_shares");
  warn_if(options.cpuset && options.cpuset->empty(), "cpuset");
}

Awaitable<void> warn_of_unknown_fields(Call& call, Connection& engine, std::string id, const CreateOptions& options) {
  if (is_zero(options.config) && is_zero(options.host_config)) co_return;
  try {
    const auto text = co_await engine.get(call, "/containers/" + net::percent_encoded(id) + "/json");
    const auto inspected = json::read<Value>(text);
    warn_of_missing(options.config, map_at(inspected, {"Config"}), "config");
    warn_of_missing(options.host_config, map_at(inspected, {"HostConfig"}), "host_config");
  } catch (const Error& error) {
    log(Level::warn, "the fields of config and host_config were not checked: " + error.message());
  }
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
