#include "bindings/docker/container/dependents.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <vector>

#include "bindings/docker/parsed.hpp"
#include "bindings/docker/short_id.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

/// Words with spaces between them: "ID" for a container that uses the network, "ID:ALIAS" for one with a link.
constexpr const char* kDependentsLabel = "opshost.dependents";
constexpr std::string_view kShared = "container:";

struct SharingConfig {
  std::string network_mode{};
};
OPSHOST_RECORD(SharingConfig, "HostConfig of a listed container", (network_mode, ""))
struct Neighbour {
  std::string id{};
  std::vector<std::string> names{};
  std::map<std::string, std::string> labels{};
  SharingConfig host_config{};
  std::string state{};
};
OPSHOST_RECORD(Neighbour, "A listed container", (id, ""), (names, ""), (labels, ""), (host_config, ""), (state, ""))
/// Newest first, as the engine lists them.
using Neighbours = std::vector<Neighbour>;

/// Its other names come from links: "/web/db" is its alias "db" in the container "web".
std::string own_name(const Neighbour& container) {
  const auto name = std::ranges::find_if(container.names, [](const std::string& one) { return one.rfind('/') == 0; });
  return name == container.names.end() ? container.id : name->substr(1);
}

const Neighbour* find_neighbour(const Neighbours& all, const std::string& name_or_id) {
  // A name comes first: "db" may also be the start of another container's id.
  auto found = std::ranges::find(all, name_or_id, own_name);
  if (found == all.end())
    found = std::ranges::find_if(all, [&](const Neighbour& one) { return one.id.starts_with(name_or_id); });
  return found == all.end() ? nullptr : &*found;
}

std::set<std::string> recorded_dependents(const Neighbour& container) {
  const auto label = container.labels.find(kDependentsLabel);
  std::istringstream words(label == container.labels.end() ? std::string() : label->second);
  std::set<std::string> entries;
  for (std::string word; words >> word;) entries.insert(word);
  return entries;
}

/// Entries for the label, including those of an earlier recreation whose containers are not recreated yet.
std::set<std::string> dependents_of(const Neighbours& all, const Neighbour& container) {
  auto entries = recorded_dependents(container);
  for (const auto& one : all) {
    const auto& mode = one.host_config.network_mode;
    if (mode.starts_with(kShared) && find_neighbour(all, mode.substr(kShared.size())) == &container)
      entries.insert(one.id);
  }
  for (const auto& name : container.names) {
    const auto slash = name.find('/', 1);
    const auto* linking = slash == std::string::npos ? nullptr : find_neighbour(all, name.substr(1, slash - 1));
    if (linking != nullptr) entries.insert(linking->id + ":" + name.substr(slash + 1));
  }
  std::erase_if(entries, [&](const std::string& entry) {
    return find_neighbour(all, entry.substr(0, entry.find(':'))) == nullptr;
  });
  return entries;
}

void record_dependents(const Neighbours& all, const Neighbour& container, ValueMap& config) {
  std::string label;
  for (const auto& entry : dependents_of(all, container)) label += (label.empty() ? "" : " ") + entry;
  if (label.empty() && !container.labels.contains(kDependentsLabel)) return;
  auto labels = map_at(Value(config), {"Labels"});
  std::erase_if(labels, [](const auto& entry) { return entry.first == kDependentsLabel; });
  if (!label.empty()) labels.emplace_back(kDependentsLabel, label);
  set_field(config, "Labels", std::move(labels));
}

/// The engine reports a link as "/db:/web/alias".
void set_link(ValueMap& host, const std::string& target, const std::string& alias) {
  auto links = list_at(Value(host), {"Links"});
  std::erase_if(links, [&](const Value& link) {
    const auto* text = link.get_if<std::string>();
    return text != nullptr && text->substr(text->find_last_of(":/") + 1) == alias;
  });
  links.emplace_back(target + ":" + alias);
  set_field(host, "Links", std::move(links));
}

