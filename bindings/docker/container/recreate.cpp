#include "bindings/docker/container/recreate.hpp"

#include <set>

#include "bindings/docker/container/blueprint.hpp"
#include "bindings/docker/container/changed_paths.hpp"
#include "bindings/docker/container/create.hpp"
#include "bindings/docker/container/dependents.hpp"
#include "bindings/docker/engine/images.hpp"
#include "bindings/docker/parsed.hpp"
#include "bindings/docker/short_id.hpp"
#include "bindings/net/background_call.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/fiber/event.hpp"
#include "host/runtime/json/record.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::docker {

namespace {

using namespace std::chrono_literals;

/// Time to restore the old container, in addition to the grace. The host gives up on a stopped call after five seconds.
constexpr Duration kPuttingBackTakes = 30s;
constexpr Duration kStoppedPuttingBackTakes = 4s;
/// How long an engine may still take for a stop whose answer was lost.
constexpr Duration kStopOverrun = 1s;
constexpr Duration kPause = 100ms;
/// Length of "sha256:" and twelve digits, the usual short form.
constexpr std::size_t kShownImageId = 19;
/// From this API version on, a container can have a fixed MAC address in each network.
constexpr int kMacPerNetworkSince = 1044;

struct Old {
  std::string name;
  bool running = false;
  bool paused = false;
};

/// Podman does not report a paused container as running.
bool is_running(const Value& inspected) {
  return true_at(inspected, {"State", "Running"}) || true_at(inspected, {"State", "Paused"});
}

class Recreation {
 public:
  Recreation(Call& call, std::shared_ptr<Container> old, const RecreateOptions& options)
      : call_(call),
        old_(std::move(old)),
        options_(options),
        name_(old_->name()),
        aside_(name_ + ".old-" + short_id(old_->id())) {}

  Awaitable<std::shared_ptr<Container>> run() {
    co_await look();
    std::optional<Error> failure;
    std::shared_ptr<Container> made;
    try {
      made = co_await make();
    } catch (const Error& error) {
      failure = error;
    }
    if (failure && !may_have_changed(*failure)) throw Error(*failure);
    if (failure) co_await put_back(*failure);
    const bool keeps_old = co_await is_old_needed();
    if (!keeps_old) co_await delete_old();
    co_return made;
  }

 private:
  [[nodiscard]] Connection& engine() { return *old_->engine(); }

  /// False if the very first request was refused.
  [[nodiscard]] bool may_have_changed(const Error& failure) const {
    return unpaused_ || stop_answered_ || create_sent_ || (was_running_ && rename_sent_) || failure.is_maybe_applied();
  }

  Awaitable<void> look() {
    const auto text = co_await old_->inspect_text(call_);
    const auto inspected = parsed(engine().name(), [&] { return json::read<Value>(text); });
    was_running_ = is_running(inspected);
    was_paused_ = true_at(inspected, {"State", "Paused"});
    // A dead container never starts again, and the engine refuses to update it.
    if (!true_at(inspected, {"State", "Dead"})) policy_ = map_at(inspected, {"HostConfig", "RestartPolicy"});
    if (true_at(inspected, {"HostConfig", "AutoRemove"})) {
      throw Error(
          "docker.conflict",
          "container " + name_ + " is removed when it exits (--rm), so it could not be restored after a failure")
          .on(engine().name());
    }
    blueprint_ = blueprint_of(inspected, old_->id());
    if (engine().has_newer_api()) co_await add_newer_fields(inspected);
    if (const Value* swappiness = at(inspected, {"HostConfig", "MemorySwappiness"});
        swappiness != nullptr && *swappiness == Value(0)) {
      const auto product = co_await engine().get(call_, "/version");
      if (product.contains("Podman Engine")) drop_swappiness(blueprint_.config);
    }
    const std::string image_id = text_at(inspected, {"Image"});
    const std::string image_name = text_at(inspected, {"Config", "Image"});
    std::shared_ptr<Image> next;
    if (options_.image) next = co_await find_image(call_, old_->engine(), *options_.image);
    const auto old_image = co_await image_config(image_id);
    std::optional<ValueMap> next_image;
    if (next) next_image = co_await image_config(next->id());
    const std::string gone = "the image that container " + name_ + " was made from (" + image_name + ", " +
                             image_id.substr(0, kShownImageId) + ") is gone";
    if (!old_image && !next_image) {
      throw Error("docker.conflict",
                  gone + "; nothing was changed. Load that image again, or name another one with `image`")
          .on(engine().name());
    }
    if (next_image && !options_.empty_volumes)
      check_volumes(inspected, old_image.value_or(map_at(inspected, {"Config"})), *next_image);
    if (!old_image) review_kept_settings(gone, *next_image);
    const ValueMap& image = old_image ? *old_image : *next_image;
    if (next) drop_what_is_the_images(blueprint_.config, image);
    set_command(blueprint_.config, image, options_.image.has_value());
    if (options_.image) {
      set_field(blueprint_.config, "Image", *options_.image);
    } else {
      co_await keep_image(image_name, image_id);
    }
    set_variables(blueprint_.config, options_.env);
    check_utf8(Value(blueprint_.config), "");
    co_await keep_dependencies(call_, *old_, inspected, blueprint_.config);
    const int version = co_await engine().version(call_);
    warn_of_state(inspected, version);
    if (version >= kMacPerNetworkSince || has_newer_fields_) join_at_creation(blueprint_);
    if (!options_.keep_old && was_running_) paths_before_stop_ = co_await written_paths(call_, *old_);
  }

