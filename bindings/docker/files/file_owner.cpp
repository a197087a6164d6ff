#include "bindings/docker/files/file_owner.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <vector>

#include "bindings/docker/exec/request.hpp"
#include "bindings/docker/parsed.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

/// API version since which an engine reports that it remaps users. Before, only the name of its folder shows it.
constexpr int kTellsRemappingSince = 1025;
/// Number of users that a remapped container certainly has, unless /etc/subuid was edited by hand.
constexpr std::uint64_t kSurelyMapped = 65536;
/// Ids reserved for containers are far above this; "/srv/docker/20.10" is a version, not a pair of ids.
constexpr std::uint64_t kLowestRoot = 1000;

struct EngineInfo {
  std::vector<std::string> security_options{};
  std::string docker_root_dir{};
};
OPSHOST_RECORD(EngineInfo, "What /info says of users", (security_options, ""), (docker_root_dir, ""))
struct NamespaceConfig {
  std::string userns_mode{};
};
OPSHOST_RECORD(NamespaceConfig, "HostConfig of an inspected container", (userns_mode, ""))
struct WithFolder {
  std::string resolv_conf_path{};
  NamespaceConfig host_config{};
};
OPSHOST_RECORD(WithFolder, "An inspected container", (resolv_conf_path, ""), (host_config, ""))

std::optional<std::uint64_t> number_of(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || problem != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::string shown(const Container& container, const std::string& path) {
  return describe(Value(path), 300) + " in container " + container.name();
}

Error not_givable(const Container& container, const std::string& path, const std::string& whom) {
  return Error("docker.owner",
               "nothing was written: the engine remaps the users of containers (userns-remap), and "
               "cannot give " +
                   shown(container, path) + " to " + whom +
                   "; let a program in the container write it, or give an `owner` and `group` that it has")
      .on(container.engine()->name());
}

/// The engine's folder: "/var/lib/docker" from "/var/lib/docker/containers/ID/resolv.conf". Empty for a container that
/// never ran.
std::string engine_folder_of(const WithFolder& inspected) {
  const auto end = inspected.resolv_conf_path.rfind("/containers/");
  return end == std::string::npos ? std::string() : inspected.resolv_conf_path.substr(0, end);
}

Awaitable<UserMap> user_map_of(Call& call, Container& container) {
  auto& engine = *container.engine();
  const auto inspected_text = co_await container.inspect_text(call);
  const auto inspected = parsed(engine.name(), [&] { return json::read<WithFolder>(inspected_text); });
  const auto folder = engine_folder_of(inspected);
  // Checked first, because most engines do not remap users, and some are behind a proxy that blocks /info.
  if (!folder.empty() && !root_of_remapped(folder)) co_return UserMap{};
  const int version = co_await engine.version(call);
  const auto text = co_await engine.get(call, "/info");
  const auto info = parsed(engine.name(), [&] { return json::read<EngineInfo>(text); });
  const auto root = root_of_remapped(info.docker_root_dir);
  const auto& told = info.security_options;
  const bool remapped = std::ranges::contains(told, "name=userns");
  if (!remapped && (version >= kTellsRemappingSince || !root)) co_return UserMap{};
  if (!root) {
    throw Error("docker.owner",
                "nothing was written: the engine remaps the users of containers (userns-remap), and its folder " +
                    describe(Value(info.docker_root_dir)) + " does not show the id mapping")
        .on(engine.name());
  }
  co_return UserMap{.remapped = true,
                    .counts_as_host = inspected.host_config.userns_mode == "host",
                    .root_uid = root->uid,
                    .root_gid = root->gid};
}

/// Podman reports the owner only inside the container, so run a program there.
Awaitable<FileOwner> ask_container(Call& call, Container& container, std::string path) {
  std::optional<Error> failed;
  std::string said;
  try {
    std::vector<std::string> argv = {"stat", "-c", "%u %g", path};
    std::string doing = "its `stat` was still running in container " + container.name();
    said = co_await first_line_of(call, container, std::move(argv), std::move(doing));
  } catch (const Error& error) {
    failed = error;
  }
  const std::string unknown = "nothing was written: Podman does not report whose " + shown(container, path) + " is";
  const std::string remedy = "; give `owner` and `group`";
  if (failed && (failed->code() == "docker.not_running" || failed->code() == "docker.conflict")) {
    throw Error("docker.not_running", unknown + ", and the container does not run, so it cannot be queried" + remedy)
        .on(container.engine()->name());
  }
  if (failed) throw Error(*failed).maybe_applied(false);
  const std::string_view line(said.data(), std::min(said.find('\n'), said.size()));
  const auto space = line.find(' ');
  const auto uid = number_of(line.substr(0, space));
  const auto gid = space == std::string_view::npos ? std::nullopt : number_of(line.substr(space + 1));
  if (uid && gid) co_return FileOwner{.uid = *uid, .gid = *gid};
  throw Error("docker.owner", unknown + ", and its own `stat` said " + describe(Value(said), 300) + remedy)
      .on(container.engine()->name());
}

/// Converts one id for the archive of an engine that remaps users. `kept`: the host's id of the existing file.
std::optional<std::uint64_t> for_remapped(std::optional<std::uint64_t> wanted, std::optional<std::uint64_t> kept,
                                          std::uint64_t root, bool counts_as_host) {
  if (!wanted && !kept) return 0;
  if (wanted && !counts_as_host) return wanted;
  const std::uint64_t on_host = wanted ? *wanted : *kept;
  if (on_host < root) return std::nullopt;
  return on_host - root;
}

}  // namespace

