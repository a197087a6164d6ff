#include "bindings/docker/engine/engine.hpp"

#include "bindings/docker/parsed.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

Awaitable<bool> engine_alive(Call& call, std::shared_ptr<Connection> engine) {
  try {
    co_await engine->ping(call);
  } catch (const Error& error) {
    const bool silent = error.code() == "docker.unreachable" || error.code() == "docker.connection_lost";
    if (!silent || call.stop().stopped()) throw;
    co_return false;
  }
  co_return true;
}

Awaitable<EngineVersion> engine_version(Call& call, std::shared_ptr<Connection> engine) {
  const auto text = co_await engine->get(call, "/version");
  auto version = parsed(engine->name(), [&] { return json::read<EngineVersion>(text); });
  const int spoken = co_await engine->version(call);
  version.spoken = std::to_string(spoken / 1000) + "." + std::to_string(spoken % 1000);
  co_return version;
}

Awaitable<json::Document> engine_info(Call& call, std::shared_ptr<Connection> engine) {
  auto text = co_await engine->get(call, "/info");
  co_return json::Document{.text = std::move(text), .error_code = "docker.protocol", .target = engine->name()};
}

}  // namespace opshost::docker
