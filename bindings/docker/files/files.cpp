#include "bindings/docker/files/files.hpp"

#include <algorithm>
#include <chrono>

#include "bindings/common/accounts.hpp"
#include "bindings/docker/errors.hpp"
#include "bindings/docker/exec/exec.hpp"
#include "bindings/docker/files/file_owner.hpp"
#include "bindings/docker/files/memory_mounts.hpp"
#include "bindings/docker/parsed.hpp"
#include "host/runtime/base/tar.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/timestamp.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/json/record.hpp"
#include "host/runtime/log/log.hpp"

#include "host/runtime/base/text/base64.hpp"

namespace opshost::docker {

namespace {

// File type bits of Go's os.FileMode.
constexpr std::uint32_t kDirectory = 1U << 31U;
constexpr std::uint32_t kLink = 1U << 27U;
constexpr std::uint32_t kDevice = 1U << 26U;
constexpr std::uint32_t kFifo = 1U << 25U;
constexpr std::uint32_t kSocket = 1U << 24U;
constexpr std::uint32_t kSetuid = 1U << 23U;
constexpr std::uint32_t kSetgid = 1U << 22U;
constexpr std::uint32_t kCharDevice = 1U << 21U;
constexpr std::uint32_t kSticky = 1U << 20U;

struct PathStat {
  std::string name{};
  std::uint64_t size = 0;
  std::uint32_t mode = 0;
  std::string mtime{};
  std::string link_target{};
};
OPSHOST_RECORD(PathStat, "What the engine tells of a path", (name, ""), (size, ""), (mode, ""), (mtime, ""),
               (link_target, ""))

std::string shown_path(const std::string& path) { return '"' + one_line(path, 300) + '"'; }

/// The permissions in Go's os.FileMode.
std::uint32_t permissions_of(std::uint32_t go_mode) {
  std::uint32_t mode = go_mode & 0777U;
  if ((go_mode & kSetuid) != 0) mode |= 04000U;
  if ((go_mode & kSetgid) != 0) mode |= 02000U;
  if ((go_mode & kSticky) != 0) mode |= 01000U;
  return mode;
}

FileType type_of_mode(std::uint32_t mode) {
  if ((mode & kDirectory) != 0) return FileType::directory;
  if ((mode & kLink) != 0) return FileType::link;
  if ((mode & kFifo) != 0) return FileType::fifo;
  if ((mode & kSocket) != 0) return FileType::socket;
  if ((mode & kCharDevice) != 0) return FileType::char_device;
  return (mode & kDevice) != 0 ? FileType::block_device : FileType::file;
}

std::string decoded_base64(std::string text) {
  // Podman uses the URL-safe base64 alphabet.
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  text.append((4 - text.size() % 4) % 4, '=');
  return base64_decoded(text).value_or("");
}

std::string archive_target(const Container& container, const std::string& path) {
  return container.path() + "/archive?path=" + net::percent_encoded(path);
}

bool is_refusal(const Error& error) { return error.detail().field("status") != nullptr; }

/// The answer to a HEAD has no body, so the engine's message is read with a GET for the same path.
Awaitable<Error> with_words(Call& call, Container& container, std::string path, Error refused) {
  if (!is_refusal(refused)) co_return refused;
  net::HttpRequest request{.target = archive_target(container, path), .lasts = true};
  std::optional<Error> explained;
  try {
    co_await container.engine()->send(call, std::move(request));
  } catch (const Error& error) {
    explained = error;
  }
  co_return explained&& is_refusal(*explained) ? *explained : refused;
}

/// True for a path below a file, like "/etc/hosts/x": it cannot exist.
bool leads_through_file(const Error& refused) {
  return refused.code() == "docker.server" && refused.message().ends_with("not a directory");
}

/// nullopt: the path does not exist. A 404 may also mean that the container is missing, so that is checked.
Awaitable<std::optional<PathStat>> look(Call& call, Container& container, std::string path) {
  net::HttpRequest request{.method = "HEAD", .target = archive_target(container, path)};
  std::optional<std::string> encoded;
  std::optional<Error> refused;
  try {
    const auto answer = co_await container.engine()->send(call, std::move(request));
    const auto* header = answer->head().header("X-Docker-Container-Path-Stat");
    if (header != nullptr) encoded = *header;
  } catch (const Error& error) {
    if (error.code() != "docker.not_found") refused = error;
  }
  if (refused) {
    const Error explained = co_await with_words(call, container, path, *refused);
    if (leads_through_file(explained)) co_return std::nullopt;
    throw explained;
  }
  if (!encoded) {
    co_await container.inspect_text(call);
    co_return std::nullopt;
  }
  co_return parsed(container.engine()->name(), [&] { return json::read<PathStat>(decoded_base64(*encoded)); });
}

Error wrong_type(const Container& container, const std::string& path, const std::string& what) {
  return Error("docker.wrong_type", shown_path(path) + " in container " + container.name() + " is " + what)
      .on(container.engine()->name());
}

/// A path with all links resolved, and its status.
struct Found {
  std::string path;
  std::optional<PathStat> stat;
};

Awaitable<Found> follow(Call& call, Container& container, std::string path) {
  Found found{.path = std::move(path), .stat = {}};
  found.stat = co_await look(call, container, found.path);
  if (!found.stat || (found.stat->mode & kLink) == 0) co_return found;
  found.path = found.stat->link_target;
  found.stat = co_await look(call, container, found.path);
  co_return found;
}

FileInfo info_of(const PathStat& stat, const std::string& path) {
  FileInfo info;
  info.path = path;
  info.name = stat.name;
  info.type = type_of_mode(stat.mode);
  info.size = stat.size;
  info.mode = place::mode_text(permissions_of(stat.mode));
  info.modified = parse_timestamp(stat.mtime).value_or(0);
  if (info.type == FileType::link) info.target = stat.link_target;
  return info;
}

/// Reads the first entry of a path's archive, and nothing more. `rest` gets the bytes after its header.
Awaitable<TarEntry> first_entry(Call& call, Connection& engine, net::HttpAnswer& answer, std::string& rest) {
  TarEntry entry;
  for (;;) {
    try {
      if (const auto length = read_tar_entry(rest, entry)) {
        rest.erase(0, *length);
        co_return entry;
      }
    } catch (const std::invalid_argument& problem) {
      throw Error("docker.protocol", std::string("the engine's archive is broken: ") + problem.what());
    }
    const auto piece = co_await engine.read(call, answer);
    if (piece.empty()) throw Error("docker.protocol", "the engine's archive is empty").on(engine.name());
    rest += piece;
  }
}

/// A file to be replaced.
struct Replaced {
  std::uint32_t mode = 0;
  ArchivedOwner owner{};
};

Awaitable<Replaced> replaced_by(Call& call, Container& container, std::string path) {
  net::HttpRequest request{.target = archive_target(container, path), .lasts = true};
  const auto answer = co_await container.engine()->send(call, std::move(request));
  std::string rest;
  const auto entry = co_await first_entry(call, *container.engine(), *answer, rest);
  const bool by_podman = answer->head().header("Libpod-API-Version") != nullptr;
  co_return Replaced{.mode = entry.mode, .owner = {.uid = entry.uid, .gid = entry.gid, .by_podman = by_podman}};
}

std::pair<std::string, std::string> split(const std::string& path) {
  std::string_view trimmed = path;
  while (trimmed.size() > 1 && trimmed.ends_with('/')) trimmed.remove_suffix(1);
  const auto slash = trimmed.rfind('/');
  const auto folder = slash == 0 ? std::string("/") : std::string(trimmed.substr(0, slash));
  return {folder, std::string(trimmed.substr(slash + 1))};
}

Awaitable<void> put_entry(Call& call, Container& container, std::string folder, TarEntry entry, std::string content) {
  const std::string name = entry.name;
  net::HttpRequest request{.method = "PUT", .observes = false};
  request.target = archive_target(container, folder) + "&noOverwriteDirNonDir=1";
  request.headers = {{"Content-Type", "application/x-tar"}};
  entry.size = content.size();
  request.body = tar_header(entry);
  request.body += content;
  request.body.resize(request.body.size() + static_cast<std::size_t>(tar_padded(content.size()) - content.size()),
                      '\0');
  request.body += tar_end();
  std::optional<Error> failed;
  try {
    co_await container.engine()->ask(call, std::move(request));
    co_return;
  } catch (const Error& error) {
    failed = error;
  }
  if (failed->code() == "docker.server" && failed->message().contains("device or resource busy")) {
    const std::string path = (folder == "/" ? "" : folder) + "/" + name;
    throw Error("docker.conflict", shown_path(path) + " in container " + container.name() +
                                       " is a mount point, so the engine cannot replace it, and nothing was "
                                       "changed: let a program in the container write it, or change it at its source "
                                       "and restart the container")
        .on(container.engine()->name())
        .with(failed->detail());
  }
  if (failed->code() != "docker.not_found") throw *failed;
  co_await container.inspect_text(call);
  throw Error("docker.not_found",
              "the directory " + shown_path(folder) + " does not exist in container " + container.name())
      .on(container.engine()->name())
      .with(failed->detail());
}

std::int64_t seconds_now() {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

/// The numbers for `owner` and `group`.
template <class Options>
Awaitable<place::Owner> wanted_owner(Call& call, std::shared_ptr<Container> container, const Options& options) {
  place::Accounts accounts{.read =
                               [container](Call& reading, std::string path) {
                                 return container->read_file(reading, std::move(path), ReadFileOptions());
                               },
                           .place = "container " + container->name(),
                           .target = container->engine()->name(),
                           .unknown_code = "docker.user_unknown"};
  co_return co_await place::find_owner(call, options.owner, options.group, std::move(accounts));
}

/// Creates the missing directories above a path.
Awaitable<void> make_parents(Call& call, Container& container, std::string folder) {
  std::vector<std::string> missing;
  while (folder != "/") {
    const auto there = co_await look(call, container, folder);
    if (there) break;
    missing.push_back(folder);
    folder = split(folder).first;
  }
  for (; !missing.empty(); missing.pop_back()) {
    auto [above, name] = split(missing.back());
    TarEntry entry{.name = name + "/", .type = '5', .mode = 0755, .mtime = seconds_now()};
    co_await put_entry(call, container, above, std::move(entry), {});
  }
}

Error file_too_large(const Container& container, const std::string& path, std::uint64_t size,
                     const ReadFileOptions& options) {
  return Error("docker.too_large", shown_path(path) + " in container " + container.name() + " has " +
                                       std::to_string(size) + " bytes; raise max_size (" +
                                       format_size(options.max_size) + ") to read it into memory")
      .on(container.engine()->name());
}

/// Reads a file as the container's programs see it. nullopt: that is not possible, and the engine has to read it.
Awaitable<std::optional<std::string>> read_inside(Call& call, Container& container, std::string path,
                                                  ReadFileOptions options) {
  Command command;
  command.argv = {"cat", "--", path};
  RunOptions reading;
  reading.as_user = "0";
  reading.env.emplace("LC_ALL", std::string("C"));
  reading.max_output = options.max_size;
  CommandResult result;
  try {
    result = co_await container.run(call, std::move(command), std::move(reading));
  } catch (const Error& error) {
    // The error for a missing `cat` depends on the engine.
    const auto& code = error.code();
    if (code != "docker.exit" && code != "docker.not_found" && code != "docker.not_running" && code != "docker.server")
      throw;
    const auto complaint = text_field(error.detail(), "stderr");
    if (complaint.starts_with("cat: ") && complaint.ends_with("No such file or directory\n"))
      throw no_such_path(container, path);
    co_return std::nullopt;
  }
  if (result.output_dropped > 0)
    throw file_too_large(container, path, result.output.size() + result.output_dropped, options);
  co_return std::move(result.output);
}

}  // namespace

void check_path(const std::string& path) {
  if (!path.starts_with('/'))
    throw Error("usage.argument", "path is " + describe(Value(path)) + "; a path in a container begins with /");
  if (path.contains('\0')) throw Error("usage.argument", "path has a NUL byte, which no path can have");
}

Awaitable<std::optional<std::string>> link_target(Call& call, Container& container, std::string path) {
  const auto stat = co_await look(call, container, path);
  if (!stat || (stat->mode & kLink) == 0) co_return std::nullopt;
  co_return stat->link_target;
}

Awaitable<bool> is_empty_file(Call& call, Container& container, std::string path) {
  const auto found = co_await follow(call, container, std::move(path));
  co_return found.stat&& type_of_mode(found.stat->mode) == FileType::file&& found.stat->size == 0;
}

Error no_such_path(const Container& container, const std::string& path) {
  return Error("docker.not_found", shown_path(path) + " does not exist in container " + container.name())
      .on(container.engine()->name())
      .with(value_of(EngineRefusal{.status = 404, .message = {}, .request = "HEAD " + container.path() + "/archive"}));
}

Awaitable<std::string> Container::read_file(Call& call, std::string path, ReadFileOptions options) {
  check_path(path);
  const auto binds = co_await refuse_in_memory(call, *this, path);
  const auto found = co_await follow(call, *this, path);
  if (binds.contain(found.path) && (!found.stat || type_of_mode(found.stat->mode) == FileType::file)) {
    std::optional<std::string> inside;
    if (!binds.is_paused) inside = co_await read_inside(call, *this, path, options);
    if (inside) co_return std::move(*inside);
    // Files in a mounted directory are the same for both, unless that whole directory was replaced, which is rare.
    if (std::ranges::contains(binds.destinations, found.path)) {
      log(Level::warn, shown_path(path) + " in container " + name_ +
                           " is read at its source on the host, because `cat` in the container cannot read it. If it "
                           "was replaced there, the container has the old file until it is restarted");
    }
  }
  if (!found.stat) throw no_such_path(*this, path);
  if (type_of_mode(found.stat->mode) == FileType::directory) throw wrong_type(*this, path, "a directory, not a file");
  net::HttpRequest request{.target = archive_target(*this, found.path)};
  const auto answer = co_await engine_->send(call, std::move(request));
  std::string content;
  const auto entry = co_await first_entry(call, *engine_, *answer, content);
  if (entry.type != '0') throw wrong_type(*this, path, "not a regular file");
  if (entry.size > options.max_size.bytes) throw file_too_large(*this, path, entry.size, options);
  content.reserve(static_cast<std::size_t>(entry.size));
  // Read to the end of the archive, so that the connection can be reused.
  for (;;) {
    const auto piece = co_await engine_->read(call, *answer);
    if (piece.empty()) break;
    if (content.size() < entry.size) content += piece;
  }
  if (content.size() < entry.size)
    throw Error("docker.protocol", "the engine's archive ends in the middle of the file").on(engine_->name());
  content.resize(static_cast<std::size_t>(entry.size));
  co_return content;
}

Awaitable<void> Container::write_file(Call& call, std::string path, std::string content, WriteFileOptions options) {
  check_path(path);
  co_await refuse_in_memory(call, *this, path);
  TarEntry entry;
  entry.mode = options.mode ? place::parse_mode(*options.mode) : options.new_file_mode;
  const auto found = co_await follow(call, *this, path);
  if (found.stat && type_of_mode(found.stat->mode) != FileType::file) {
    throw wrong_type(*this, path, "not a regular file");
  }
  std::optional<ArchivedOwner> owner_before;
  if (found.stat) {
    const auto before = co_await replaced_by(call, *this, found.path);
    if (!options.mode) entry.mode = before.mode;
    owner_before = before.owner;
  }
  const auto wanted = co_await wanted_owner(call, shared_from_this(), options);
  const auto owner = co_await owner_to_write(call, *this, found.path, owner_before, wanted.uid, wanted.gid);
  entry.uid = owner.uid;
  entry.gid = owner.gid;
  entry.mtime = seconds_now();
  auto [folder, name] = split(found.path);
  if (name.empty()) throw wrong_type(*this, path, "a directory, not a file");
  entry.name = name;
  if (options.parents) co_await make_parents(call, *this, folder);
  co_await put_entry(call, *this, folder, std::move(entry), std::move(content));
}

Awaitable<FileInfo> Container::stat(Call& call, std::string path, StatOptions options) {
  check_path(path);
  co_await refuse_in_memory(call, *this, path);
  auto stat = co_await look(call, *this, path);
  if (!stat) throw no_such_path(*this, path);
  if (options.follow && (stat->mode & kLink) != 0) {
    const std::string target = stat->link_target;
    stat = co_await look(call, *this, target);
    if (!stat) throw no_such_path(*this, target);
  }
  co_return info_of(*stat, path);
}

Awaitable<std::optional<FileInfo>> Container::exists(Call& call, std::string path) {
  check_path(path);
  co_await refuse_in_memory(call, *this, path);
  const auto found = co_await follow(call, *this, path);
  if (!found.stat) co_return std::nullopt;
  co_return info_of(*found.stat, path);
}

Awaitable<void> Container::mkdir(Call& call, std::string path, MkdirOptions options) {
  check_path(path);
  co_await refuse_in_memory(call, *this, path);
  TarEntry entry{.type = '5', .mode = options.mode ? place::parse_mode(*options.mode) : 0755};
  const auto found = co_await follow(call, *this, path);
  if (found.stat && type_of_mode(found.stat->mode) != FileType::directory) {
    throw wrong_type(*this, path, "an existing file, not a directory");
  }
  const auto wanted = co_await wanted_owner(call, shared_from_this(), options);
  if (found.stat) {
    bool differs = options.mode && permissions_of(found.stat->mode) != entry.mode;
    if (!differs && (wanted.uid || wanted.gid)) {
      const auto now = co_await replaced_by(call, *this, found.path);
      const auto kept = co_await owner_to_write(call, *this, found.path, now.owner, std::nullopt, std::nullopt);
      const auto given = co_await owner_to_write(call, *this, found.path, now.owner, wanted.uid, wanted.gid);
      differs = kept.uid != given.uid || kept.gid != given.gid;
    }
    if (!differs) co_return;
    throw Error("docker.conflict", shown_path(path) + " exists in container " + name_ +
                                       " with another mode, owner or group; use chmod, or run chown")
        .on(engine_->name());
  }
  const auto owner = co_await owner_to_write(call, *this, found.path, std::nullopt, wanted.uid, wanted.gid);
  entry.uid = owner.uid;
  entry.gid = owner.gid;
  auto [folder, name] = split(found.path);
  entry.name = name + "/";
  entry.mtime = seconds_now();
  if (options.parents) co_await make_parents(call, *this, folder);
  co_await put_entry(call, *this, folder, std::move(entry), {});
}

}  // namespace opshost::docker
