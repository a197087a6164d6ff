#include "bindings/docker/files/memory_mounts.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <vector>

#include "bindings/docker/exec/request.hpp"
#include "bindings/docker/files/files.hpp"
#include "bindings/docker/parsed.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

/// Maximum number of links to follow; the kernel follows fewer.
constexpr int kMostLinks = 40;

struct MountedAt {
  std::string type{};
  std::string name{};
  std::string destination{};
};
OPSHOST_RECORD(MountedAt, "A mount of an inspected container", (type, ""), (name, ""), (destination, ""))
struct MountConfig {
  std::map<std::string, std::string> tmpfs{};
};
OPSHOST_RECORD(MountConfig, "HostConfig of an inspected container", (tmpfs, ""))
struct LabelledConfig {
  std::map<std::string, std::string> labels{};
};
OPSHOST_RECORD(LabelledConfig, "Config of an inspected container", (labels, ""))
struct MountedState {
  bool running = false;
  bool paused = false;
  bool restarting = false;
};
OPSHOST_RECORD(MountedState, "State of an inspected container", (running, ""), (paused, ""), (restarting, ""))
struct Mounted {
  MountedState state{};
  LabelledConfig config{};
  MountConfig host_config{};
  std::vector<MountedAt> mounts{};
};
OPSHOST_RECORD(Mounted, "An inspected container", (state, ""), (config, ""), (host_config, ""), (mounts, ""))

/// Label of containers created by Swarm.
constexpr const char* kTaskLabel = "com.docker.swarm.task.id";

std::string normal(const std::string& path) {
  auto clean = std::filesystem::path(path).lexically_normal().string();
  if (clean.size() > 1 && clean.ends_with('/')) clean.pop_back();
  return clean;
}

bool is_below(const std::string& path, const std::string& folder) {
  return path == folder || folder == "/" || (path.starts_with(folder) && path[folder.size()] == '/');
}

struct Mount {
  std::string path;
  bool in_memory;
};

/// The deepest mount decides: the engine does see a volume inside a tmpfs.
bool is_in(const std::vector<Mount>& mounts, const std::string& path) {
  const Mount* deepest = nullptr;
  for (const auto& mount : mounts) {
    if (is_below(path, mount.path) && (deepest == nullptr || mount.path.size() >= deepest->path.size())) {
      deepest = &mount;
    }
  }
  return deepest != nullptr && deepest->in_memory;
}

std::vector<Mount> mounts_of(const Mounted& inspected) {
  std::vector<Mount> mounts = {{"/dev", true}, {"/proc", true}, {"/sys", true}};
  for (const auto& [path, options] : inspected.host_config.tmpfs) mounts.push_back({normal(path), true});
  for (const auto& mount : inspected.mounts) mounts.push_back({normal(mount.destination), mount.type == "tmpfs"});
  return mounts;
}

/// Target of the first link in the path; nullopt: the engine sees none.
Awaitable<std::optional<std::string>> first_link(Call& call, Container& container, std::string path) {
  for (auto end = path.find('/', 1);; end = path.find('/', end + 1)) {
    const std::string part = path.substr(0, end);
    const auto target = co_await link_target(call, container, part);
    if (target) co_return normal(*target + path.substr(part.size()));
    if (end == std::string::npos) co_return std::nullopt;
  }
}

/// Asks the container itself whether the path is a mount point. Returns true if it does not answer.
Awaitable<bool> may_be_mounted(Call& call, Container& container, std::string path) {
  // /proc/mounts escapes spaces; other characters that it escapes are rare in names.
  for (auto space = path.find(' '); space != std::string::npos; space = path.find(' ', space)) {
    path.replace(space, 1, "\\040");
  }
  std::vector<std::string> argv = {"grep", "-cF", " " + path + " ", "/proc/self/mountinfo"};
  std::string doing = "its `grep` was still running in container " + container.name();
  std::string said;
  try {
    said = co_await first_line_of(call, container, std::move(argv), std::move(doing));
  } catch (const Error&) {
    co_return true;
  }
  co_return said != "0\n";
}

/// Swarm's secrets and configs are mounts that the engine does not report. It sees the empty file below them.
Awaitable<bool> may_be_of_swarm(Call& call, Container& container, const Mounted& inspected, std::string path) {
  const bool is_told = std::any_of(inspected.mounts.begin(), inspected.mounts.end(),
                                   [&](const MountedAt& mount) { return is_below(path, normal(mount.destination)); });
  if (is_told) co_return false;
  const bool is_empty = co_await is_empty_file(call, container, path);
  if (!is_empty) co_return false;
  const bool mounted = co_await may_be_mounted(call, container, path);
  co_return mounted;
}

Awaitable<Mounted> inspect_mounts(Call& call, Container& container) {
  const auto text = co_await container.inspect_text(call);
  co_return parsed(container.engine()->name(), [&] { return json::read<Mounted>(text); });
}

/// Why the engine does not see the container's file at this path; nullptr: it does.
Awaitable<const char*> why_unseen(Call& call, Container& container, const Mounted& inspected, std::string path) {
  constexpr const char* kMemory = "is in a file system in memory (tmpfs, /dev, /proc, /sys)";
  constexpr const char* kSwarm = "is a secret or config of Swarm, or an empty file that looks the same";
  const auto mounts = mounts_of(inspected);
  std::string place = normal(path);
  const bool is_task = inspected.config.labels.contains(kTaskLabel);
  const bool has_own =
      is_task || std::any_of(mounts.begin() + 3, mounts.end(), [](const Mount& mount) { return mount.in_memory; });
  for (int links = 0; links < kMostLinks; ++links) {
    if (is_in(mounts, place)) co_return kMemory;
    // Stop here: checking each part of a path is slow, and links into /dev, /proc or /sys are rare.
    if (!has_own || place == "/") break;
    auto next = co_await first_link(call, container, place);
    if (!next || *next == place) break;
    place = std::move(*next);
  }
  if (!is_task) co_return nullptr;
  const bool of_swarm = co_await may_be_of_swarm(call, container, inspected, place);
  co_return of_swarm ? kSwarm : nullptr;
}

}  // namespace

Awaitable<bool> is_in_memory(Call& call, Container& container, std::string path) {
  const auto inspected = co_await inspect_mounts(call, container);
  const char* why = co_await why_unseen(call, container, inspected, std::move(path));
  co_return why != nullptr;
}

bool LiveBinds::contain(const std::string& path) const {
  return std::ranges::any_of(destinations, [&](const std::string& one) { return is_below(normal(path), one); });
}

Awaitable<LiveBinds> refuse_in_memory(Call& call, Container& container, std::string path) {
  const auto inspected = co_await inspect_mounts(call, container);
  const char* why = co_await why_unseen(call, container, inspected, path);
  if (why != nullptr) {
    throw Error("docker.in_memory", describe(Value(path), 300) + " in container " + container.name() + " " + why +
                                        ", which the engine cannot access: use a program in the container")
        .on(container.engine()->name());
  }
  LiveBinds binds{.is_paused = inspected.state.paused};
  if (!inspected.state.running || inspected.state.restarting) co_return binds;
  for (const auto& mount : inspected.mounts) {
    // Docker 1.11 and 1.12 report no type. There, only a volume has a name.
    if (mount.type == "bind" || (mount.type.empty() && mount.name.empty()))
      binds.destinations.push_back(normal(mount.destination));
  }
  co_return binds;
}

}  // namespace opshost::docker
