#pragma once
// Records of the zk binding. Transaction ids (zxid) are text because they exceed 2^53.
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "bindings/net/route.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::zk {

using namespace std::chrono_literals;

/// "a:2181,b:2181", or a list of such texts.
using Hosts = std::variant<std::string, std::vector<std::string>>;

struct DigestAuth {
  std::string user{};
  Secret password{};
};
OPSHOST_RECORD(DigestAuth, "A login by name and password (the digest scheme)", (user, "the name", required),
               (password, "its password", required))

struct SaslAuth {
  std::string user{};
  Secret password{};
  std::string mechanism = "DIGEST-MD5";
};
OPSHOST_RECORD(SaslAuth, "A SASL login, as in the Client section of a JAAS file", (user, "the name"),
               (password, "its password"), (mechanism, "only DIGEST-MD5; Kerberos (GSSAPI) is not supported"))

struct TlsOptions {
  std::optional<std::string> ca{};
  std::optional<std::string> cert{};
  std::optional<std::string> key{};
  std::optional<std::string> server_name{};
  bool verify = true;
};
OPSHOST_RECORD(TlsOptions, "TLS options; the files are PEM files on this machine",
               (ca, "file of trusted certificates; default is the system's"), (cert, "file of the client certificate"),
               (key, "file of its private key; default is the file of `cert`"),
               (server_name, "name that the certificate of each server has to match; default is its host"),
               (verify, "false: accept any certificate, so a man-in-the-middle attack is not detected"))

using Tls = std::variant<bool, TlsOptions>;

struct ConnectOptions {
  Hosts hosts{};
  std::string chroot{};
  Duration session_timeout = 10s;
  Duration connect_timeout = 10s;
  std::optional<DigestAuth> auth{};
  net::Via via{};
  bool read_only = false;
  bool fresh = false;
  Size max_request = Size{1'048'575};
  std::optional<Tls> tls{};
  std::optional<SaslAuth> sasl{};
};
OPSHOST_RECORD(
    ConnectOptions, "Which ensemble to use, and how to talk to it",
    (hosts, "its servers: \"zk1:2181,zk2:2181\" or a list; the default port is 2181", required),
    (chroot, "the root node: all paths are relative to it"),
    (session_timeout,
     "session timeout to request: after this time without a heartbeat the session expires, with its "
     "ephemeral nodes and locks"),
    (connect_timeout, "timeout for the first connection, to any server"), (auth, "login for nodes with an access list"),
    (via, "an SSH connection or a pod to tunnel through; names are resolved there"),
    (read_only,
     "accept a server without a quorum that serves only reads (readonlymode.enabled and, since ZooKeeper "
     "3.7, localSessionsEnabled)"),
    (fresh, "open a separate session; otherwise equal arguments share one"),
    (max_request,
     "largest request in bytes. Keep it below the servers' jute.maxbuffer: beyond that they close the "
     "connection instead of answering"),
    (tls, "true, or TLS options, for the secureClientPort of the servers"),
    (sasl, "SASL login, for each connection of the session. The servers have to prove that they know the password"))

struct NodeStat {
  std::int64_t version = 0;
  std::int64_t children_version = 0;
  std::int64_t acl_version = 0;
  std::int64_t data_length = 0;
  std::int64_t children_count = 0;
  bool ephemeral = false;
  std::optional<std::string> owner_session{};
  double ctime = 0;
  double mtime = 0;
  std::string czxid{};
  std::string mzxid{};
  std::string pzxid{};
};
OPSHOST_RECORD(NodeStat, "Versions, times and owner of a node", (version, "how often its data was set; starts at 0"),
               (children_version, "how often a child was created or deleted"),
               (acl_version, "how often its access list was set"), (data_length, "bytes of data"),
               (children_count, "how many children it has"),
               (ephemeral, "true: it is deleted when the session that created it ends"),
               (owner_session, "for an ephemeral node, the id of that session: \"0x100004f2b190003\""),
               (ctime, "when it was created, in seconds since 1970, by the leader's clock"),
               (mtime, "when its data was last set, in seconds since 1970, by the leader's clock"),
               (czxid, "transaction that created it: \"0x100000002\""), (mzxid, "transaction that last set its data"),
               (pzxid, "transaction that last created or deleted a child"))

