#include "bindings/docker/container/changed_paths.hpp"

#include "bindings/docker/container/blueprint.hpp"
#include "bindings/docker/parsed.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

Awaitable<json::Document> changed_paths(Call& call, std::shared_ptr<Container> container) {
  auto text = co_await container->engine()->get(call, container->path() + "/changes");
  co_return json::Document{
      .text = std::move(text), .error_code = "docker.protocol", .target = container->engine()->name()};
}

Awaitable<std::set<std::string>> written_paths(Call& call, Container& container) {
  constexpr int kDeleted = 2;
  const auto text = co_await container.engine()->get(call, container.path() + "/changes");
  const auto answer = parsed(container.engine()->name(), [&] { return json::read<Value>(text); });
  // Without changes the answer is null.
  const auto changes = list_at(answer, {});
  std::set<std::string> paths;
  for (const Value& change : changes) {
    const Value* kind = change.field("Kind");
    if (kind == nullptr || *kind != Value(kDeleted)) paths.insert(text_at(change, {"Path"}));
  }
  for (const Value& change : changes) {
    const auto path = text_at(change, {"Path"});
    paths.erase(path.substr(0, path.rfind('/')));
  }
  co_return paths;
}

}  // namespace opshost::docker
