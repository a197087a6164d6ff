#include "bindings/docker/engine/images.hpp"

#include "bindings/docker/engine/filters.hpp"
#include "bindings/docker/errors.hpp"
#include "bindings/docker/parsed.hpp"
#include "bindings/net/http/file_body.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/json/record.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::docker {

namespace {

struct ListedImage {
  std::string id{};
  std::vector<std::string> repo_tags{};
  std::vector<std::string> repo_digests{};
  std::int64_t created = 0;
  std::uint64_t size = 0;
  std::map<std::string, std::string> labels{};
};
OPSHOST_RECORD(ListedImage, "An image as the API lists it", (id, ""), (repo_tags, ""), (repo_digests, ""),
               (created, ""), (size, ""), (labels, ""))
struct InspectedImage {
  std::string id{};
};
OPSHOST_RECORD(InspectedImage, "An inspected image", (id, ""))

/// One line of the engine's report while it loads images.
struct ProgressError {
  std::string message{};
};
OPSHOST_RECORD(ProgressError, "What went wrong", (message, ""))
/// `error` has the same text; newer engines drop it.
struct Progress {
  std::string stream{};
  std::string error{};
  std::optional<ProgressError> error_detail{};
};
OPSHOST_RECORD(Progress, "A line of progress", (stream, ""), (error, ""), (error_detail, ""))

constexpr int kQuietInJsonSince = 1025;

bool is_name(const std::string& tag) { return !tag.contains("<none>"); }

/// Splits "lab/busybox:1" into repository and tag. The port of a registry is not a tag.
std::pair<std::string, std::string> parts_of(const std::string& name) {
  const auto colon = name.rfind(':');
  if (colon == std::string::npos || name.find('/', colon) != std::string::npos) return {name, "latest"};
  return {name.substr(0, colon), name.substr(colon + 1)};
}

Awaitable<std::string> inspect_image(Call& call, std::shared_ptr<Connection> engine, std::string id, std::string name) {
  std::optional<Error> failed;
  try {
    auto text = co_await engine->get(call, "/images/" + net::percent_encoded(id) + "/json");
    co_return text;
  } catch (const Error& error) {
    failed = error;
  }
  if (failed->code() == "docker.not_found") failed = co_await image_not_found(call, engine, name, *failed);
  throw *failed;
}

/// Reads the loaded images from the report. Throws docker.server with the engine's error message.
std::vector<std::string> loaded_of(const std::string& report, const std::string& engine) {
  std::vector<std::string> loaded;
  std::string_view rest = report;
  while (!rest.empty()) {
    const auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    if (line.find_first_not_of("\r \t") == std::string_view::npos) continue;
    auto progress = parsed(engine, [&] { return json::read<Progress>(line); });
    if (progress.error_detail && progress.error.empty()) progress.error = progress.error_detail->message;
    // With the containerd image store, this is ordinary text after "Loaded image", and the name is already taken over.
    if (progress.stream.starts_with("Error unpacking image"))
      progress.error = std::string(trimmed(progress.stream)) + "; that name now refers to an image that cannot run";
    if (!progress.error.empty()) {
      throw Error("docker.load_failed", "the engine could not load the images: " + one_line(progress.error, 500))
          .on(engine)
          .maybe_applied()
          .with(value_of(EngineRefusal{.status = 200, .message = progress.error, .request = "POST /images/load"}));
    }
    const auto said = trimmed(progress.stream);
    if (!said.empty() && !said.starts_with("Loaded image")) {
      // "The image NAME already exists, renaming the old one" is the usual course of an upgrade.
      log(said.starts_with("The image ") ? Level::info : Level::warn, engine + ": " + one_line(said, 500));
    }
    for (const std::string_view start : {"Loaded image: ", "Loaded image ID: "}) {
      if (!progress.stream.starts_with(start)) continue;
      auto name = progress.stream.substr(start.size());
      name.resize(name.find_last_not_of("\r\n") + 1);
      loaded.push_back(std::move(name));
    }
  }
  return loaded;
}

}  // namespace

Awaitable<json::Document> Image::inspect(Call& call) {
  auto text = co_await inspect_image(call, engine_, id_, name_);
  co_return json::Document{.text = std::move(text), .error_code = "docker.protocol", .target = engine_->name()};
}

Awaitable<void> Image::tag(Call& call, std::string name) {
  const auto [repository, tag] = parts_of(name);
  const std::string target = "/images/" + net::percent_encoded(id_) + "/tag?repo=" + net::percent_encoded(repository) +
                             "&tag=" + net::percent_encoded(tag);
  co_await engine_->post(call, target);
}

