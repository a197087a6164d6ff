#pragma once
// Reads this machine's SSH files: configuration, known hosts, private keys. Blocking, and may decrypt keys: call it on
// the file thread. There is a second one, in case the first hangs on a dead disk.
#include <sys/stat.h>

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "bindings/ssh/auth/known_hosts.hpp"
#include "bindings/ssh/auth/private_key.hpp"
#include "bindings/ssh/config/client_config.hpp"
#include "bindings/ssh/config/this_machine.hpp"
#include "bindings/ssh/settings.hpp"

namespace opshost::ssh {

/// A key for the login.
struct Identity {
  std::string file;
  std::string public_key;                 ///< or a certificate for the key
  std::shared_ptr<const PrivateKey> key;  ///< nullptr: only an agent can sign with it
  std::optional<Error> unusable;          ///< why `key` is missing
};

/// Everything needed to connect and log in, read before the first byte is sent.
struct Plan {
  std::string asked;  ///< the host as given by the caller
  std::string host;   ///< host to connect to
  std::uint16_t port = 22;
  std::string user;
  std::string known_as;   ///< its name in known_hosts
  std::string principal;  ///< its name in a certificate
  std::vector<KnownKey> known_keys;
  std::vector<std::string> authorities;        ///< keys that may sign its certificate
  std::vector<std::string> known_hosts_files;  ///< never empty
  std::string new_keys_file;                   ///< file for new keys
  std::vector<std::string> known_hosts_notes;  ///< why a key may be missing: "/root/.ssh/known_hosts:3:8: ..."
  bool own_known_hosts = false;                ///< the files were set by the script, not by ssh_config or by default
  bool stores_new_keys = false;                ///< store an unknown key and connect; false: refuse an unknown host
  std::vector<Identity> identities;
  std::vector<std::string> unusable_keys;  ///< "/root/.ssh/id_rsa: ...", for default keys that cannot be used
  std::string agent;                       ///< path of its socket; empty: none
  std::vector<std::string> methods;        ///< of the login, in the order to try
  bool only_identities = false;            ///< applies to the agent's keys too
  bool prefers_questions = false;
  std::vector<JumpHop> jumps;
  std::optional<ConfigText> proxy;  ///< the ProxyCommand, with its tokens expanded
  std::vector<SentVariable> environment;
  bool uses_openssh = false;  ///< then it reads keys and agent itself
  bool has_control_path = false;
  bool forwards_agent = false;
  bool forks_after_login = false;
  /// For the OpenSSH client, which takes "~" from /etc/passwd and not from $HOME:
  bool has_other_home = false;             ///< the two differ
  std::optional<std::string> config_file;  ///< `config`, with "~" expanded
  std::vector<std::string> key_files;      ///< in addition to those that it finds itself
  std::optional<Error> key_problem;        ///< why we cannot use `key`; reported if the client fails too
  Duration connect_timeout = kConnectTimeout;
  Duration keepalive = kKeepalive;

  /// "lab@db1:2222"; without the port if it is 22.
  [[nodiscard]] std::string name() const;
};

class LocalFiles {
 public:
  /// Throws Error with the host's name: ssh.config, ssh.known_hosts, ssh.agent, and ssh.key for a key that was named
  /// explicitly. nullopt: ssh_config needs a program or a name server, and `may_wait` is false.
  std::optional<Plan> plan_for(const ConnectOptions& options, bool may_wait);
  /// Adds the files that decide where a connection goes, as whom, and whom it trusts, also for its jump hosts. Keys are
  /// not among them; some may be missing. Blocks, and throws like plan_for.
  void add_setting_files(const ConnectOptions& options, std::set<std::string>& files, int jumps = 0);
  /// Appends a line to a known_hosts file, and creates the file if needed. Throws Error("ssh.known_hosts").
  static void add_known_host(const std::string& file, const std::string& line);

 private:
  /// Identifies a version of a file, to detect changes.
  struct Stamp {
    dev_t device = 0;
    ino_t inode = 0;
    off_t size = 0;
    timespec changed{};
    bool operator==(const Stamp& other) const {
      return device == other.device && inode == other.inode && size == other.size &&
             changed.tv_sec == other.changed.tv_sec && changed.tv_nsec == other.changed.tv_nsec;
    }
  };
  struct KeptHosts {
    Stamp stamp;
    std::shared_ptr<const KnownHosts> hosts;
  };
  struct KeptKey {
    Stamp stamp;
    std::string passphrase;
    std::shared_ptr<const PrivateKey> key;
    std::optional<Error> unusable;  ///< the cached error instead of a key: checking a wrong passphrase again would take
                                    ///< as long as the first time
  };

  std::shared_ptr<const KnownHosts> known_hosts(const std::string& file);
  std::shared_ptr<const PrivateKey> private_key(const std::string& file, const std::optional<std::string>& passphrase);
  Identity identity(const std::string& file, const std::optional<std::string>& passphrase);
  void add_identities(Plan& plan, const ConnectOptions& options, const ClientConfig& config, const std::string& home);
  void add_known_keys(Plan& plan, const ConnectOptions& options, const ClientConfig& config, const std::string& home);
  void add_revoked_keys(Plan& plan, const ClientConfig& config);
  void prepare_openssh(Plan& plan, const ConnectOptions& options, const ClientConfig& config,
                       const ThisMachine& machine);

  std::mutex mutex_;  ///< never held while a file is read
  std::map<std::string, KeptHosts> hosts_;
  std::map<std::string, KeptKey> keys_;
};

}  // namespace opshost::ssh
