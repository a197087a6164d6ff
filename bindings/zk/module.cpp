#include <zookeeper/zookeeper_version.h>

#include "bindings/zk/changes.hpp"
#include "bindings/zk/command.hpp"
#include "bindings/zk/delete_tree.hpp"
#include "bindings/zk/four_letters.hpp"
#include "bindings/zk/lock.hpp"
#include "bindings/zk/parts.hpp"
#include "bindings/zk/path.hpp"
#include "bindings/zk/permissions.hpp"
#include "bindings/zk/transaction.hpp"
#include "host/cli/binding.hpp"

namespace opshost::zk {

namespace {

using namespace lua;

const Raises kAnyRaises{"zk.unreachable", "zk.session_expired", "zk.auth_failed", "zk.tls", "zk.server"};
const Raises kReads{"zk.not_found", "zk.no_auth"};
const Raises kWrites{"zk.not_found", "zk.no_auth", "zk.connection_lost", "zk.read_only"};

// Functions of operations.hpp, with defaults for what scripts may leave out.
Awaitable<std::string> create(Call& call, SessionPtr session, std::string path, std::optional<std::string> data,
                              CreateOptions options) {
  return create_node(call, std::move(session), std::move(path), std::move(data).value_or(""), std::move(options));
}
Awaitable<void> ensure_path_as_asked(Call& call, SessionPtr session, std::string path, PathOptions options) {
  return ensure_path(call, std::move(session), std::move(path), std::move(options.acl));
}
Awaitable<void> sync_path(Call& call, SessionPtr session, std::optional<std::string> path) {
  return sync(call, std::move(session), std::move(path).value_or("/"));
}

constexpr Checks kChecksPath{[](const std::string& path, const auto&...) { check_path(path); }};

void check_set_acl(const std::string& path, const Acl& acl, const SetOptions&) {
  check_path(path);
  const LibraryAcl checks_entries(acl);
}

void check_create(const std::string& path, const std::optional<std::string>&, const CreateOptions& options) {
  check_path(path, options.sequential);
  const LibraryAcl checks_entries(options.acl.value_or(AclPreset::open));
}

void declare_reading(HandleBuilder<Session>& client) {
  client
      .observe("get", get_node, {{"path", "the node"}}, "Read a node: its data, versions and times", kReads, kAnyRaises,
               TouchesPath{1})
      .observe("find_node", find_node, {{"path", "the node"}}, "Read a node that may not exist", Raises{"zk.no_auth"},
               kAnyRaises, Returns{"nil if it does not exist"}, TouchesPath{1})
      .observe("exists", node_exists, {{"path", "the node"}}, "Check whether a node exists", Raises{"zk.no_auth"},
               kAnyRaises, Returns{"its versions and times; nil if it does not exist"}, TouchesPath{1})
      .observe("children", get_children, {{"path", "the node"}}, "List the names of a node's children, sorted", kReads,
               kAnyRaises, TouchesPath{1})
      .observe("acl", get_acl, {{"path", "the node"}}, "Read a node's access list (ACL)", kReads, kAnyRaises,
               TouchesPath{1})
      .observe("watch", watch_node, {{"path", "the node"}, {"options", "watch the node or its children"}},
               "Watch a node or its children: the current state first, then each change, also after a reconnect",
               kReads, kAnyRaises, TouchesPath{1})
      .observe("contenders", contenders_of, {{"path", "the lock's node"}},
               "List who holds a lock and who waits for it, in order", Raises{"zk.no_auth"}, kAnyRaises, TouchesPath{1})
      .observe("sync", sync_path, {{"path", "a node; default \"/\""}},
               "Make the connected server catch up with the leader: later reads are at least as new as this call",
               kAnyRaises, Reach::nothing);
}

void declare_writing(HandleBuilder<Session>& client) {
  client
      .change("set", set_node, {{"path", "the node"}, {"data", "the new data"}, {"options", "a version to require"}},
              "Set a node's data", Says{"set the node {path} to {data}"}, Repeatable{}, kWrites,
              Raises{"zk.bad_version", "zk.too_large"}, kAnyRaises, TouchesPath{1}, kChecksPath)
      .change("set_acl", set_acl,
              {{"path", "the node"}, {"acl", "the new access list"}, {"options", "a version to require"}},
              "Set a node's access list (ACL)", Says{"set the access list of the node {path}"}, Repeatable{}, kWrites,
              Raises{"zk.bad_version", "zk.invalid_acl"}, kAnyRaises, TouchesPath{1}, Checks{&check_set_acl})
      .change("create", create,
              {{"path", "the node"}, {"data", "the data; default empty"}, {"options", "the kind of node"}},
              "Create a node", Says{"create the node {path}[ with {data}]"}, kWrites,
              Raises{"zk.exists", "zk.ephemeral_parent", "zk.invalid_acl", "zk.too_large"}, kAnyRaises,
              Returns{"its path; for a sequential node with the digits that the server appended"}, TouchesPath{1},
              Checks{&check_create})
      .change("ensure_path", ensure_path_as_asked, {{"path", "the node"}, {"options", "the permissions"}},
              "Create a node and its missing parents, all of them empty",
              Says{"create the node {path} and those above it, if missing"}, Repeatable{}, kWrites, kAnyRaises,
              TouchesPath{1}, kChecksPath)
      .change("transaction", run_transaction, {{"steps", "the steps, in order"}, {"options", "the timeout"}},
              "Create, set, delete and check several nodes: all of them or none", kWrites,
              Raises{"zk.transaction", "zk.too_large"}, kAnyRaises, Returns{"one result for each step"},
              Checks{[](const auto& steps, const auto&) { check_transaction(steps); }})
      .destroy("delete", delete_as_asked, {{"path", "the node"}, {"options", "a version to require; recursive or not"}},
               "Delete a node; no error if it does not exist, unless `version` is given",
               Says{"delete the node {path}[recursive?, with everything below it]"}, Repeatable{}, kWrites,
               Raises{"zk.bad_version", "zk.not_empty"}, kAnyRaises, TouchesPath{1}, kChecksPath);
}

void declare_client(Module& module) {
  auto client = module.type<Session>("Client", "A session with a ZooKeeper ensemble", &Session::subject);
  client
      .observe("alive", &Session::alive, {}, "Connect, and report whether a server accepted the session",
               Raises{"zk.auth_failed", "zk.tls"},
               Returns{"false: no server accepted the session within connect_timeout"})
      .observe("session", &Session::info, {}, "Show the state of the session, without contacting a server");
  declare_reading(client);
  declare_writing(client);
  client.closes();
}

void declare_errors(Module& module) {
  module.error("zk.not_found", "the node or one of its parents does not exist",
               "check the path; the message shows the nearest existing node");
  module.error("zk.exists", "the node already exists", "use `set` to change it, or `ensure_path` if it may exist");
  module.error("zk.not_empty", "the node has children", "use recursive = true to delete the children too");
  module.error("zk.bad_version", "the node was changed by someone else since it was read",
               "read the node again, then repeat the change if it still applies");
  module.error("zk.no_auth", "the node's access list does not allow this",
               "use `auth` or `sasl` to log in as a user that the access list allows");
  module.error("zk.auth_failed", "the servers refused our login", "check the user and password in `auth` or `sasl`");
  module.error("zk.tls", "a certificate was refused by us or by the server, or its file cannot be used",
               "check `ca`, `cert`, `key` and `server_name` in the option `tls`");
  module.error("zk.invalid_acl", "the server rejects the access list",
               "set `auth` if the list uses \"creator\"; valid schemes are world, auth, digest, ip");
  module.error("zk.ephemeral_parent", "an ephemeral node cannot have children",
               "create it below a node that is not ephemeral");
  module.error("zk.too_large", "the request is larger than the servers accept",
               "store large data elsewhere, and its location in the node");
  module.error("zk.read_only", "the server has no quorum and accepts no changes",
               "wait for the quorum, or start the missing servers");
  module.error("zk.unreachable", "no server accepted the session within connect_timeout",
               "check the servers named in the message; zk.ensemble(hosts) shows the state of each");
  module.error("zk.connection_lost", "the connection was lost before a change was answered: it may have been applied",
               "read the node to see whether the change was applied; repeat the change if not");
  module.error("zk.session_expired", "the session has expired; its ephemeral nodes and locks are gone",
               "create the ephemeral nodes and take the locks again; the next call opens a new session");
  module.error<FailedStep>(
      "zk.transaction", "a step of a transaction failed: nothing was changed",
      "err.detail names the step and the reason; read the nodes again, then repeat the transaction");
  module.error("zk.word_refused", "the server does not allow this command",
               "add it to 4lw.commands.whitelist in the server's configuration");
  module.error("zk.timeout", "no answer within `timeout`",
               "check the servers with zk.ensemble(hosts); the message shows the last known state");
  module.error("zk.server", "a server refused the request for another reason",
               "look up the error code at the end of the message; the server's log has the cause");
  module.error("zk.system", "the ZooKeeper client cannot start on this machine",
               "fix the system error at the end of the message, then run again");
}

void declare(Module& module) {
  module.subject("ensemble");
  module.reads(Reach::servers);
  module.doc(
      "Talks to Apache ZooKeeper: nodes, watches, locks, and the health of the ensemble. A session opens on first use; "
      "handles with equal arguments share it. After a lost connection reads are retried; a change without an answer "
      "raises zk.connection_lost with maybe_applied. Transaction ids are text.\n\n"
      "A handle also follows an ensemble that was restored from older data, or whose names have new addresses. If the "
      "servers no longer know its session, waiting calls raise zk.session_expired, and the next call opens a new "
      "one.\n\n"
      "An inventory gives `tls` by zk_tls, zk_ca_file, zk_cert_file, zk_key_file, zk_server_name and zk_tls_verify, "
      "and `sasl` by zk_sasl_user and zk_sasl_password.");
  module.example(
      "local zk = require \"zk\"\n"
      "local z = zk.connect({ hosts = \"zk1:2181,zk2:2181\", chroot = \"/app\" })\n"
      "print(z:session().state)");
  module.observe("connect", Session::shared, {{"options", "which ensemble, and how to connect"}},
                 "Open a session with an ensemble, on first use", Raises{"usage.argument"});
  module.observe("ask", ask_word,
                 {{"server", "\"zk1:2181\", or a host of an inventory"},
                  {"word", "\"srvr\", \"mntr\", \"conf\", \"cons\", \"ruok\", \"stat\""},
                  {"options", "how to reach it"}},
                 "Send an administration command (a four-letter word) to one server",
                 Raises{"zk.unreachable", "zk.tls", "zk.word_refused"}, Returns{"its answer"});
  declare_client(module);
  declare_parts(module);
  declare_errors(module);
}

}  // namespace

cli::Binding binding() {
  return {.modules = {{"zk", "ZooKeeper: nodes, watches, locks, the health of an ensemble", declare}},
          .commands = {ensemble_command},
          .libraries = {{"ZooKeeper C client", [] { return std::string(ZOO_VERSION); }}}};
}

}  // namespace opshost::zk
