#include "bindings/docker/container/blueprint.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "bindings/docker/short_id.hpp"

namespace opshost::docker {

namespace {

void drop(ValueMap& map, const std::string& name) {
  std::erase_if(map, [&](const auto& entry) { return entry.first == name; });
}

std::string name_of_variable(const Value& entry) {
  const auto* text = entry.get_if<std::string>();
  return text != nullptr ? text->substr(0, text->find('=')) : std::string();
}

/// Normalises the path of a mount as the engine does: "/data/" is "/data".
std::string clean_path(const std::string& path) {
  auto clean = std::filesystem::path(path).lexically_normal().string();
  if (clean.size() > 1 && clean.ends_with('/')) clean.pop_back();
  return clean;
}

/// "logs:/var/log:ro", "/var/log:ro" (an unnamed volume) or "/var/log".
struct Bind {
  bool has_source = false;
  std::string destination;
};

Bind bind_of(const std::string& text) {
  std::vector<std::string> parts;
  for (std::size_t begin = 0; begin <= text.size();) {
    const auto end = std::min(text.find(':', begin), text.size());
    parts.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  const bool has_source = parts.size() > 1 && parts[1].starts_with('/');
  return {.has_source = has_source, .destination = clean_path(parts[has_source ? 1 : 0])};
}

bool has_source(const ValueList& binds, const std::string& destination) {
  return std::any_of(binds.begin(), binds.end(), [&](const Value& bind) {
    const auto* text = bind.get_if<std::string>();
    if (text == nullptr) return false;
    const auto known = bind_of(*text);
    return known.has_source && known.destination == destination;
  });
}

Value* mount_at(ValueList& mounts, const std::string& destination) {
  const auto found = std::find_if(mounts.begin(), mounts.end(), [&](const Value& mount) {
    return clean_path(text_at(mount, {"Target"})) == destination;
  });
  return found == mounts.end() ? nullptr : &*found;
}

/// Docker 28 reports no name for an unnamed volume from Binds ("/data"). Its directory has the name: ".../NAME/_data".
std::string volume_name(const Value& mounted) {
  const std::string name = text_at(mounted, {"Name"});
  const std::filesystem::path source = text_at(mounted, {"Source"});
  return name.empty() && source.filename() == "_data" ? source.parent_path().filename().string() : name;
}

/// Docker 1.11 and 1.12 report no type. There, only a volume has a name.
std::string type_of_mount(const Value& mounted) {
  std::string type = text_at(mounted, {"Type"});
  if (!type.empty()) return type;
  return text_at(mounted, {"Name"}).empty() ? "bind" : "volume";
}

/// HostConfig has no names for unnamed volumes, so the names that the engine generated are filled in.
void name_volumes(ValueMap& host, const Value& inspected) {
  ValueList binds = list_at(Value(host), {"Binds"});
  ValueList mounts = list_at(Value(host), {"Mounts"});
  for (const Value& mounted : list_at(inspected, {"Mounts"})) {
    if (type_of_mount(mounted) != "volume") continue;
    const std::string destination = text_at(mounted, {"Destination"});
    const std::string name = volume_name(mounted);
    const bool is_hidden = at(inspected, {"HostConfig", "Tmpfs", destination.c_str()}) != nullptr;
    if (is_hidden || has_source(binds, destination)) continue;
    if (Value* mount = mount_at(mounts, destination)) {
      auto* fields = mount->get_if<ValueMap>();
      if (fields != nullptr && text_at(*mount, {"Source"}).empty()) set_field(*fields, "Source", name);
      continue;
    }
    std::erase_if(binds, [&](const Value& bind) {
      const auto* text = bind.get_if<std::string>();
      return text != nullptr && bind_of(*text).destination == destination;
    });
    std::string bind = name + ":" + destination;
    if (!true_at(mounted, {"RW"})) bind += ":ro";
    binds.emplace_back(std::move(bind));
  }
  if (!binds.empty()) set_field(host, "Binds", std::move(binds));
  if (!mounts.empty()) set_field(host, "Mounts", std::move(mounts));
}

/// The container's settings in a network, without the values that the engine computes itself.
ValueMap endpoint_of(const Value& joined, const std::string& own_name) {
  ValueMap endpoint;
  for (const char* name : {"IPAMConfig", "Links", "DriverOpts", "GwPriority"}) {
    const Value* value = joined.field(name);
    if (value != nullptr && !value->is_null()) endpoint.emplace_back(name, *value);
  }
  ValueList aliases = list_at(joined, {"Aliases"});
  std::erase(aliases, Value(own_name));
  if (!aliases.empty()) endpoint.emplace_back("Aliases", std::move(aliases));
  return endpoint;
}

/// Engines before Docker 28 generate this MAC address for an IPv4 address.
std::string mac_address_for(const std::string& ip) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::array<std::uint8_t, 4> bytes{};
  if (inet_pton(AF_INET, ip.c_str(), bytes.data()) != 1) return {};
  std::string mac = "02:42";
  for (const unsigned byte : bytes) mac += {':', kDigits[byte >> 4U], kDigits[byte & 15U]};
  return mac;
}

/// The engine does not report whether a MAC address is fixed. Keeping a random one does no harm. One that was derived
/// from the IP address is not kept: the next container with that IP address would get it too.
void keep_mac_address(ValueMap& endpoint, const Value& joined) {
  const std::string mac = text_at(joined, {"MacAddress"});
  if (!mac.empty() && mac != mac_address_for(text_at(joined, {"IPAddress"}))) endpoint.emplace_back("MacAddress", mac);
}

/// The network that NetworkMode refers to, by name or by id.
std::optional<std::string> first_network(const ValueMap& networks, const std::string& mode) {
  const std::string named = mode == "default" ? "bridge" : mode;
  for (const auto& [network, joined] : networks) {
    if (network == named) return network;
  }
  for (const auto& [network, joined] : networks) {
    if (!mode.empty() && text_at(joined, {"NetworkID"}).starts_with(mode)) return network;
  }
  return std::nullopt;
}

/// NetworkMode is the network at the time of creation. The container may have left it, or it may have been deleted and
/// created again with another id. So the mode is set to the name of a network that the container is in now.
void add_networks(Blueprint& blueprint, ValueMap& host, const Value& inspected, const std::string& own_name) {
  const std::string mode = text_at(inspected, {"HostConfig", "NetworkMode"});
  const ValueMap networks = map_at(inspected, {"NetworkSettings", "Networks"});
  auto first = first_network(networks, mode);
  if (mode == "host" || mode.starts_with("container:") || (mode == "none" && (first || networks.empty()))) return;
  if (networks.empty()) {
    blueprint.has_left_all = at(inspected, {"NetworkSettings", "Networks"}) != nullptr;
    return;
  }
  const bool has_left = !first;
  if (has_left) {
    first = first_network(networks, "default").value_or(networks.front().first);
    drop(blueprint.config, "MacAddress");
  }
  if (has_left || mode != "default") set_field(host, "NetworkMode", *first);
  for (const auto& [network, joined] : networks) {
    auto endpoint = endpoint_of(joined, own_name);
    // For the network of its creation, Config.MacAddress has a fixed address.
    if (network != first || has_left) keep_mac_address(endpoint, joined);
    if (network == first) {
      ValueMap endpoints = {{network, std::move(endpoint)}};
      set_field(blueprint.config, "NetworkingConfig", ValueMap{{"EndpointsConfig", std::move(endpoints)}});
    } else {
      blueprint.more_networks.emplace(network, std::move(endpoint));
    }
  }
}

/// A port is published only if it is exposed too, which the next image may not do.
void expose_published(ValueMap& config) {
  ValueMap exposed = map_at(Value(config), {"ExposedPorts"});
  for (const auto& [port, bindings] : map_at(Value(config), {"HostConfig", "PortBindings"}))
    set_field(exposed, port.c_str(), ValueMap{});
  if (!exposed.empty()) set_field(config, "ExposedPorts", std::move(exposed));
}

std::vector<std::string> volumes_of(const ValueMap& image) {
  std::vector<std::string> paths;
  for (const auto& [path, nothing] : map_at(Value(image), {"Volumes"})) paths.push_back(clean_path(path));
  return paths;
}

/// Removes settings that belong to the container whose network it shares, or to the host. The engine refuses them in a
/// request.
void drop_what_is_shared(ValueMap& config, const std::string& network_mode, const std::string& uts_mode) {
  const bool shares_network = network_mode.starts_with("container:");
  if (shares_network || uts_mode == "host") {
    drop(config, "Hostname");
    drop(config, "Domainname");
  }
  if (shares_network) {
    drop(config, "ExposedPorts");
    drop(config, "MacAddress");
  }
}

}  // namespace

const Value* at(const Value& document, std::initializer_list<const char*> path) {
  const Value* place = &document;
  for (const char* name : path) {
    if (place == nullptr) return nullptr;
    place = place->field(name);
  }
  return place;
}

std::string text_at(const Value& document, std::initializer_list<const char*> path) {
  const Value* place = at(document, path);
  const auto* text = place != nullptr ? place->get_if<std::string>() : nullptr;
  return text != nullptr ? *text : std::string();
}

bool true_at(const Value& document, std::initializer_list<const char*> path) {
  const Value* place = at(document, path);
  const auto* flag = place != nullptr ? place->get_if<bool>() : nullptr;
  return flag != nullptr && *flag;
}

ValueMap map_at(const Value& document, std::initializer_list<const char*> path) {
  const Value* place = at(document, path);
  const auto* map = place != nullptr ? place->get_if<ValueMap>() : nullptr;
  return map != nullptr ? *map : ValueMap();
}

ValueList list_at(const Value& document, std::initializer_list<const char*> path) {
  const Value* place = at(document, path);
  const auto* list = place != nullptr ? place->get_if<ValueList>() : nullptr;
  return list != nullptr ? *list : ValueList();
}

void set_field(ValueMap& map, const char* name, Value value) {
  drop(map, name);
  map.emplace_back(name, std::move(value));
}

void set_variables(ValueMap& config, const std::map<std::string, net::SecretText>& variables) {
  ValueList env = list_at(Value(config), {"Env"});
  for (const auto& [name, value] : variables) {
    std::erase_if(env, [&](const Value& entry) { return name_of_variable(entry) == name; });
    env.emplace_back(name + "=" + net::reveal(value));
  }
  if (!env.empty()) set_field(config, "Env", std::move(env));
}

void join_at_creation(Blueprint& blueprint) {
  ValueMap endpoints = map_at(Value(blueprint.config), {"NetworkingConfig", "EndpointsConfig"});
  if (endpoints.empty()) return;
  const std::string mac = text_at(Value(blueprint.config), {"MacAddress"});
  drop(blueprint.config, "MacAddress");
  if (auto* first = endpoints.front().second.get_if<ValueMap>(); first != nullptr && !mac.empty())
    set_field(*first, "MacAddress", mac);
  for (auto& [network, endpoint] : blueprint.more_networks) endpoints.emplace_back(network, std::move(endpoint));
  blueprint.more_networks.clear();
  set_field(blueprint.config, "NetworkingConfig", ValueMap{{"EndpointsConfig", std::move(endpoints)}});
}

void drop_swappiness(ValueMap& config) {
  ValueMap host = map_at(Value(config), {"HostConfig"});
  drop(host, "MemorySwappiness");
  set_field(config, "HostConfig", std::move(host));
}

void name_inherited_binds(ValueMap& host, const Value& inspected) {
  ValueList binds = list_at(Value(host), {"Binds"});
  ValueList mounts = list_at(Value(host), {"Mounts"});
  for (const Value& mounted : list_at(inspected, {"Mounts"})) {
    const std::string destination = text_at(mounted, {"Destination"});
    if (type_of_mount(mounted) != "bind" || has_source(binds, destination) || mount_at(mounts, destination) != nullptr)
      continue;
    std::string bind = text_at(mounted, {"Source"}) + ":" + destination + (true_at(mounted, {"RW"}) ? ":rw" : ":ro");
    if (const auto propagation = text_at(mounted, {"Propagation"}); !propagation.empty()) bind += "," + propagation;
    binds.emplace_back(std::move(bind));
  }
  if (!binds.empty()) set_field(host, "Binds", std::move(binds));
}

std::optional<MovedVolume> moved_volume(const Value& inspected, const ValueMap& old_image, const ValueMap& new_image) {
  const auto before = volumes_of(old_image);
  const auto after = volumes_of(new_image);
  std::vector<std::string> mounted;
  for (const Value& mount : list_at(inspected, {"Mounts"}))
    mounted.push_back(clean_path(text_at(mount, {"Destination"})));
  for (const auto& path : after) {
    const bool is_tmpfs = at(inspected, {"HostConfig", "Tmpfs", path.c_str()}) != nullptr;
    if (is_tmpfs || std::ranges::contains(mounted, path)) continue;
    for (const auto& old_path : mounted) {
      const bool is_given_up = std::ranges::contains(before, old_path) && !std::ranges::contains(after, old_path);
      if (is_given_up || path.starts_with(old_path + "/")) return MovedVolume{.path = path, .old_path = old_path};
    }
  }
  return std::nullopt;
}

void drop_what_is_the_images(ValueMap& config, const ValueMap& image) {
  for (const auto& [name, value] : image) {
    if (name == "Entrypoint" || name == "Cmd") continue;
    const auto own = std::find_if(config.begin(), config.end(), [&](const auto& entry) { return entry.first == name; });
    if (own == config.end()) continue;
    if (own->second == value) {
      config.erase(own);
      continue;
    }
    const auto* of_image = value.get_if<ValueList>();
    if (auto* list = own->second.get_if<ValueList>(); name == "Env" && list != nullptr && of_image != nullptr) {
      std::erase_if(*list, [&](const Value& entry) {
        return std::find(of_image->begin(), of_image->end(), entry) != of_image->end();
      });
    }
    const auto* labels = value.get_if<ValueMap>();
    if (auto* map = own->second.get_if<ValueMap>(); map != nullptr && labels != nullptr) {
      std::erase_if(
          *map, [&](const auto& entry) { return std::find(labels->begin(), labels->end(), entry) != labels->end(); });
    }
  }
  expose_published(config);
}

std::vector<std::string> overridden_settings(const ValueMap& config, const ValueMap& image) {
  const Value own(config);
  const Value images(image);
  std::vector<std::string> names;
  for (const char* name : {"Entrypoint", "Cmd"}) {
    const auto wanted = list_at(images, {name});
    if (!wanted.empty() && list_at(own, {name}) != wanted) names.emplace_back(name);
  }
  for (const char* name : {"User", "WorkingDir", "StopSignal"}) {
    const auto wanted = text_at(images, {name});
    const auto kept = text_at(own, {name});
    if (!wanted.empty() && !kept.empty() && kept != wanted) names.emplace_back(name);
  }
  const auto check = map_at(images, {"Healthcheck"});
  const auto own_check = map_at(own, {"Healthcheck"});
  if (!check.empty() && !own_check.empty() && own_check != check) names.emplace_back("Healthcheck");
  const auto variables = list_at(own, {"Env"});
  for (const Value& wanted : list_at(images, {"Env"})) {
    const auto* text = wanted.get_if<std::string>();
    const std::string name = text == nullptr ? "" : text->substr(0, text->find('='));
    const auto overrides = [&](const Value& kept) {
      const auto* kept_text = kept.get_if<std::string>();
      return kept_text != nullptr && kept_text->starts_with(name + "=") && kept != wanted;
    };
    if (std::ranges::any_of(variables, overrides)) names.push_back("Env " + name);
  }
  for (const auto& [name, wanted] : map_at(images, {"Labels"})) {
    const Value* kept = at(own, {"Labels", name.c_str()});
    if (kept != nullptr && *kept != wanted) names.push_back("Label " + name);
  }
  return names;
}

void drop_image_labels(ValueMap& config) {
  auto labels = map_at(Value(config), {"Labels"});
  std::erase_if(labels, [](const auto& label) { return label.first.starts_with("org.opencontainers.image."); });
  set_field(config, "Labels", std::move(labels));
}

void set_command(ValueMap& config, const ValueMap& image, bool of_another) {
  const Value own(config);
  const Value images(image);
  ValueList entrypoint = list_at(own, {"Entrypoint"});
  ValueList command = list_at(own, {"Cmd"});
  const ValueList images_entrypoint = list_at(images, {"Entrypoint"});
  const ValueList images_command = list_at(images, {"Cmd"});
  drop(config, "Entrypoint");
  drop(config, "Cmd");
  // The engine adds the image's command only if no entrypoint was given. So a container without a command, whose image
  // has one, was given an entrypoint.
  const bool told_entrypoint =
      entrypoint != images_entrypoint || (!entrypoint.empty() && command.empty() && !images_command.empty());
  if (of_another && !told_entrypoint) {
    if (command != images_command && !command.empty()) config.emplace_back("Cmd", std::move(command));
    return;
  }
  // An entrypoint of one empty word means "none"; an empty list means the image's.
  if (entrypoint.empty() && !images_entrypoint.empty()) entrypoint.emplace_back(std::string());
  if (!entrypoint.empty()) config.emplace_back("Entrypoint", std::move(entrypoint));
  if (!command.empty()) config.emplace_back("Cmd", std::move(command));
}

Blueprint blueprint_of(const Value& inspected, const std::string& id) {
  const std::string host_name = short_id(id);
  const std::string network_mode = text_at(inspected, {"HostConfig", "NetworkMode"});
  Blueprint blueprint;
  blueprint.config = map_at(inspected, {"Config"});
  if (text_at(inspected, {"Config", "Hostname"}) == host_name) drop(blueprint.config, "Hostname");
  drop_what_is_shared(blueprint.config, network_mode, text_at(inspected, {"HostConfig", "UTSMode"}));
  ValueMap host = map_at(inspected, {"HostConfig"});
  name_volumes(host, inspected);
  // Podman reports a CPU limit in both forms, and refuses a request with both.
  if (const Value* cpus = at(inspected, {"HostConfig", "NanoCpus"}); cpus != nullptr && *cpus != Value(0)) {
    drop(host, "CpuPeriod");
    drop(host, "CpuQuota");
  }
  add_networks(blueprint, host, inspected, host_name);
  set_field(blueprint.config, "HostConfig", std::move(host));
  return blueprint;
}

}  // namespace opshost::docker