  /// Adds the fields of HostConfig that only the engine's newest API version shows, such as Umask.
  Awaitable<void> add_newer_fields(const Value& inspected) {
    net::HttpRequest request{.target = old_->path() + "/json"};
    const auto text = co_await engine().ask_newest(call_, std::move(request));
    const auto newest = parsed(engine().name(), [&] { return json::read<Value>(text); });
    ValueMap host = map_at(Value(blueprint_.config), {"HostConfig"});
    for (auto& [name, value] : map_at(newest, {"HostConfig"})) {
      if (value.is_null() || at(inspected, {"HostConfig", name.c_str()}) != nullptr) continue;
      set_field(host, name.c_str(), std::move(value));
      has_newer_fields_ = true;
    }
    set_field(blueprint_.config, "HostConfig", std::move(host));
  }

  /// A program may write its data only when it is stopped, as Redis does.
  Awaitable<bool> is_old_needed() {
    if (!paths_before_stop_) co_return options_.keep_old.value_or(false);
    std::string reason;
    try {
      const auto paths = co_await written_paths(call_, *old_);
      for (const auto& path : paths) {
        if (!paths_before_stop_->contains(path))
          reason = "it has written " + describe(Value(path), 300) + " during its stop";
      }
    } catch (const Error& error) {
      if (error.code() != "docker.not_found") reason = "its files could not be listed: " + error.message();
    }
    if (!reason.empty())
      log(Level::warn, "container " + name_ + ": the old one is kept as " + aside_ + ", because " + reason);
    co_return !reason.empty();
  }

  [[nodiscard]] bool starts() const { return options_.start.value_or(was_running_); }

  void check_volumes(const Value& inspected, const ValueMap& image, const ValueMap& next_image) {
    const auto moved = moved_volume(inspected, image, next_image);
    if (!moved) return;
    throw Error("docker.conflict", "container " + name_ + " was not recreated: its data is in " +
                                       describe(Value(moved->old_path), 300) + ", but the new image has a VOLUME " +
                                       describe(Value(moved->path), 300) +
                                       ", which would be empty. Nothing was changed; migrate the data and create a "
                                       "container with that mount, or set empty_volumes = true")
        .on(engine().name());
  }

  void warn_of_state(const Value& inspected, int version) const {
    const std::string status = text_at(inspected, {"State", "Status"});
    if (!options_.start && !was_running_ && status != "created") {
      log(Level::info, "container " + name_ + " is not running, so the new one is not started; set `start` to choose");
    }
    if (version < kMacPerNetworkSince || (status != "exited" && status != "restarting")) return;
    for (const auto& [network, endpoint] : blueprint_.more_networks) {
      log(Level::warn, "container " + name_ + " is not running, so the engine does not report its MAC address in " +
                           network + "; if it had a fixed one there, the new container lacks it");
    }
  }

  /// Without the old image, the container keeps all its settings. Refuses if one may be an outdated one of that image.
  void review_kept_settings(const std::string& gone, const ValueMap& next_image) {
    drop_image_labels(blueprint_.config);
    std::string names;
    for (const auto& name : overridden_settings(blueprint_.config, next_image)) {
      const bool is_given = name.starts_with("Env ") && options_.env.contains(name.substr(4));
      if (!is_given) names += (names.empty() ? "" : ", ") + name;
    }
    if (names.empty()) {
      log(Level::warn,
          gone + ", so the new container also keeps the variables and other settings that only that image had");
      return;
    }
    if (options_.keep_settings) {
      log(Level::info, gone + "; the new container keeps these settings, although its image has others: " + names);
      return;
    }
    throw Error("docker.conflict",
                gone + ", so it is unknown whether these settings are the container's own: " + names +
                    ". The new image has other values; nothing was changed. Set keep_settings = true to keep the "
                    "container's, or give variables in `env`. The containerd image store drops an image when its name "
                    "is built again, unless it has a second tag")
        .on(engine().name());
  }

