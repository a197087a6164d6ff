#pragma once
// One container of an engine.
#include <memory>
#include <string>
#include <vector>

#include "bindings/common/files.hpp"
#include "bindings/docker/container/actions.hpp"
#include "bindings/docker/container/status.hpp"
#include "bindings/docker/engine/connection.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/fiber/stream.hpp"
#include "host/runtime/json/document.hpp"

namespace opshost::docker {

struct RunOptions;       // exec.hpp
struct CommandResult;    // exec.hpp
struct LogOptions;       // logs.hpp
struct LogLine;          // logs.hpp
struct RecreateOptions;  // recreate.hpp
// files.hpp
struct FileInfo;
using place::MkdirOptions;
using place::WriteFileOptions;
// file_commands.hpp
struct ListFilesOptions;
struct DeletePathOptions;

class Container : public std::enable_shared_from_this<Container> {
 public:
  Container(std::shared_ptr<Connection> engine, std::string id, std::string name)
      : engine_(std::move(engine)), id_(std::move(id)), name_(std::move(name)) {}

  [[nodiscard]] std::string subject() const;
  [[nodiscard]] std::string lasting_subject() const;
  [[nodiscard]] const std::string& id() const { return id_; }
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::optional<Duration> default_timeout() const { return engine_->default_timeout(); }
  [[nodiscard]] const std::shared_ptr<Connection>& engine() const { return engine_; }

  // All of these functions may throw what Connection throws. docker.not_found suggests similar names.
  Awaitable<json::Document> inspect(Call& call);
  Awaitable<json::Document> stats(Call& call);
  Awaitable<ContainerStatus> status(Call& call);
  Awaitable<void> start(Call& call);
  Awaitable<void> stop(Call& call, StopOptions options);
  Awaitable<void> restart(Call& call, StopOptions options);
  Awaitable<void> kill(Call& call, KillOptions options);
  Awaitable<void> pause(Call& call);
  Awaitable<void> unpause(Call& call);
  Awaitable<void> rename(Call& call, std::string name);
  Awaitable<void> update(Call& call, UpdateOptions options);
  Awaitable<void> delete_container(Call& call, DeleteOptions options);
  /// Also throw wait.timeout with a WaitSeen.
  Awaitable<ContainerStatus> wait_exited(Call& call, WaitOptions options);
  Awaitable<ContainerStatus> wait_running(Call& call, WaitOptions options);
  /// Throws docker.no_healthcheck if the container has no health check.
  Awaitable<ContainerStatus> wait_healthy(Call& call, WaitOptions options);

  /// Described in exec.hpp, logs.hpp and recreate.hpp.
  Awaitable<CommandResult> run(Call& call, Command command, RunOptions options);
  Awaitable<Stream<LogLine>> logs(Call& call, LogOptions options);
  Awaitable<std::shared_ptr<Container>> recreate(Call& call, RecreateOptions options);

  /// Paths are absolute. The container need not run.
  Awaitable<std::string> read_file(Call& call, std::string path, place::ReadFileOptions options);
  /// Not atomic, unlike local.write_file: the engine deletes the old file and then writes the new one.
  Awaitable<void> write_file(Call& call, std::string path, std::string content, WriteFileOptions options);
  Awaitable<FileInfo> stat(Call& call, std::string path, place::StatOptions options);
  Awaitable<std::optional<FileInfo>> exists(Call& call, std::string path);
  Awaitable<void> mkdir(Call& call, std::string path, MkdirOptions options);
  /// These functions need a running container with the usual programs: file_commands.hpp.
  Awaitable<std::vector<FileInfo>> list(Call& call, std::string path, ListFilesOptions options);
  Awaitable<std::string> checksum(Call& call, std::string path, place::ChecksumOptions options);
  Awaitable<void> chmod(Call& call, std::string path, std::string mode);
  Awaitable<void> delete_path(Call& call, std::string path, DeletePathOptions options);

  /// The engine's description of the container, as JSON text.
  Awaitable<std::string> inspect_text(Call& call);
  /// Sends a request for an `action` of the container. For a 404 it suggests similar names, but only if the container
  /// itself is missing: engines also answer 404 for a missing network or another container.
  Awaitable<std::string> act(Call& call, std::string action, std::string body = {});
  /// Its path in the API: "/containers/<id>".
  [[nodiscard]] std::string path() const;
  /// From now on, `run` starts programs directly.
  void set_lacks_shell() { lacks_shell_ = true; }

 private:
  /// The error for a 404 to a change.
  Awaitable<Error> missing(Call& call, Error refused);
  /// Throws docker.api_version if an engine of this version would ignore the new `cpus` after a restart of the
  /// container.
  Awaitable<void> check_cpus(Call& call, int version);

  std::shared_ptr<Connection> engine_;
  std::string id_;
  std::string name_;
  bool lacks_shell_ = false;
};

/// The container with this name or id. Throws docker.not_found with similar names, docker.ambiguous.
Awaitable<std::shared_ptr<Container>> find_container(Call& call, std::shared_ptr<Connection> engine, std::string name);
/// "no container web-1; did you mean web-01?", with the engine's answer as its detail.
Awaitable<Error> container_not_found(Call& call, std::shared_ptr<Connection> engine, std::string name, Error refused);

}  // namespace opshost::docker