Awaitable<void> Image::delete_image(Call& call, ImageDeleteOptions options) {
  const auto current = co_await find_image(call, engine_, name_);
  if (current->id() != id_) {
    throw Error("docker.conflict", "the name " + describe(Value(name_), 300) +
                                       " refers to another image now, so nothing was deleted; to delete the old "
                                       "image, get it by its id: " +
                                       id_)
        .on(engine_->name());
  }
  net::HttpRequest request{.method = "DELETE", .observes = false};
  request.target = "/images/" + net::percent_encoded(name_) + "?force=" + (options.force ? "1" : "0") +
                   "&noprune=" + (options.keep_parents ? "1" : "0");
  std::optional<Error> failed;
  try {
    co_await engine_->ask(call, std::move(request));
    co_return;
  } catch (const Error& error) {
    failed = error;
  }
  if (failed->code() == "docker.not_found") failed = co_await image_not_found(call, engine_, name_, *failed);
  throw *failed;
}

Awaitable<std::vector<ImageSummary>> list_images(Call& call, std::shared_ptr<Connection> engine,
                                                 ImageListOptions options) {
  std::string target = "/images/json?all=0";
  const int version = co_await engine->version(call);
  // Before API 1.25 the name was a parameter of its own.
  const bool filters_names = version >= 1025;
  const auto dangling = options.dangling ? std::optional<std::string>("true") : std::nullopt;
  const auto filters = filters_text(
      {{"reference", filters_names ? options.name : std::nullopt}, {"label", options.label}, {"dangling", dangling}});
  if (!filters.empty()) target += "&filters=" + filters;
  if (options.name && !filters_names) target += "&filter=" + net::percent_encoded(*options.name);
  const auto body = co_await engine->get(call, target);
  auto listed = parsed(engine->name(), [&] { return json::read<std::vector<ListedImage>>(body); });
  std::vector<ImageSummary> images;
  images.reserve(listed.size());
  for (ListedImage& one : listed) {
    std::erase_if(one.repo_tags, [](const std::string& tag) { return !is_name(tag); });
    std::erase_if(one.repo_digests, [](const std::string& digest) { return !is_name(digest); });
    images.push_back({.id = std::move(one.id),
                      .tags = std::move(one.repo_tags),
                      .digests = std::move(one.repo_digests),
                      .created = static_cast<double>(one.created),
                      .size = {one.size},
                      .labels = std::move(one.labels)});
  }
  co_return images;
}

Awaitable<Error> image_not_found(Call& call, std::shared_ptr<Connection> engine, std::string name, Error refused) {
  std::vector<std::string> names;
  try {
    const auto all = co_await list_images(call, engine, {});
    for (const auto& image : all) names.insert(names.end(), image.tags.begin(), image.tags.end());
  } catch (const Error&) {
    // The suggestion is optional: an error while looking for it is ignored.
  }
  co_return Error("docker.not_found", "no image " + describe(Value(name)) + did_you_mean(name, names))
      .on(engine->name())
      .with(refused.detail());
}

Awaitable<std::shared_ptr<Image>> find_image(Call& call, std::shared_ptr<Connection> engine, std::string name) {
  if (name.empty()) throw Error("usage.argument", "the name of the image is empty");
  const auto text = co_await inspect_image(call, engine, name, name);
  const auto image = parsed(engine->name(), [&] { return json::read<InspectedImage>(text); });
  co_return std::make_shared<Image>(engine, image.id, name);
}

Awaitable<std::vector<std::string>> load_images(Call& call, std::shared_ptr<Connection> engine, std::string path,
                                                LoadOptions) {
  net::FileBody file;
  std::optional<Error> unreadable;
  try {
    file = co_await net::open_file_body(call, path);
  } catch (const Error& error) {
    unreadable = docker_error(error, engine->name());
  }
  if (unreadable) throw *unreadable;
  const int version = co_await engine->version(call);
  // With quiet=1, Docker 1.11 and 1.12 report in plain text.
  const std::string target = std::string("/images/load?quiet=") + (version < kQuietInJsonSince ? "0" : "1");
  net::HttpRequest request{.method = "POST", .target = target, .observes = false, .lasts = true};
  request.headers = {{"Content-Type", "application/x-tar"}};
  request.body_source = file.next;
  request.body_size = file.size;
  const auto report = co_await engine->ask(call, std::move(request));
  co_return loaded_of(report, engine->name());
}

}  // namespace opshost::docker
