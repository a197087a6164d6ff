// Declares the requests. What scripts see is declared in bindings/k8s/lua/init.lua and bindings/k8s/lua.
#include <algorithm>

#include "bindings/k8s/known_clusters.hpp"
#include "bindings/k8s/object.hpp"
#include "bindings/k8s/pod.hpp"
#include "bindings/k8s/program.hpp"
#include "bindings/k8s/shard.hpp"
#include "bindings/net/no_proxy.hpp"
#include "host/cli/binding.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/json/from_lua.hpp"
#include "host/runtime/json/to_lua.hpp"

namespace opshost {
template <>
struct TypeOf<k8s::Body> {
  static const Type& get() { return detail::plain_type(Kind::any); }
};
}  // namespace opshost

namespace opshost::lua {

/// A table, which is written as JSON with its secrets, or a Manifest.
template <>
struct Convert<k8s::Body> {
  static bool read(lua_State* state, int index, k8s::Body& out, Mismatch& mismatch) {
    if (lua_isnoneornil(state, index)) return true;
    Mismatch ignored;
    std::shared_ptr<k8s::Manifest> manifest;
    if (lua_type(state, index) == LUA_TUSERDATA &&
        Convert<std::shared_ptr<k8s::Manifest>>::read(state, index, manifest, ignored)) {
      out.manifest = std::move(manifest);
      return true;
    }
    const int top = lua_gettop(state);
    try {
      const json::WriteOptions options{.reveals_secrets = true};
      out.manifest = std::make_shared<k8s::Manifest>(k8s::Manifest{.json = json::write_json(state, index, options)});
      return true;
    } catch (const PlanUnknown& unknown) {
      lua_settop(state, top);  // it was thrown in the middle of a table
      mismatch.got = unknown.label;
      mismatch.plan_unknown = true;
      return false;
    }
  }
};

}  // namespace opshost::lua

