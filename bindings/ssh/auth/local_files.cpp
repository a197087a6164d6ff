#include "bindings/ssh/auth/local_files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>

#include "bindings/ssh/auth/agent.hpp"
#include "bindings/ssh/auth/key_error.hpp"
#include "bindings/ssh/auth/proxy_command.hpp"
#include "bindings/ssh/auth/public_key.hpp"
#include "bindings/ssh/config/this_machine.hpp"
#include "bindings/ssh/config/tokens.hpp"
#include "bindings/ssh/errors.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::ssh {

namespace {

constexpr std::array kGlobalKnownHosts{"/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"};

Error of_file(const std::string& file, const Error& error) {
  return Error(error.code(), "key " + file + ": " + error.message()).with(error.detail());
}

Error of_host(const std::string& name, const Error& error) {
  return Error(error.code(), name + ": " + stage_name(Stage::config) + ": " + error.message())
      .on(name)
      .with(error.detail());
}

/// Refuses a private key that others can read. Like OpenSSH, checks only files that belong to us.
void check_private(const std::string& file, const struct stat& info) {
  if ((info.st_mode & 077U) == 0 || info.st_uid != geteuid()) return;
  std::array<char, 8> mode{};
  (void)snprintf(mode.data(), mode.size(), "%04o", info.st_mode & 07777U);
  throw key_error("open_to_others", "others may read it (mode " + std::string(mode.data()) +
                                        "), so it may be compromised: chmod 600 " + file + ", or make a new key");
}

std::optional<std::string> opened(const Secret& secret) {
  return secret.empty() ? std::nullopt : std::optional(secret.reveal());
}

/// Options of the script override ssh_config, so those keywords are not even read.
ConfigRequest request_of(const ConnectOptions& options) {
  ConfigRequest request{.host = options.host,
                        .user = options.user,
                        .port = options.port,
                        .options = options.options,
                        .file = options.config};
  const auto settle = [&request](bool given, std::initializer_list<const char*> keywords) {
    if (given) request.settled.insert(request.settled.end(), keywords.begin(), keywords.end());
  };
  settle(options.via.has_value(), {"proxyjump", "proxycommand"});
  settle(options.key.has_value(), {"identityfile", "certificatefile", "identitiesonly"});
  settle(options.agent.has_value(), {"identityagent"});
  settle(options.known_hosts.has_value(), {"userknownhostsfile", "globalknownhostsfile"});
  settle(options.host_key.has_value(), {"stricthostkeychecking"});
  settle(options.connect_timeout.has_value(), {"connecttimeout"});
  settle(options.keepalive.has_value(), {"serveraliveinterval"});
  return request;
}

/// Sets host, port, user and connect timeout.
void set_place(Plan& plan, const ConnectOptions& options, const ClientConfig& config, const ThisMachine& machine) {
  plan.asked = options.host;
  plan.own_known_hosts = options.known_hosts.has_value();
  plan.host = config.host;
  plan.port = config.port.value_or(22);
  plan.user = config.user.value_or(machine.user);
  plan.known_as = config.host_key_alias.value_or(known_name(plan.host, plan.port));
  plan.principal = config.host_key_alias.value_or(plan.host);
  const Duration configured = config.connect_timeout.value_or(Duration::zero());
  plan.connect_timeout = options.connect_timeout.value_or(configured > Duration::zero() ? configured : kConnectTimeout);
  plan.keepalive = options.keepalive.value_or(config.alive_every.value_or(kKeepalive));
  plan.jumps = config.jumps;
  plan.methods = config.methods;
  plan.prefers_questions = config.prefers_questions;
  plan.uses_openssh = uses_openssh(options);
  plan.has_control_path = config.has_control_path;
  plan.forwards_agent = config.forwards_agent;
  plan.forks_after_login = config.forks_after_login;
  plan.environment = config.environment;
  const bool accepts_new = config.unknown_hosts == UnknownHosts::store;
  plan.stores_new_keys = options.host_key ? *options.host_key == kAcceptNew : accepts_new;
}

/// Selects the agent, and whether to use all of its keys.
void set_agent(Plan& plan, const ConnectOptions& options, const ClientConfig& config, const ThisMachine& machine) {
  if (!options.agent) {
    if (!options.password.empty() || (!config.public_keys && !options.key)) return;
    plan.agent = config.identity_agent.value_or(default_agent_path());
    plan.only_identities = options.key || config.identities_only;
  } else if (const auto* path = std::get_if<std::string>(&*options.agent)) {
    plan.agent = with_home(*path, machine);
  } else if (std::get<bool>(*options.agent)) {
    plan.agent = default_agent_path();
    if (!plan.agent.empty()) return;
    throw Error("ssh.agent", "agent = true, but SSH_AUTH_SOCK is not set: start ssh-agent, or log in with ssh -A");
  }
}

/// Refuses a key that libssh2 cannot log in with, so that nobody is asked to touch a token for nothing.
void refuse_impossible(std::string_view type) {
  const std::string why = why_not_possible(type);
  if (why.empty()) return;
  throw key_error("unsupported", why + "; " + kUseOpenssh);
}

/// Adds the certificate of a key before the key itself, the order that ssh uses.
void add_certificate(Plan& plan, const std::string& file) {
  const std::string certificate = public_key_of_line(read_text(file).value_or(""));
  const std::string type = key_type(certificate);
  if (!is_certificate_type(type)) return;
  if (const std::string why = why_not_possible(type); !why.empty()) {
    plan.unusable_keys.push_back(file + ": " + why);
    return;
  }
  const std::string key = plain_key(certificate);
  const auto owner = std::find_if(plan.identities.begin(), plan.identities.end(),
                                  [&key](const Identity& identity) { return identity.public_key == key; });
  if (owner != plan.identities.end()) {
    plan.identities.insert(owner, Identity{file, certificate, owner->key, owner->unusable});
  } else if (!plan.agent.empty() && !plan.only_identities) {
    plan.identities.push_back({file, certificate, nullptr,
                               key_error("public", "it is a certificate, and the agent has no private key for it")});
  }
}

/// The keys to try. Some may not exist.
std::vector<std::string> key_files_of(const ConnectOptions& options, const ClientConfig& config,
                                      const std::string& home) {
  if (options.key) return {*options.key};
  if (!config.public_keys) return {};
  std::vector<std::string> files = config.identity_files;
  if (!files.empty() || !options.password.empty()) return files;
  // libssh2 cannot use the last two: if no other key logs in, the error names them.
  for (const char* name : {"id_ed25519", "id_ecdsa", "id_rsa", "id_ed25519_sk", "id_ecdsa_sk"}) {
    files.push_back(home + "/.ssh/" + name);
  }
  return files;
}

bool has_key_file(const std::string& file) {
  return !file.empty() && (access(file.c_str(), F_OK) == 0 || access((file + ".pub").c_str(), F_OK) == 0);
}

bool is_null(const std::string& file) { return file == "/dev/null"; }

}  // namespace