  /// The Config of an image; nullopt: the image is gone.
  Awaitable<std::optional<ValueMap>> image_config(std::string id) {
    std::string text;
    try {
      text = co_await engine().get(call_, "/images/" + net::percent_encoded(id) + "/json");
    } catch (const Error& error) {
      if (error.code() != "docker.not_found") throw;
      co_return std::nullopt;
    }
    const auto image = parsed(engine().name(), [&] { return json::read<Value>(text); });
    co_return map_at(image, {"Config"});
  }

  /// Keeps the image's name only if it still refers to the same image.
  Awaitable<void> keep_image(std::string name, std::string id) {
    if (name.empty() || id.empty()) co_return;
    std::string means;
    try {
      const auto image = co_await find_image(call_, old_->engine(), name);
      means = image->id();
    } catch (const Error& error) {
      if (error.code() != "docker.not_found" && error.code() != "docker.ambiguous") throw;
    }
    if (means != id) set_field(blueprint_.config, "Image", id);
  }

  Awaitable<std::shared_ptr<Container>> make() {
    if (was_paused_) {
      // Old engines and Podman refuse to stop a paused container.
      co_await old_->unpause(call_);
      unpaused_ = true;
    }
    if (was_running_) {
      stop_sent_ = Clock::now();
      co_await old_->stop(call_, {.grace = options_.grace});
      stop_answered_ = true;
    }
    rename_sent_ = true;
    co_await old_->rename(call_, aside_);
    create_sent_ = true;
    new_id_ = co_await create_from(call_, old_->engine(), Value(blueprint_.config), name_, has_newer_fields_);
    call_.note("container_id", new_id_);
    for (const auto& [network, endpoint] : blueprint_.more_networks) {
      ValueMap body = {{"Container", new_id_}};
      if (!endpoint.empty()) body.emplace_back("EndpointConfig", endpoint);
      co_await engine().post(call_, "/networks/" + net::percent_encoded(network) + "/connect",
                             json_text(Value(std::move(body))));
    }
    auto made = std::make_shared<Container>(old_->engine(), new_id_, name_);
    if (blueprint_.has_left_all) co_await leave_networks(*made);
    co_await clear_policy();
    if (starts()) co_await made->start(call_);
    co_return made;
  }

  Awaitable<void> leave_networks(Container& made) {
    const auto text = co_await made.inspect_text(call_);
    const auto inspected = parsed(engine().name(), [&] { return json::read<Value>(text); });
    const auto networks = map_at(inspected, {"NetworkSettings", "Networks"});
    const std::string body = json_text(Value(ValueMap{{"Container", new_id_}, {"Force", true}}));
    for (const auto& [network, joined] : networks)
      co_await engine().post(call_, "/networks/" + net::percent_encoded(network) + "/disconnect", body);
  }

  Awaitable<void> set_policy(Call& call, Value policy) {
    const std::string body = json_text(Value(ValueMap{{"RestartPolicy", std::move(policy)}}));
    co_await old_->act(call, "/update", body);
  }

  Awaitable<void> clear_policy() {
    const std::string policy = text_at(Value(policy_), {"Name"});
    if (policy.empty() || policy == "no") co_return;
    policy_sent_ = true;
    try {
      co_await set_policy(call_, restart_policy("no"));
    } catch (const Error& error) {
      const bool is_refusal = error.detail().field("status") != nullptr;
      if (is_refusal) policy_sent_ = false;
      // Older Podman has no such request. A container that is deleted next can do without.
      if (options_.keep_old.value_or(false) || !is_refusal) throw;
    }
  }

  /// Restores the old container as far as the engine reports its state. Throws the original error with the state of the
  /// old container.
  Awaitable<void> put_back(Error cause) {
    const bool stopped = call_.stop().stopped();
    const auto side = std::make_shared<net::BackgroundCall>(call_);
    side->stop_after((stopped ? kStoppedPuttingBackTakes : kPuttingBackTakes) + options_.grace, side);
    std::string trouble;
    try {
      co_await undo(*side, cause);
    } catch (const Error& error) {
      trouble = error.message();
    }
    std::string outcome;
    if (trouble.empty()) {
      outcome = was_running_ ? "the old one runs again" : "the old one is unchanged";
      if (was_paused_) outcome = "the old one is paused again";
    } else {
      const auto found = co_await how_it_is(*side);
      outcome = "the old one could not be restored (" + trouble + "): " + found;
      if (policy_sent_) outcome += "; set its restart policy to " + text_at(Value(policy_), {"Name"}) + " again";
    }
    call_.saw(outcome);
    std::string what = "container " + name_ + " was not recreated: " + cause.message();
    const bool late = call_.stop().reason() == StopReason::timeout;
    if (late) what = "container " + name_ + " was not recreated within `timeout` (" + cause.message() + ")";
    throw Error(late ? "docker.timeout" : "docker.recreate", what + "; " + outcome)
        .on(engine().name())
        .maybe_applied()
        .because(cause);
  }