namespace opshost::k8s {

namespace {

using namespace lua;

std::shared_ptr<Cluster> open(Server server) {
  std::string subject = "cluster " + server.cluster;
  return std::make_shared<Cluster>(std::make_shared<Connection>(std::move(server)), std::move(subject), "");
}

template <class T>
std::shared_ptr<T> within(const std::shared_ptr<Object>& cluster, std::string subject, std::string path) {
  return std::make_shared<T>(cluster->connection(), std::move(subject), std::move(path));
}

void identify(const std::shared_ptr<Object>& object, std::string uid) { object->set_uid(std::move(uid)); }
void note_docker(const std::shared_ptr<Object>& pod) { pod->set_runs_on_docker(); }

void renew_with(const std::shared_ptr<Object>& cluster, Callback<bool> renew) {
  cluster->connection()->renew_with(std::move(renew));
}

void use_token(const std::shared_ptr<Object>& cluster, std::optional<Secret> token) {
  cluster->connection()->use_token(std::move(token).value_or(Secret()));
}

void use_certificate(const std::shared_ptr<Object>& cluster, std::string certificate, std::string from, Secret key) {
  cluster->connection()->use_certificate(std::move(certificate), std::move(from), std::move(key));
}

std::shared_ptr<Manifest> manifest(const Body& content, Any shown, std::string name) {
  return std::make_shared<Manifest>(
      Manifest{.json = content.manifest->json, .shown = std::move(shown), .name = std::move(name)});
}

/// The value of a Secret; nullopt: not base64. `redacted`: it is a password, which nothing may show; other values are
/// ordinary words, such as names of users.
std::optional<Secret> open_secret(const std::string& text, std::string origin, bool redacted) {
  auto value = base64_decoded(text);
  if (!value) return std::nullopt;
  if (redacted) return Secret(std::move(*value), std::move(origin));
  const UnregisteredSecrets scope;
  return Secret(std::move(*value), std::move(origin));
}
// Not registered for redaction: its value in base64 is redacted together with the secret itself.
Secret to_base64(const Secret& secret) {
  const UnregisteredSecrets scope;
  return {base64_encoded(secret.reveal()), secret.origin()};
}

/// {id, file}, or nil.
std::optional<std::vector<std::string>> known(const std::string& name, const std::optional<std::string>& id) {
  const auto cluster = known_cluster(name, id);
  if (!cluster) return std::nullopt;
  return std::vector<std::string>{cluster->id, cluster->file};
}

void drop(ValueMap& fields, std::initializer_list<std::string_view> names) {
  std::erase_if(fields, [&names](const auto& field) { return std::ranges::contains(names, field.first); });
}

ValueMap* map_in(ValueMap& fields, std::string_view name) {
  const auto found =
      std::find_if(fields.begin(), fields.end(), [&name](const auto& field) { return field.first == name; });
  return found == fields.end() ? nullptr : found->second.get_if<ValueMap>();
}

/// What a saved plan compares of a manifest: not what the server writes, nor what each run writes anew (create.lua).
std::string content_of(const Manifest& manifest) {
  Value shown = manifest.shown;
  if (auto* fields = shown.get_if<ValueMap>()) {
    drop(*fields, {"status", "preconditions"});
    if (auto* metadata = map_in(*fields, "metadata")) {
      drop(*metadata, {"name", "generateName", "resourceVersion", "generation", "managedFields"});
      if (auto* annotations = map_in(*metadata, "annotations")) {
        drop(*annotations, {"opshost/change"});
        if (annotations->empty()) drop(*metadata, {"annotations"});
      }
    }
  }
  return json_text(journal::to_journal_form(shown));
}

template <class T>
HandleBuilder<T> declare_handle(Module& module, const char* name, const char* doc) {
  const auto subject = static_cast<const std::string& (T::*)() const>(&T::subject);
  auto handle = module.type<T>(name, doc, subject);
  handle.template also<Object>();
  return handle;
}

void declare_pod(Module& module) {
  declare_handle<Pod>(module, "Pod", "A pod. `mysql`, `http` and `zk` take it as `via` to reach its ports")
      .also<net::Route>()
      .observe("forward", forward_port, {{"options", "which port"}},
               "Forward a local port to a port of the pod, for other programs, until the forward is closed",
               Raises{"k8s.local_port", "k8s.not_running", "k8s.not_found", "k8s.forbidden", "k8s.unreachable"},
               Reach::nothing);
  module
      .type<Forward>("Forward", "A local port that is forwarded to a pod",
                     static_cast<std::string (Forward::*)() const>(&Forward::subject))
      .closes(&Forward::close)
      .observe("port", static_cast<std::int64_t (Forward::*)() const>(&Forward::port), {}, "The local port");
}

void declare_requests(HandleBuilder<Object> object) {
  const std::initializer_list<Param> read{{"path"}, {"options"}};
  const std::initializer_list<Param> write{{"fields"}, {"options"}};
  object.observe("get", get, read, "Read what only changes of the object itself alter", Hidden{})
      .observe("read", get, read, "Read what controllers and nodes alter", Hidden{}, Reach::servers)
      .observe("show", get, read, "Read what no decision depends on", Hidden{}, Reach::nothing)
      .observe("follow", follow, read, "Watch objects", Hidden{}, Reach::servers)
      .observe("lines", lines, read, "Read a log", Hidden{}, Reach::servers)
      .observe("preview", preview, {{"verb"}, {"fields"}, {"options"}}, "Make a change as a dry run", Hidden{},
               Reach::nothing)
      .change("set", set, write, "Merge fields", Says{"change the {kind} {self}: {fields}"}, Hidden{}, Repeatable{},
              Reach::servers)
      .change("patch", patch, write, "Apply a JSON patch", Says{"patch the {kind} {self}: {fields}"}, Hidden{},
              Reach::servers)
      .change("apply", apply, write, "Apply fields as their owner", Says{"apply the manifest of the {kind} {self}"},
              Hidden{}, Repeatable{}, Reach::servers)
      .change("replace", replace, write, "Replace the document", Says{"rewrite the {kind} {self}"}, Hidden{},
              Repeatable{}, Reach::servers)
      // bindings/k8s/lua/changes/noted.lua sends the same name and the same time again.
      .change("create", create, write, "Create the object", Says{"create the {kind} {self}"}, Hidden{}, Repeatable{},
              Reach::servers)
      .change("restart", restart, write, "Replace the pods of a workload", Says{"restart the {kind} {self}"}, Hidden{},
              Repeatable{}, Reach::servers)
      .change("evict", evict, write, "Evict a pod", Says{"evict the {kind} {self}"}, Hidden{}, Repeatable{},
              Reach::servers)
      .destroy("delete", delete_object, write, "Delete the object", Says{"delete the {kind} {self}"}, Hidden{},
               Repeatable{}, Reach::servers)
      .observe("ask", run_program, {{"command"}, {"options"}}, "Run a program that only reads", Hidden{},
               Reach::anything)
      .change("run", run_program, {{"command"}, {"options"}}, "Run a program",
              Says{"run {command} in the {kind} {self}[ in its container {container}]"
                   "[, saving its stdout in {stdout_file} on this machine]"},
              Hidden{}, Reach::anything, Checks{&check_program})
      // Its journal keeps a shard from doing anything twice.
      .change("serve", serve_shard, {{"shard"}, {"options"}}, "Run a shard of a fleet",
              Says{"run a shard in the {kind} {self}"}, Hidden{}, Repeatable{}, Reach::anything);
}

std::shared_ptr<Shard> new_shard(Assignment assignment) { return std::make_shared<Shard>(std::move(assignment)); }
void tell_shard(const std::shared_ptr<Shard>& shard, const std::string& word) { shard->tell(word); }

void declare_shards(Module& module) {
  module.hidden_type<Shard>("Shard");
  handle_class<Shard>().subject = [](const void* object) { return static_cast<const Shard*>(object)->subject(); };
  const Touches nothing{gate::kTouchesNothing};
  module.observe("shard", new_shard, {{"assignment"}}, "One process of a shard", Hidden{}, nothing)
      .observe("tell_shard", tell_shard, {{"shard"}, {"word"}}, "Send it a message", Hidden{}, nothing);
}

void declare(Module& module) {
  module.subject("cluster");
  // `via` refers to ssh's handle, which is undeclared in a build without ssh.
  if (auto& way = handle_class<net::Route>().type; way.doc.empty())
    way.doc = "An ssh connection, as a route to a network";
  module.hidden_type<Manifest>("Manifest");
  handle_class<Manifest>().subject = [](const void* object) { return static_cast<const Manifest*>(object)->subject(); };
  handle_class<Manifest>().content = [](const void* object) {
    return content_of(*static_cast<const Manifest*>(object));
  };
  declare_shards(module);
  declare_requests(module.type<Object>("Object", "An object of a cluster", &Object::subject));
  declare_handle<Cluster>(module, "Cluster", "A Kubernetes cluster").closes(&Cluster::close);
  declare_handle<Workload>(module, "Workload", "A Deployment, StatefulSet or DaemonSet");
  declare_pod(module);
  declare_handle<Node>(module, "Node", "A node of a cluster");
  const Touches nothing{gate::kTouchesNothing};
  module.observe("open", open, {{"server"}}, "A handle for a server; it connects on first use", Hidden{}, nothing)
      .observe("object", within<Object>, {{"cluster"}, {"subject"}, {"path"}}, "A handle", Hidden{}, nothing)
      .observe("cluster", within<Cluster>, {{"cluster"}, {"subject"}, {"path"}}, "A handle", Hidden{}, nothing)
      .observe("workload", within<Workload>, {{"cluster"}, {"subject"}, {"path"}}, "A handle", Hidden{}, nothing)
      .observe("pod", within<Pod>, {{"cluster"}, {"subject"}, {"path"}}, "A handle", Hidden{}, nothing)
      .observe("node", within<Node>, {{"cluster"}, {"subject"}, {"path"}}, "A handle", Hidden{}, nothing)
      .observe("manifest", manifest, {{"content"}, {"shown"}, {"name"}}, "The body of a change", Hidden{}, nothing)
      .observe("identify", identify, {{"object"}, {"uid"}}, "Which object of its name a handle is for", Hidden{},
               nothing)
      .observe("note_docker", note_docker, {{"pod"}}, "The node runs this pod with Docker", Hidden{}, nothing)
      .observe("renew_with", renew_with, {{"cluster"}, {"renew"}}, "How requests without Lua get valid credentials",
               Hidden{}, nothing)
      .observe("use_token", use_token, {{"cluster"}, {"token"}}, "The token of further requests", Hidden{}, nothing)
      .observe("use_certificate", use_certificate, {{"cluster"}, {"certificate"}, {"from"}, {"key"}},
               "The client certificate of new connections", Hidden{}, nothing)
      .observe("open_secret", open_secret, {{"text"}, {"origin"}, {"redacted"}}, "A value in base64", Hidden{}, nothing)
      .observe("to_base64", to_base64, {{"secret"}}, "A secret with the text in base64", Hidden{}, nothing)
      .observe("bypasses_proxy", net::bypasses_proxy, {{"list"}, {"host"}, {"port"}}, "Whether NO_PROXY has a server",
               Hidden{}, nothing)
      .observe("known", known, {{"name"}, {"id"}}, "The id that a name had before, and where that is written down",
               Hidden{}, nothing);
}

}  // namespace

cli::Binding binding() { return {.modules = {{"k8s", "Kubernetes: objects, rollouts, pods and nodes", declare}}}; }

}  // namespace opshost::k8s