std::string Plan::name() const { return user + "@" + host + (port == 22 ? std::string() : ":" + std::to_string(port)); }

std::shared_ptr<const KnownHosts> LocalFiles::known_hosts(const std::string& file) {
  struct stat info{};
  if (stat(file.c_str(), &info) != 0) return nullptr;
  const Stamp stamp{info.st_dev, info.st_ino, info.st_size, info.st_mtim};
  {
    const std::lock_guard lock(mutex_);
    const auto kept = hosts_.find(file);
    if (kept != hosts_.end() && kept->second.stamp == stamp) return kept->second.hosts;
  }
  auto text = read_text(file);
  if (!text) throw Error("ssh.known_hosts", "known hosts " + file + " cannot be read: " + why_unread());
  auto hosts = std::make_shared<const KnownHosts>(KnownHosts::parse(std::move(*text), file));
  const std::lock_guard lock(mutex_);
  hosts_[file] = {stamp, hosts};
  return hosts;
}

std::shared_ptr<const PrivateKey> LocalFiles::private_key(const std::string& file,
                                                          const std::optional<std::string>& passphrase) {
  struct stat info{};
  if (stat(file.c_str(), &info) != 0) throw key_error("unreadable", "it cannot be read: " + errno_text(errno));
  const Stamp stamp{info.st_dev, info.st_ino, info.st_size, info.st_mtim};
  {
    const std::lock_guard lock(mutex_);
    const auto kept = keys_.find(file);
    if (kept != keys_.end() && kept->second.stamp == stamp && kept->second.passphrase == passphrase.value_or("")) {
      if (kept->second.unusable) throw Error(*kept->second.unusable);
      return kept->second.key;
    }
  }
  check_private(file, info);
  const auto text = read_text(file);
  if (!text) throw key_error("unreadable", "it cannot be read: " + why_unread());
  KeptKey read{.stamp = stamp, .passphrase = passphrase.value_or(""), .key = nullptr, .unusable = {}};
  try {
    read.key = PrivateKey::parse(*text, passphrase);
  } catch (const Error& error) {
    read.unusable = error;
  }
  const std::lock_guard lock(mutex_);
  keys_[file] = read;
  if (read.unusable) throw Error(*read.unusable);
  return read.key;
}

