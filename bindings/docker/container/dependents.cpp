#include "bindings/docker/container/dependents.hpp"

#include <vector>

#include "bindings/docker/parsed.hpp"
#include "host/runtime/json/record.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::docker {

namespace {

struct SharingConfig {
  std::string network_mode{};
};
OPSHOST_RECORD(SharingConfig, "HostConfig of a listed container", (network_mode, ""))
struct ListedSharing {
  std::string id{};
  std::vector<std::string> names{};
  SharingConfig host_config{};
};
OPSHOST_RECORD(ListedSharing, "A listed container", (id, ""), (names, ""), (host_config, ""))

/// For a name that comes from a link, "/web/db", the container with that link: "web". Empty for a name of its own.
std::string linked_by(const std::string& name) {
  const auto slash = name.find('/', 1);
  return slash == std::string::npos ? std::string() : name.substr(1, slash - 1);
}

}  // namespace

std::string dependents_in(std::string_view listed, const std::string& id, const std::string& name) {
  std::string text;
  const auto add = [&text](const std::string& who, const char* how) { text += (text.empty() ? "" : ", ") + who + how; };
  for (const auto& one : json::read<std::vector<ListedSharing>>(listed)) {
    const auto& mode = one.host_config.network_mode;
    if (mode == "container:" + id || mode == "container:" + name) {
      add(one.names.empty() ? one.id : one.names.front().substr(1), " uses its network");
    }
    if (one.id != id) continue;
    for (const auto& alias : one.names) {
      if (const auto who = linked_by(alias); !who.empty()) add(who, " links to it");
    }
  }
  return text;
}

Awaitable<void> warn_of_dependents(Call& call, Container& container) {
  const auto& engine = *container.engine();
  const auto listed = co_await container.engine()->get(call, "/containers/json?all=1");
  const auto who = parsed(engine.name(), [&] { return dependents_in(listed, container.id(), container.name()); });
  if (who.empty()) co_return;
  log(Level::warn, "container " + container.name() +
                       " is being recreated, but others refer to the old one by its id: " + who +
                       "; recreate them too, or they will not start again");
}

}  // namespace opshost::docker
