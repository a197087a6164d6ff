#include "bindings/docker/engine/volumes.hpp"

#include <algorithm>

#include "bindings/docker/parsed.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

struct ListedVolumes {
  std::vector<VolumeSummary> volumes{};
  std::vector<std::string> warnings{};
};
OPSHOST_RECORD(ListedVolumes, "The volumes as the API lists them", (volumes, ""), (warnings, ""))

/// Podman accepts the start of a name, and would delete another volume.
Awaitable<void> require_volume(Call& call, std::shared_ptr<Connection> engine, std::string target, std::string name) {
  const auto text = co_await engine->get(call, std::move(target));
  const auto found = parsed(engine->name(), [&] { return json::read<VolumeSummary>(text); });
  if (found.name != name) throw Error("docker.not_found", "no volume " + describe(Value(name))).on(engine->name());
}

}  // namespace

Awaitable<std::vector<VolumeSummary>> list_volumes(Call& call, std::shared_ptr<Connection> engine,
                                                   VolumeListOptions options) {
  check_filter("name", options.name);
  check_filter("label", options.label);
  // Old engines have only this filter.
  const auto dangling =
      options.dangling ? std::optional<std::string>(*options.dangling ? "true" : "false") : std::nullopt;
  const auto filters = filters_text({{"dangling", dangling}});
  std::string target = filters.empty() ? "/volumes" : "/volumes?filters=" + filters;
  const auto body = co_await engine->get(call, std::move(target));
  auto listed = parsed(engine->name(), [&] { return json::read<ListedVolumes>(body); });
  // The warnings are about volume plugins. The local driver is part of the engine.
  if (!listed.warnings.empty() && options.driver != "local") {
    throw Error("docker.server", "the list of volumes is incomplete: " + listed.warnings.front() +
                                     "; repair that volume plugin, or list only the volumes with driver = \"local\"")
        .on(engine->name());
  }
  std::erase_if(listed.volumes, [&options](const VolumeSummary& volume) {
    return !volume.name.contains(options.name.value_or("")) ||
           volume.driver != options.driver.value_or(volume.driver) || !has_labels(volume.labels, options.label);
  });
  std::ranges::sort(listed.volumes, {}, &VolumeSummary::name);
  co_return std::move(listed.volumes);
}

void check_volume_name(const std::string& name) {
  if (name.empty()) throw Error("usage.argument", "the name of the volume is empty");
}

Awaitable<void> delete_volume(Call& call, std::shared_ptr<Connection> engine, std::string name) {
  check_volume_name(name);
  const std::string target = "/volumes/" + net::percent_encoded(name);
  co_await require_volume(call, engine, target, name);
  net::HttpRequest deletion{.method = "DELETE", .target = target, .observes = false};
  co_await engine->ask(call, std::move(deletion));
}

}  // namespace opshost::docker
