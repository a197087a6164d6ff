#pragma once
// What scripts see of a keepalived.conf.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/declare/record.hpp"

namespace opshost::keepalived {

struct ConfOptions {
  std::optional<std::string> file{};
  std::optional<std::string> config_id{};
  std::optional<std::map<std::string, std::string>> files{};
};
OPSHOST_RECORD(ConfOptions, "Where a keepalived.conf comes from",
               (file, "its path: for messages, and because includes are relative to its folder"),
               (config_id,
                "the id of the host, for lines that begin with @id: keepalived's option -i, else the host's "
                "name without its domain"),
               (files, "the texts of included files by path"))

enum class Severity : std::uint8_t { error, warning, note };
OPSHOST_ENUM(Severity, "The severity of a problem; an error prevents keepalived, or a part of its file, from working",
             (error, "error"), (warning, "warning"), (note, "note"))

struct Problem {
  std::string code{};
  Severity severity = Severity::warning;
  std::string text{};
  std::vector<std::string> members{};
  std::optional<std::uint64_t> line{};
  std::optional<std::string> file{};
  std::optional<std::string> since{};
};
OPSHOST_RECORD(Problem, "A current or expected problem of keepalived",
               (code, "what kind of problem: \"not_tracked\", \"no_router_id\""), (severity, "its severity"),
               (text, "what was seen, and what to do"),
               (members, "the affected hosts; empty: the host that has the file"), (line, "its line number"),
               (file, "the included file, if the line is in one"),
               (since, "only versions of keepalived before this one have the problem"))

struct VirtualAddress {
  std::string address{};
  std::optional<std::string> interface{};
  std::optional<std::string> label{};
  bool excluded = false;
  std::uint64_t line = 0;
};
OPSHOST_RECORD(VirtualAddress, "An address that moves between hosts", (address, "as in the file: \"192.0.2.1/24\""),
               (interface, "its interface; by default that of the instance"),
               (label, "the name that `ip address` shows for it"),
               (excluded, "adverts do not name it (virtual_ipaddress_excluded)"), (line, "its line number"))

struct Tracked {
  std::string name{};
  std::int64_t weight = 0;
  bool reverse = false;
  std::uint64_t line = 0;
};
OPSHOST_RECORD(Tracked, "A script or interface that an instance tracks", (name, "its name"),
               (weight,
                "a positive weight raises the priority while the check passes, a negative one lowers it while the "
                "check fails; 0: a failure releases the addresses"),
               (reverse, "true: the result of the check is inverted"), (line, "its line number"))

struct NotifyCommand {
  std::string event{};
  std::vector<std::string> command{};
  std::uint64_t line = 0;
};
OPSHOST_RECORD(NotifyCommand, "A command that keepalived runs at a change of state",
               (event, "\"primary\", \"backup\", \"fault\", \"stop\", \"deleted\", \"lower_priority\", or \"any\""),
               (command, "the program and its arguments"), (line, "its line number"))

enum class InitialState : std::uint8_t { backup, primary };
OPSHOST_ENUM(InitialState, "The initial state of an instance", (backup, "backup"), (primary, "primary"))

struct VrrpInstance {
  std::string name{};
  std::optional<std::uint32_t> vrid{};
  std::optional<std::string> interface{};
  InitialState initial = InitialState::backup;
  std::uint32_t priority = 0;
  bool preempt = true;
  std::uint32_t version = 2;
  Duration advert_every = std::chrono::seconds(1);
  std::optional<std::string> auth{};
  std::optional<Secret> auth_key{};
  std::optional<std::string> unicast_source{};
  std::vector<std::string> unicast_peers{};
  std::vector<VirtualAddress> addresses{};
  std::vector<Tracked> scripts{};
  std::vector<Tracked> interfaces{};
  std::vector<NotifyCommand> notify{};
  std::uint64_t line = 0;
  std::optional<std::string> file{};
};
OPSHOST_RECORD(VrrpInstance, "A vrrp_instance, as keepalived reads it", (name, "its name"),
               (vrid, "virtual_router_id, which is the same on all its hosts"),
               (interface, "the interface for adverts"), (initial, "its initial state"),
               (priority, "from 1 to 255, without the weights of scripts"),
               (preempt, "it takes the addresses back from a host with a lower priority"),
               (version, "the version of VRRP"), (advert_every, "the interval of adverts"),
               (auth, "\"PASS\" or \"AH\"; nil without authentication"),
               (auth_key, "the part of auth_pass that counts, its first 8 characters"),
               (unicast_source, "the source address of adverts, if the file has one"),
               (unicast_peers, "the hosts that get adverts; empty: multicast"), (addresses, "the virtual addresses"),
               (scripts, "the scripts it tracks"), (interfaces, "the interfaces it tracks besides its own"),
               (notify, "commands at a change of state"), (line, "its line number"),
               (file, "the included file, if it is in one"))

struct VrrpScript {
  std::string name{};
  std::vector<std::string> command{};
  Duration interval = std::chrono::seconds(1);
  std::optional<Duration> timeout{};
  std::uint32_t rise = 1;
  std::uint32_t fall = 1;
  std::int64_t weight = 0;
  bool reverse = false;
  std::optional<std::string> user{};
  std::uint64_t line = 0;
  std::optional<std::string> file{};
};
OPSHOST_RECORD(VrrpScript, "A vrrp_script: a check that instances can track", (name, "its name"),
               (command, "the program and its arguments"), (interval, "time between two runs"),
               (timeout, "how long a run may take; nil: as long as the interval"),
               (rise, "consecutive successes until it counts as healthy"),
               (fall, "consecutive failures until it counts as failing"),
               (weight, "the priority adjustment for instances that set no weight of their own"),
               (reverse, "true: the result of the check is inverted"),
               (user, "the user that runs it, if the file sets one"), (line, "its line number"),
               (file, "the included file, if it is in one"))

struct SyncGroup {
  std::string name{};
  std::vector<std::string> instances{};
  std::uint64_t line = 0;
  std::optional<std::string> file{};
};
OPSHOST_RECORD(SyncGroup, "A vrrp_sync_group: instances that change their state together", (name, "its name"),
               (instances, "the names of its instances"), (line, "its line number"),
               (file, "the included file, if it is in one"))

struct IncludedFiles {
  std::string path{};
  std::vector<std::string> files{};
  std::uint64_t line = 0;
  std::optional<std::string> file{};
};
OPSHOST_RECORD(IncludedFiles, "An include line", (path, "the pattern, relative to the folder of the including file"),
               (files, "the given `files` that match it"), (line, "its line number"),
               (file, "the included file, if it is in one"))

struct UnreadKeyword {
  std::string keyword{};
  std::uint64_t line = 0;
  std::optional<std::string> file{};
};
OPSHOST_RECORD(UnreadKeyword, "A keyword that keepalived does not know there", (keyword, "its first word"),
               (line, "its line number"), (file, "the included file, if it is in one"))

struct Configuration {
  std::vector<VrrpInstance> instances{};
  std::vector<VrrpScript> scripts{};
  std::vector<SyncGroup> sync_groups{};
  std::optional<std::string> router_id{};
  std::uint32_t vrrp_version = 2;
  bool strict = false;
  std::vector<IncludedFiles> includes{};
  std::vector<Problem> problems{};
  std::vector<UnreadKeyword> unread{};
};
OPSHOST_RECORD(Configuration, "A parsed keepalived.conf", (instances, "its vrrp_instances"),
               (scripts, "its vrrp_scripts"), (sync_groups, "its vrrp_sync_groups"),
               (router_id, "the name of the host in global_defs"),
               (vrrp_version, "the version of VRRP for instances that name none"), (strict, "vrrp_strict is on"),
               (includes, "its include lines"), (problems, "settings that do not work, or have an unexpected effect"),
               (unread, "keywords that keepalived does not know"))

}  // namespace opshost::keepalived
