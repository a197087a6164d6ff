#include "bindings/docker/container/container.hpp"

#include <charconv>

#include "bindings/docker/container/cpu_limit.hpp"
#include "bindings/docker/container/ignored_options.hpp"
#include "bindings/docker/errors.hpp"
#include "bindings/docker/parsed.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

constexpr int kPidsUpdateSince = 1040;

std::string seconds_text(Duration duration) {
  return std::to_string(std::chrono::ceil<std::chrono::seconds>(duration).count());
}

struct CpuConfig {
  std::int64_t nano_cpus = 0;
};
OPSHOST_RECORD(CpuConfig, "HostConfig of an inspected container", (nano_cpus, ""))
struct WithCpus {
  CpuConfig host_config{};
};
OPSHOST_RECORD(WithCpus, "An inspected container", (host_config, ""))

}  // namespace

std::string Container::subject() const { return engine_->subject() + " > container " + name_; }

std::string Container::lasting_subject() const { return engine_->lasting_subject() + " > container " + name_; }

std::string Container::path() const { return "/containers/" + net::percent_encoded(id_); }

Awaitable<std::string> Container::act(Call& call, std::string action, std::string body) {
  net::HttpRequest request{.method = "POST", .target = path() + action, .body = std::move(body), .observes = false};
  if (!request.body.empty()) request.headers.emplace_back("Content-Type", "application/json");
  // The engine answers when the container has ended, which may take the whole grace time.
  request.slow = action.starts_with("/stop") || action.starts_with("/restart");
  std::optional<Error> failed;
  try {
    auto answer = co_await engine_->ask(call, std::move(request));
    co_return answer;
  } catch (const Error& error) {
    failed = error;
  }
  if (failed->code() == "docker.not_found") failed = co_await missing(call, *failed);
  throw *failed;
}

Awaitable<Error> Container::missing(Call& call, Error refused) {
  std::optional<Error> gone;
  try {
    co_await engine_->get(call, path() + "/json");
  } catch (const Error& error) {
    if (error.code() == "docker.not_found") gone = error;
  }
  if (gone) co_return co_await container_not_found(call, engine_, name_, refused);
  co_return Error(refused.code(), "container " + name_ + " is there, but " + refused.message())
      .on(engine_->name())
      .with(refused.detail());
}

Awaitable<std::string> Container::inspect_text(Call& call) {
  std::optional<Error> failed;
  try {
    auto text = co_await engine_->get(call, path() + "/json");
    co_return text;
  } catch (const Error& error) {
    failed = error;
  }
  if (failed->code() == "docker.not_found") failed = co_await container_not_found(call, engine_, name_, *failed);
  throw *failed;
}

Awaitable<json::Document> Container::inspect(Call& call) {
  auto text = co_await inspect_text(call);
  co_return json::Document{.text = std::move(text), .error_code = "docker.protocol", .target = engine_->name()};
}

Awaitable<json::Document> Container::stats(Call& call) {
  auto text = co_await engine_->get(call, path() + "/stats?stream=false");
  co_return json::Document{.text = std::move(text), .error_code = "docker.protocol", .target = engine_->name()};
}

Awaitable<ContainerStatus> Container::status(Call& call) {
  const auto text = co_await inspect_text(call);
  co_return parsed(engine_->name(), [&] { return inspection_of(text).status; });
}

Awaitable<void> Container::start(Call& call) { co_await act(call, "/start"); }

Awaitable<void> Container::stop(Call& call, StopOptions options) {
  co_await act(call, "/stop?t=" + seconds_text(options.grace));
}

Awaitable<void> Container::restart(Call& call, StopOptions options) {
  co_await act(call, "/restart?t=" + seconds_text(options.grace));
}

Awaitable<void> Container::kill(Call& call, KillOptions options) {
  co_await act(call, "/kill?signal=" + net::percent_encoded(options.signal));
}