std::optional<FileOwner> root_of_remapped(const std::string& engine_folder) {
  const std::string_view folder = engine_folder;
  const auto last = folder.substr(folder.rfind('/') + 1);
  const auto point = last.find('.');
  if (point == std::string_view::npos) return std::nullopt;
  const auto uid = number_of(last.substr(0, point));
  const auto gid = number_of(last.substr(point + 1));
  if (!uid || !gid || *uid < kLowestRoot || *gid < kLowestRoot) return std::nullopt;
  return FileOwner{.uid = *uid, .gid = *gid};
}

Awaitable<FileOwner> owner_to_write(Call& call, Container& container, std::string path,
                                    std::optional<ArchivedOwner> before, std::optional<std::uint64_t> uid,
                                    std::optional<std::uint64_t> gid) {
  if (!before && !uid && !gid) co_return FileOwner{};
  if (before && before->by_podman) {
    if (uid && gid) co_return FileOwner{.uid = *uid, .gid = *gid};
    const auto owner = co_await ask_container(call, container, path);
    co_return FileOwner{.uid = uid.value_or(owner.uid), .gid = gid.value_or(owner.gid)};
  }
  const auto map = co_await user_map_of(call, container);
  const auto kept_uid = before ? std::optional(before->uid) : std::nullopt;
  const auto kept_gid = before ? std::optional(before->gid) : std::nullopt;
  if (!map.remapped) {
    co_return FileOwner{.uid = uid.value_or(kept_uid.value_or(0)), .gid = gid.value_or(kept_gid.value_or(0))};
  }
  const auto written_uid = for_remapped(uid, kept_uid, map.root_uid, map.counts_as_host);
  const auto written_gid = for_remapped(gid, kept_gid, map.root_gid, map.counts_as_host);
  // The engine may have no user beyond this, and would notice only after it has deleted the old file.
  const std::uint64_t end = before ? kSurelyMapped : UINT64_MAX;
  const auto number = [&](const char* kind, std::optional<std::uint64_t> wanted, std::optional<std::uint64_t> kept) {
    return std::string(kind) + " " + std::to_string(wanted ? *wanted : *kept) + (wanted ? "" : " of its host");
  };
  if (!written_uid || *written_uid >= end) throw not_givable(container, path, number("user", uid, kept_uid));
  if (!written_gid || *written_gid >= end) throw not_givable(container, path, number("group", gid, kept_gid));
  co_return FileOwner{.uid = *written_uid, .gid = *written_gid};
}

}  // namespace opshost::docker