  Awaitable<void> undo(Call& side, const Error& cause) {
    if (!new_id_.empty() || (create_sent_ && cause.is_maybe_applied())) co_await delete_new(side);
    auto old = co_await look_at_old(side);
    // The engine may still execute a stop whose answer was lost.
    while (old.running && stop_sent_ && !stop_answered_ && Clock::now() < *stop_sent_ + options_.grace + kStopOverrun) {
      co_await pause_for(side, kPause);
      old = co_await look_at_old(side);
    }
    if (policy_sent_) co_await set_policy(side, Value(policy_));
    policy_sent_ = false;
    if (rename_sent_ && old.name != name_) co_await old_->rename(side, name_);
    if (was_running_ && !old.running) co_await old_->start(side);
    if (was_paused_ && !old.paused) co_await old_->pause(side);
  }

  /// The answer with its id may be lost. Then the new container is the one with the right name that never ran.
  Awaitable<void> delete_new(Call& side) {
    const bool is_known = !new_id_.empty();
    const Container made(old_->engine(), is_known ? new_id_ : name_, name_);
    net::HttpRequest request{.target = made.path() + "/json"};
    std::string text;
    try {
      text = co_await engine().ask(side, std::move(request));
    } catch (const Error& error) {
      if (error.code() != "docker.not_found") throw;
    }
    if (text.empty()) co_return;
    const auto inspected = parsed(engine().name(), [&] { return json::read<Value>(text); });
    const std::string id = text_at(inspected, {"Id"});
    if (id == old_->id()) co_return;
    if (!is_known && text_at(inspected, {"State", "Status"}) != "created") {
      throw Error("docker.conflict", "another container has the name " + name_ + " now, and has been started");
    }
    net::HttpRequest deletion{.method = "DELETE", .target = "/containers/" + id + "?force=1&v=0", .observes = false};
    co_await engine().ask(side, std::move(deletion));
  }

  Awaitable<Old> look_at_old(Call& side) {
    const auto text = co_await engine().get(side, old_->path() + "/json");
    const auto inspected = parsed(engine().name(), [&] { return json::read<Value>(text); });
    std::string name = text_at(inspected, {"Name"});
    if (name.starts_with('/')) name.erase(0, 1);
    co_return Old{
        .name = std::move(name), .running = is_running(inspected), .paused = true_at(inspected, {"State", "Paused"})};
  }

  Awaitable<std::string> how_it_is(Call& side) {
    try {
      const auto old = co_await look_at_old(side);
      co_return "it is named " + old.name + " and " + (old.running ? "runs" : "does not run");
    } catch (const Error& error) {
      if (error.code() == "docker.not_found") co_return "it is gone";
    }
    co_return "its current state is unknown; it is named " + name_ + " or " + aside_;
  }

  Awaitable<void> delete_old() {
    std::optional<Error> failed;
    try {
      net::HttpRequest deletion{.method = "DELETE", .target = old_->path() + "?force=1&v=0", .observes = false};
      co_await engine().ask(call_, std::move(deletion));
      co_return;
    } catch (const Error& error) {
      failed = error;
    }
    if (failed->code() == "docker.not_found") co_return;
    const std::string outcome = std::string(starts() ? "the new one runs" : "the new one is there") +
                                "; the old one is still there as " + aside_;
    call_.saw(outcome);
    const bool late = call_.stop().reason() == StopReason::timeout;
    throw Error(
        late ? "docker.timeout" : "docker.recreate",
        "container " + name_ + " was recreated, but the old one was not deleted: " + failed->message() + "; " + outcome)
        .on(engine().name())
        .maybe_applied()
        .because(*failed);
  }

  Call& call_;
  std::shared_ptr<Container> old_;
  const RecreateOptions& options_;
  const std::string name_;
  const std::string aside_;
  Blueprint blueprint_;
  std::string new_id_;
  ValueMap policy_;
  std::optional<std::set<std::string>> paths_before_stop_;
  bool was_running_ = false;
  bool was_paused_ = false;
  bool has_newer_fields_ = false;
  bool unpaused_ = false;
  // set before sending, because the engine may execute a request whatever it answers.
  std::optional<TimePoint> stop_sent_;
  bool stop_answered_ = false;
  bool rename_sent_ = false;
  bool create_sent_ = false;
  bool policy_sent_ = false;
};

}  // namespace

Awaitable<std::shared_ptr<Container>> Container::recreate(Call& call, RecreateOptions options) {
  Recreation recreation(call, shared_from_this(), options);
  auto made = co_await recreation.run();
  co_return made;
}

}  // namespace opshost::docker