Identity LocalFiles::identity(const std::string& file, const std::optional<std::string>& passphrase) {
  const std::string text = read_text(file).value_or("");
  if (std::string key = public_key_of_line(text); !key.empty()) {
    refuse_impossible(key_type(key));
    return {file, std::move(key), nullptr,
            key_error("public", "it is a public key, and the agent does not have its private key")};
  }
  std::optional<Error> unusable;
  try {
    auto key = private_key(file, passphrase);
    return {file, key->public_key(), key, {}};
  } catch (const Error& error) {
    unusable = error;
  }
  std::string key = public_key_of_private(text);
  if (key.empty()) key = public_key_of_line(read_text(file + ".pub").value_or(""));
  if (key.empty()) throw Error(*unusable);
  refuse_impossible(key_type(key));
  return {file, std::move(key), nullptr, unusable};
}

void LocalFiles::add_identities(Plan& plan, const ConnectOptions& options, const ClientConfig& config,
                                const std::string& home) {
  const auto passphrase = opened(options.passphrase);
  const std::vector<std::string> files = key_files_of(options, config, home);
  if (files.empty()) return;
  for (const std::string& file : files) {
    if (file.empty() || (!options.key && !has_key_file(file))) continue;
    try {
      Identity found = identity(file, passphrase);
      if (!found.key && plan.agent.empty()) throw Error(*found.unusable);
      plan.identities.push_back(std::move(found));
    } catch (const Error& error) {
      if (options.key) throw of_file(file, error);
      plan.unusable_keys.push_back(file + ": " + error.message());
    }
  }
  std::vector<std::string> certificates = config.certificate_files;
  for (const std::string& file : files) {
    if (config.certificate_files.empty() && !file.empty()) certificates.push_back(file + "-cert.pub");
  }
  for (const std::string& file : certificates) add_certificate(plan, file);
}

void LocalFiles::add_known_keys(Plan& plan, const ConnectOptions& options, const ClientConfig& config,
                                const std::string& home) {
  const std::vector<std::string> usual{home + "/.ssh/known_hosts", home + "/.ssh/known_hosts2"};
  std::vector<std::string> files = config.user_known_hosts.value_or(usual);
  // With only /dev/null as its file, ssh would trust every host, because it forgets each key. Here the default files
  // are used instead.
  const bool forgets = !files.empty() && std::all_of(files.begin(), files.end(), is_null);
  if (forgets && config.unknown_hosts != UnknownHosts::refuse) files = usual;
  if (options.known_hosts) files = {*options.known_hosts};
  if (config.unknown_hosts == UnknownHosts::accept) {
    plan.known_hosts_notes.emplace_back(
        "opshost verifies host keys despite StrictHostKeyChecking=no and Ansible's host_key_checking; "
        "`opshost hosts scan -i INVENTORY --store` stores those of all hosts");
  }
  // With "none" ssh stores no new key, whatever StrictHostKeyChecking says.
  plan.stores_new_keys = plan.stores_new_keys && !files.empty();
  if (!options.known_hosts) {
    const std::vector<std::string> global(kGlobalKnownHosts.begin(), kGlobalKnownHosts.end());
    for (std::string& file : config.global_known_hosts.value_or(global)) files.push_back(std::move(file));
  }
  for (const std::string& file : files) {
    const auto hosts = known_hosts(file);
    if (hosts == nullptr) continue;
    for (KnownKey& key : hosts->keys_of(plan.known_as)) plan.known_keys.push_back(std::move(key));
    for (const std::string& note : hosts->notes_of(plan.known_as)) plan.known_hosts_notes.push_back(note);
    for (std::string& key : hosts->authorities_of(plan.known_as)) plan.authorities.push_back(std::move(key));
    if (config.host_key_alias || plan.port == 22) continue;
    for (std::string& key : hosts->authorities_of(plan.host)) plan.authorities.push_back(std::move(key));
    for (KnownKey& key : hosts->keys_of(plan.host)) {
      key.without_port = true;
      plan.known_keys.push_back(std::move(key));
    }
  }
  if (config.known_hosts_command && !plan.uses_openssh) {
    plan.known_hosts_notes.push_back(config.known_hosts_command->place +
                                     ": KnownHostsCommand may know it, which opshost does not run");
  }
  const auto keeping = std::find_if_not(files.begin(), files.end(), is_null);
  plan.new_keys_file = keeping == files.end() ? home + "/.ssh/known_hosts" : *keeping;
  plan.known_hosts_files = files.empty() ? std::vector<std::string>{plan.new_keys_file} : std::move(files);
}

void LocalFiles::add_revoked_keys(Plan& plan, const ClientConfig& config) {
  for (const auto& [file, place] : config.revoked_host_keys) {
    const auto refuse = [&, where = place + ": RevokedHostKeys " + file](const std::string& why) {
      return Error("ssh.config", where + " " + why + ", so no host key can be trusted");
    };
    const auto text = read_text(file);
    if (!text) throw refuse("cannot be read: " + why_unread());
    if (text->starts_with("SSHKRL"))
      throw refuse("is a binary list, which opshost cannot read; give one of public keys");
    std::string_view rest = *text;
    for (int number = 1; !rest.empty(); ++number) {
      const std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      if (line.find_first_not_of(" \t\r") == std::string_view::npos || line.starts_with('#')) continue;
      const std::string key = public_key_of_line(line);
      if (key.empty()) throw refuse("has no public key in line " + std::to_string(number));
      plan.known_keys.push_back({.type = key_type(key), .key = key, .revoked = true, .file = file, .line = number});
    }
  }
}

