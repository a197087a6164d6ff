#pragma once
// What requests are about, and the requests themselves: reads, dry runs, changes, watches.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/k8s/connection.hpp"
#include "bindings/k8s/document.hpp"
#include "bindings/k8s/list_parts.hpp"
#include "host/runtime/base/value.hpp"
#include "host/runtime/fiber/stream.hpp"
#include "host/runtime/json/document.hpp"

namespace opshost::k8s {

/// A cluster, or an object in it. bindings/k8s/lua keeps what else is known of it.
class Object {
 public:
  Object(std::shared_ptr<Connection> connection, std::string subject, std::string path)
      : connection_(std::move(connection)), subject_(std::move(subject)), path_(std::move(path)) {}

  /// For plans and the journal: "cluster prod-a > namespace shop in prod-a > deployment web".
  [[nodiscard]] const std::string& subject() const { return subject_; }
  /// "/apis/apps/v1/namespaces/shop/deployments/web"; to create an object, that of its kind.
  [[nodiscard]] const std::string& path() const { return path_; }
  /// Which object of that name is meant: the server takes changes of no other one. Empty: whoever has the name.
  [[nodiscard]] const std::string& uid() const { return uid_; }
  void set_uid(std::string uid) { uid_ = std::move(uid); }
  /// For a pod: its node runs it with Docker, which may drop the end of a program's output.
  [[nodiscard]] bool runs_on_docker() const { return runs_on_docker_; }
  void set_runs_on_docker() { runs_on_docker_ = true; }
  [[nodiscard]] const std::shared_ptr<Connection>& connection() const { return connection_; }
  [[nodiscard]] const std::optional<Duration>& default_timeout() const { return connection_->default_timeout(); }
  [[nodiscard]] ListParts& list_parts() { return list_parts_; }

 private:
  std::shared_ptr<Connection> connection_;
  std::string subject_;
  std::string path_;
  std::string uid_;
  bool runs_on_docker_ = false;
  ListParts list_parts_;
};

// The kinds of handles that scripts see; pod.hpp has the other one.
struct Cluster : Object {
  using Object::Object;
  /// Objects of the cluster go on with new connections.
  void close() { connection()->close_idle(); }
};
struct Workload : Object {
  using Object::Object;
};
struct Node : Object {
  using Object::Object;
};

struct Metadata {
  std::optional<std::string> name{};
  std::optional<std::string> in{};
  std::optional<std::string> uid{};
  std::optional<std::string> resource_version{};
  std::optional<std::string> deletion_timestamp{};
};
OPSHOST_RECORD(Metadata, "Of an object", (name, ""), (in, "", named("namespace")), (uid, ""), (resource_version, ""),
               (deletion_timestamp, ""))
struct Identity {
  Metadata metadata{};
};
OPSHOST_RECORD(Identity, "Who an object is", (metadata, ""))

/// The body of a change. Where a script passes a whole manifest, plans show only its name; the journal has it as a
/// note.
struct Manifest {
  std::string json{};
  Value shown{};       ///< without secrets
  std::string name{};  ///< "the manifest of deployment web"
  [[nodiscard]] const std::string& subject() const { return name; }
};
struct Body {
  std::shared_ptr<const Manifest> manifest;
};

struct ReadOptions {
  std::string accept = "application/json";
  std::optional<std::string> continue_from{};
  bool keep_nulls = false;
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(ReadOptions, "How to read", (accept, "the wanted form"),
               (continue_from, "for a list: the `continue` of its previous part"),
               (keep_nulls, "true: a null is ops.null, not an absent field"), (timeout, "timeout"))

struct ChangeOptions {
  std::optional<std::string> manager{};
  std::optional<bool> force{};
  std::optional<std::string> lists{};
  std::optional<bool> keep_nulls{};
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(ChangeOptions, "How to change", (manager, "the owner of the fields"),
               (force, "true: take fields from other owners"), (lists, "\"merge\": merge lists by their keys"),
               (keep_nulls, "for a dry run: as for a read"), (timeout, "timeout"))

struct Written {
  std::optional<std::string> name{};
  std::optional<std::string> in{};
  std::optional<std::string> uid{};
  std::optional<std::string> resource_version{};
  std::optional<std::string> deletion_timestamp{};
  bool created = false;
  std::vector<std::string> warnings{};
};
OPSHOST_RECORD(Written, "The result of a change", (name, "the object"), (in, "its namespace", named("namespace")),
               (uid, "its uid"), (resource_version, "its version"),
               (deletion_timestamp, "set while it is being deleted"), (created, "true: it is new"),
               (warnings, "headers `Warning`"))

Awaitable<Document> get(Call& call, std::shared_ptr<Object> object, std::string path, ReadOptions options);
/// The documents of a watch, one a line.
Awaitable<Stream<json::Document>> follow(Call& call, std::shared_ptr<Object> object, std::string path,
                                         ReadOptions options);
/// The lines of a log.
Awaitable<Stream<std::string>> lines(Call& call, std::shared_ptr<Object> object, std::string path, ReadOptions options);

/// Makes a change as a dry run and returns what the object would be. `verb` is the name of a function below, but no
/// deletion or eviction.
Awaitable<Document> preview(Call& call, std::shared_ptr<Object> object, std::string verb, Body body,
                            ChangeOptions options);

// Changes. Plans and journals have them under these names.
Awaitable<Written> set(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);
Awaitable<Written> patch(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);
Awaitable<Written> apply(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);
Awaitable<Written> replace(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);
Awaitable<Written> create(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);
Awaitable<Written> restart(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);
Awaitable<Written> evict(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);
Awaitable<Written> delete_object(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options);

}  // namespace opshost::k8s