/// Points the container's shared namespaces and links to the containers that have replaced their old targets.
void follow_recreated(const Neighbours& all, const std::string& id, ValueMap& host) {
  const auto old_target = text_at(Value(host), {"NetworkMode"});
  std::set<std::string> followed;
  for (const auto& target : all) {
    for (const auto& entry : recorded_dependents(target)) {
      // An older container with the same entry was kept by keep_old.
      if (!entry.starts_with(id) || !followed.insert(entry).second) continue;
      if (entry != id) {
        set_link(host, own_name(target), entry.substr(id.size() + 1));
        continue;
      }
      for (const char* mode : {"NetworkMode", "IpcMode", "PidMode"}) {
        if (text_at(Value(host), {mode}) == old_target) set_field(host, mode, std::string(kShared) + target.id);
      }
    }
  }
}

/// The engine refuses VolumesFrom with a container that is gone, such as one that was recreated. The mounts stay.
void drop_missing_volume_sources(const Neighbours& all, const Value& inspected, ValueMap& host) {
  auto sources = list_at(Value(host), {"VolumesFrom"});
  const auto missing = std::erase_if(sources, [&](const Value& source) {
    const auto* text = source.get_if<std::string>();
    return text != nullptr && find_neighbour(all, text->substr(0, text->find(':'))) == nullptr;
  });
  if (missing == 0) return;
  set_field(host, "VolumesFrom", std::move(sources));
  name_inherited_binds(host, inspected);
}

void check_shared_namespaces(const Neighbours& all, const Container& container, const ValueMap& host) {
  for (const char* mode : {"NetworkMode", "IpcMode", "PidMode"}) {
    const auto target = text_at(Value(host), {mode});
    if (!target.starts_with(kShared) || find_neighbour(all, target.substr(kShared.size())) != nullptr) continue;
    throw Error("docker.conflict", "container " + container.name() + " was not recreated: its " + mode +
                                       " refers to the container " + short_id(target.substr(kShared.size())) +
                                       ", which is gone, so it would not start again. Nothing was changed; delete it "
                                       "and create it with the current container")
        .on(container.engine()->name());
  }
}

Awaitable<std::vector<Dependent>> find_dependents(Call& call, std::shared_ptr<Container> container, bool running) {
  auto& engine = *container->engine();
  const auto listed = co_await engine.get(call, "/containers/json?all=1");
  const auto all = parsed(engine.name(), [&] { return json::read<Neighbours>(listed); });
  const Neighbour* itself = find_neighbour(all, container->id());
  std::vector<Dependent> dependents;
  for (const auto& one : all) {
    if (itself == nullptr || &one == itself || (one.state == "running") != running) continue;
    std::string text;
    try {
      text = co_await engine.get(call, "/containers/" + one.id + "/json");
    } catch (const Error& error) {
      if (error.code() != "docker.not_found") throw;
    }
    if (text.empty()) continue;
    const auto inspected = parsed(engine.name(), [&] { return json::read<Value>(text); });
    Dependent dependent{.id = one.id, .name = own_name(one)};
    for (const char* mode : {"NetworkMode", "IpcMode", "PidMode"}) {
      const auto target = text_at(inspected, {"HostConfig", mode});
      if (target.starts_with(kShared) && find_neighbour(all, target.substr(kShared.size())) == itself)
        dependent.shares.emplace_back(mode);
    }
    const std::string link = "/" + dependent.name + "/";
    for (const auto& name : itself->names) {
      if (name.starts_with(link)) dependent.aliases.push_back(name.substr(link.size()));
    }
    if (!dependent.shares.empty() || !dependent.aliases.empty()) dependents.push_back(std::move(dependent));
  }
  co_return dependents;
}

}  // namespace

Awaitable<std::vector<Dependent>> running_dependents(Call& call, std::shared_ptr<Container> container) {
  return find_dependents(call, std::move(container), true);
}

Awaitable<std::vector<Dependent>> stopped_dependents(Call& call, std::shared_ptr<Container> container) {
  return find_dependents(call, std::move(container), false);
}

Awaitable<void> keep_dependencies(Call& call, Container& container, const Value& inspected, ValueMap& config) {
  const auto listed = co_await container.engine()->get(call, "/containers/json?all=1");
  const auto all = parsed(container.engine()->name(), [&] { return json::read<Neighbours>(listed); });
  auto host = map_at(Value(config), {"HostConfig"});
  follow_recreated(all, container.id(), host);
  check_shared_namespaces(all, container, host);
  drop_missing_volume_sources(all, inspected, host);
  set_field(config, "HostConfig", std::move(host));
  if (const auto* itself = find_neighbour(all, container.id())) record_dependents(all, *itself, config);
}

}  // namespace opshost::docker