void LocalFiles::prepare_openssh(Plan& plan, const ConnectOptions& options, const ClientConfig& config,
                                 const ThisMachine& machine) {
  plan.has_other_home = machine.home_of(machine.user) != machine.home;
  if (options.config) plan.config_file = with_home(*options.config, machine);
  if (options.key || plan.has_other_home) plan.key_files = key_files_of(options, config, machine.home);
  if (!options.key) {
    std::erase_if(plan.key_files, [](const std::string& file) { return !has_key_file(file); });
    return;
  }
  try {
    add_identities(plan, options, config, machine.home);
  } catch (const Error& error) {
    if (text_field(error.detail(), "reason") != "unsupported") plan.key_problem = of_host(plan.name(), error);
  }
}

std::optional<Plan> LocalFiles::plan_for(const ConnectOptions& options, bool may_wait) {
  Plan plan;
  std::string name = asked_name(options);
  try {
    const ThisMachine machine = this_machine(may_wait, options.connect_timeout.value_or(kConnectTimeout));
    ConnectOptions with_paths = options;
    if (options.key) with_paths.key = with_home(*options.key, machine);
    if (options.known_hosts) with_paths.known_hosts = with_home(*options.known_hosts, machine);
    const ClientConfig config = read_client_config(request_of(options), machine);
    set_place(plan, options, config, machine);
    name = plan.name();
    set_proxy(plan, config);
    add_known_keys(plan, with_paths, config, machine.home);
    set_agent(plan, options, config, machine);
    if (plan.uses_openssh) {
      prepare_openssh(plan, with_paths, config, machine);
    } else {
      add_revoked_keys(plan, config);
      add_identities(plan, with_paths, config, machine.home);
    }
  } catch (const HasToWait&) {
    return std::nullopt;
  } catch (const Error& error) {
    throw of_host(name, error);
  }
  return plan;
}

void LocalFiles::add_setting_files(const ConnectOptions& options, std::set<std::string>& files, int jumps) {
  constexpr int kMostJumps = 8;  // connecting tells of a loop
  ThisMachine machine = this_machine(true, options.connect_timeout.value_or(kConnectTimeout));
  machine.read = [&files, read = machine.read](const std::string& path, bool guarded) {
    files.insert(path);
    return read(path, guarded);
  };
  ConnectOptions with_paths = options;
  if (options.known_hosts) with_paths.known_hosts = with_home(*options.known_hosts, machine);
  const ClientConfig config = read_client_config(request_of(options), machine);
  Plan plan;
  set_place(plan, options, config, machine);
  add_known_keys(plan, with_paths, config, machine.home);
  files.insert(plan.known_hosts_files.begin(), plan.known_hosts_files.end());
  for (const auto& revoked : config.revoked_host_keys) files.insert(revoked.text);
  for (const JumpHop& hop : jumps < kMostJumps ? plan.jumps : std::vector<JumpHop>()) {
    const ConnectOptions jump{.host = hop.host,
                              .port = hop.port,
                              .user = hop.user,
                              .known_hosts = options.known_hosts,
                              .options = hop.options,
                              .config = hop.config};
    add_setting_files(jump, files, jumps + 1);
  }
}

void LocalFiles::add_known_host(const std::string& file, const std::string& line) {
  const auto failed = [&](const char* what) {
    return Error("ssh.known_hosts", "known hosts " + file + " " + what + ": " + errno_text(errno)).on(file);
  };
  const std::size_t slash = file.rfind('/');
  const std::string folder = slash == std::string::npos ? std::string() : file.substr(0, slash);
  if (!folder.empty() && mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) throw failed("has no folder");
  const Descriptor out(open(file.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  if (!out) throw failed("cannot be written");
  if (const auto problem = raw_text_problem(read_text(file).value_or(""))) {
    throw Error("ssh.known_hosts", "known hosts " + place_text(file, problem->place) + ": " + problem->text).on(file);
  }
  // If the last line has no line end, add one: otherwise the new line would be appended to it.
  std::string text = line;
  char last = '\n';
  const off_t size = lseek(out.get(), 0, SEEK_END);
  if (size > 0 && pread(out.get(), &last, 1, size - 1) == 1 && last != '\n') text.insert(0, "\n");
  errno = write_all(out.get(), text);
  if (errno != 0) throw failed("cannot be written");
}

}  // namespace opshost::ssh