struct Node {
  std::string path{};
  std::string data{};
  NodeStat stat{};
};
OPSHOST_RECORD(Node, "A node with its data", (path, "its path"), (data, "its bytes"), (stat, "versions, times, owner"))

enum class AclPreset : std::uint8_t { open, creator, read };
OPSHOST_ENUM(AclPreset, "Permissions for a node", (open, "open"), (creator, "creator"), (read, "read"))

struct AclEntry {
  std::string scheme = "world";
  std::string id = "anyone";
  std::string permissions = "rwcda";
};
OPSHOST_RECORD(AclEntry, "One entry of an access list", (scheme, "\"world\", \"auth\", \"digest\", \"ip\""),
               (id, "who, in the format of the scheme: \"anyone\", \"10.0.0.0/8\""),
               (permissions,
                "permissions: letters of \"rwcda\" (read, write, create children, delete children, admin)"))

using Acl = std::variant<AclPreset, std::vector<AclEntry>>;

struct CreateOptions {
  bool ephemeral = false;
  bool sequential = false;
  bool makepath = false;
  bool tagged = false;
  std::optional<Acl> acl{};
  Duration timeout = 60s;
};
OPSHOST_RECORD(CreateOptions, "The kind of node to create", (ephemeral, "delete it when our session ends"),
               (sequential, "the server appends ten digits, which grow with each such child of the parent"),
               (makepath, "create missing parents, empty and with the same access list"),
               (tagged,
                "start the last part of the name with a unique tag (\"_c_<32 digits>-\"). If the reply is lost, the "
                "call finds the node by its tag instead of raising maybe_applied"),
               (acl,
                "\"open\": full access for all; \"creator\": access only for this login; \"read\": read-only for all"
                "; or a list of entries. Default: the parent's list, or \"open\" if everybody may read the parent and "
                "create children there"),
               (timeout, "timeout for the answer"))

struct PathOptions {
  std::optional<Acl> acl{};
  Duration timeout = 60s;
};
OPSHOST_RECORD(PathOptions, "Options for creating a path", (acl, "the permissions of the new nodes, as in `create`"),
               (timeout, "timeout for the answer"))

struct SetOptions {
  std::optional<std::int32_t> version{};
  Duration timeout = 60s;
};
OPSHOST_RECORD(SetOptions, "Options for setting data or an access list",
               (version, "change it only if the node still has this version; for an access list, its acl_version"),
               (timeout, "timeout for the answer"))

struct DeleteOptions {
  std::optional<std::int32_t> version{};
  bool recursive = false;
  Duration timeout = 60s;
};
OPSHOST_RECORD(DeleteOptions, "What to delete", (version, "delete it only if it still has this version"),
               (recursive, "delete everything below it too"), (timeout, "timeout for the answer"))

enum class SessionState : std::uint8_t { idle, connecting, connected, read_only, suspended, lost };
OPSHOST_ENUM(SessionState, "State of a session", (idle, "idle"), (connecting, "connecting"), (connected, "connected"),
             (read_only, "read_only"), (suspended, "suspended"), (lost, "lost"))

struct SessionInfo {
  SessionState state = SessionState::idle;
  std::optional<std::string> id{};
  std::optional<Duration> session_timeout{};
  std::optional<std::string> server{};
  std::optional<Duration> silence{};
};
OPSHOST_RECORD(SessionInfo, "Our session with the ensemble",
               (state,
                "idle: no session yet, or no server accepted it; connecting: not connected so far; connected; "
                "read_only: connected to a server without a quorum; suspended: connection lost, the session may still "
                "exist; lost: the servers ended the session, the next call opens a new one"),
               (id, "in the servers' format: \"0x100004f2b190003\""),
               (session_timeout, "the timeout that the servers granted"),
               (server, "the server that we are connected to, or try to reach: \"10.0.0.1:2181\""),
               (silence, "time since a server last answered"))

}  // namespace opshost::zk