Awaitable<void> Container::pause(Call& call) { co_await act(call, "/pause"); }
Awaitable<void> Container::unpause(Call& call) { co_await act(call, "/unpause"); }

Awaitable<void> Container::rename(Call& call, std::string name) {
  co_await act(call, "/rename?name=" + net::percent_encoded(name));
  name_ = std::move(name);
}

// If a container was created with a number of processors (--cpus), the engine ignores a quota that is set later.
Awaitable<void> Container::check_cpus(Call& call, int version) {
  if (version < kCpusSince || version >= kCpusInUpdateSince) co_return;
  const auto text = co_await inspect_text(call);
  const auto inspected = parsed(engine_->name(), [&] { return json::read<WithCpus>(text); });
  if (inspected.host_config.nano_cpus == 0) co_return;
  co_await engine_->needs_version(call, kCpusInUpdateSince, "cpus of a container that was made with cpus");
}

void check_update(const UpdateOptions& options) {
  if (options.restart) restart_policy(*options.restart);
  if (!options.restart && !options.memory && !options.memory_swap && !options.cpus && !options.cpu_shares &&
      !options.cpuset && !options.pids) {
    throw Error("usage.argument", "update needs at least one setting");
  }
}

Awaitable<void> Container::update(Call& call, UpdateOptions options) {
  check_update(options);
  ValueMap body;
  if (options.restart) body.emplace_back("RestartPolicy", restart_policy(*options.restart));
  if (options.memory) body.emplace_back("Memory", options.memory->bytes);
  if (options.memory_swap) body.emplace_back("MemorySwap", options.memory_swap->bytes);
  if (options.cpus) {
    const int version = co_await engine_->version(call);
    co_await check_cpus(call, version);
    add_cpu_limit(body, *options.cpus, version >= kCpusInUpdateSince);
  }
  if (options.cpu_shares) body.emplace_back("CpuShares", *options.cpu_shares);
  if (options.cpuset) body.emplace_back("CpusetCpus", *options.cpuset);
  if (options.pids) co_await engine_->needs_version(call, kPidsUpdateSince, "pids");
  if (options.pids) body.emplace_back("PidsLimit", *options.pids);
  const auto answer = co_await act(call, "/update", json_text(Value(std::move(body))));
  log_engine_warnings(answer, name_);
}

Awaitable<void> Container::delete_container(Call& call, DeleteOptions options) {
  if (options.volumes) {
    const auto text = co_await inspect_text(call);
    warn_of_kept_volumes(parsed(engine_->name(), [&] { return json::read<Value>(text); }), name_);
  }
  net::HttpRequest request{.method = "DELETE", .observes = false};
  request.target = path() + "?force=" + (options.force ? "1" : "0") + "&v=" + (options.volumes ? "1" : "0");
  std::optional<Error> failed;
  try {
    co_await engine_->ask(call, std::move(request));
    co_return;
  } catch (const Error& error) {
    failed = error;
  }
  if (failed->code() == "docker.not_found") failed = co_await missing(call, *failed);
  throw *failed;
}

Value restart_policy(const std::string& text) {
  const auto colon = text.find(':');
  const std::string name = text.substr(0, colon);
  std::int64_t times = 0;
  bool fine = name == "no" || name == "always" || name == "unless-stopped" || name == "on-failure";
  if (colon != std::string::npos) {
    const char* last = text.data() + text.size();
    const auto [end, problem] = std::from_chars(text.data() + colon + 1, last, times);
    fine = fine && name == "on-failure" && problem == std::errc() && end == last && times >= 0;
  }
  if (!fine) {
    throw Error("usage.argument", "restart is " + describe(Value(text)) +
                                      "; use one of \"no\", \"always\", \"unless-stopped\", \"on-failure\" and "
                                      "\"on-failure:TIMES\"");
  }
  return ValueMap{{"Name", name}, {"MaximumRetryCount", times}};
}

}  // namespace opshost::docker
