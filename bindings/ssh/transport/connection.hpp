#pragma once
// A connection to a host. Opened on first use, shared by all handles with equal arguments, reopened when lost.
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "bindings/net/route.hpp"
#include "bindings/ssh/transport/channel.hpp"
#include "bindings/ssh/transport/early_channel.hpp"
#include "bindings/ssh/transport/opening.hpp"

namespace opshost::ssh {

struct KeptShell;
class Registry;
class SftpClient;

/// Belongs to the loop's thread.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  /// Returns the existing connection for these arguments, or a new one. Opens nothing yet.
  static std::shared_ptr<Connection> shared(const asio::any_io_executor& executor, const ConnectOptions& options);
  /// An existing connection for these arguments; nullptr: there is none.
  static std::shared_ptr<Connection> find(const asio::any_io_executor& executor,
                                          const std::function<bool(const Connection&)>& wanted);

  Connection(asio::any_io_executor executor, ConnectOptions options, std::shared_ptr<LocalFiles> files);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  [[nodiscard]] const ConnectOptions& options() const { return options_; }
  /// Default timeout of calls; nullopt: the general default.
  [[nodiscard]] std::optional<Duration> default_timeout() const { return options_.timeout; }
  /// "lab@db1:2222". Before the first opening only with what the arguments say.
  [[nodiscard]] std::string name() const;
  /// "lab@db1:2222", from the arguments alone.
  [[nodiscard]] std::string asked_name() const;
  /// The same for the host in `via`.
  [[nodiscard]] std::optional<std::string> via_name() const;
  /// asked_name() with all that decides where it leads: "lab@db1:2222 -o ProxyJump=gw via ops@gw2".
  [[nodiscard]] std::string lasting_name() const;
  /// The host's subject for saved plans: two machines may have one name and one address.
  [[nodiscard]] std::string lasting_subject() const;

  /// The session; opened if there is none. Throws the errors of opening it.
  Awaitable<std::shared_ptr<Session>> session(Call& call);
  /// Opens a channel. If the server's limit is reached (MaxSessions), it waits until one of our channels is closed. A
  /// lost session is reopened, which is safe because nothing was sent yet. Throws Error("ssh.channel") if the server
  /// refuses, and the errors of opening the session.
  Awaitable<Channel> open_channel(Call& call) { return open_channel_to(call, ChannelTarget()); }
  /// Like open_channel, but throws Error("ssh.channel") instead of waiting for one of our channels to be closed.
  Awaitable<Channel> open_free_channel(Call& call) { return open_channel_to(call, ChannelTarget(), false); }
  /// Starts to open a channel for a later command. nullptr: there is no session, or no channel to spare. A call that
  /// reaches the server's limit closes that channel.
  std::shared_ptr<EarlyChannel> open_early_channel();
  /// True if the server has recently refused a channel because of its limit.
  [[nodiscard]] bool has_channel_limit() const { return most_channels_.has_value(); }
  /// Opens a channel to a TCP port that the host can reach.
  Awaitable<Channel> open_tcp_channel(Call& call, std::string host, std::uint16_t port) {
    return open_channel_to(call, ChannelTarget{.tcp_host = std::move(host), .tcp_port = port});
  }
  /// Opens a channel to a Unix socket on the host. Only if kHasUnixChannels.
  Awaitable<Channel> open_unix_channel(Call& call, std::string path) {
    return open_channel_to(call, ChannelTarget{.unix_path = std::move(path)});
  }

  struct PlannedRoute {
    Plan plan;
    std::shared_ptr<net::Route> route;
  };
  /// How to reach the host, from the configuration files. Opens nothing. Throws errors in the files.
  Awaitable<PlannedRoute> planned_route(Call& call);

  /// A separate connection with the same settings, not shared.
  [[nodiscard]] std::shared_ptr<Connection> second() const;

  void close();
  /// Called at the end of the loop.
  void abandon();

  /// SFTP clients of this connection by user, nullopt for the login. Set by SftpClient::of.
  std::map<std::optional<std::string>, std::shared_ptr<SftpClient>> sftp;
  /// Calls that wait while an SFTP client is being opened.
  std::map<std::optional<std::string>, std::shared_ptr<WaitList>> sftp_opening;
  /// The idle shell for ready steps; nullptr: there is none, or a call uses it.
  std::shared_ptr<KeptShell> kept_shell;
  /// A kept shell does not work on this host.
  bool keeps_no_shell = false;
  /// Why the host cannot track commands; nullopt: it can, or was not tried.
  std::optional<std::string> cannot_track;
  /// Users for whom sudo on the host allows only single programs and no shell.
  std::set<std::string> bare_sudo;
  /// Unix sockets that the login may not open, so that `socket_user` opens them.
  std::set<std::string> sudo_sockets;
  /// sudo on the host has refused to run without a terminal (requiretty).
  bool sudo_needs_terminal = false;
  /// For each user, the number of forms of `sudo su` that sudo has refused (exec/user_switch.hpp).
  std::map<std::string, std::size_t> refused_su_forms;
  /// The login has only SFTP.
  bool runs_no_commands = false;
  /// The warning that copies cannot be compared with their originals was logged.
  bool told_of_checksums = false;
  /// A warning that the attributes of files cannot be kept was logged already.
  bool told_of_attributes = false;

  struct FailedLogin {
    Error error;
    TimePoint time;
  };
  /// Set by log_in. The next call raises it once, unless it is old.
  std::optional<FailedLogin> failed_login;

 private:
  struct Opening;

  void begin_opening(Call& call);
  Awaitable<Channel> open_channel_to(Call& call, ChannelTarget target, bool waits = true);
  /// Waits until a channel is closed, because the server's limit is reached. Throws if `waits` is false.
  Awaitable<void> until_channel_closed(Call& call, std::shared_ptr<Session> session, bool waits);
  /// Opens a channel on a spare connection, because an opening blocks this one's session.
  Awaitable<Channel> open_on_spare(Call& call, ChannelTarget target, bool waits);
  void drop_idle_detours();
  [[nodiscard]] bool is_idle() const;
  [[nodiscard]] bool is_at_limit(const Session& session);
  /// Closes the SFTP channels that nobody uses. False: there was none.
  bool drop_idle_sftp();
  /// True if SFTP has all open channels. Then the call that copies a file may itself be waiting for another channel.
  [[nodiscard]] bool only_copies(const Session& session) const;
  static Awaitable<void> open(std::shared_ptr<Connection> self, std::shared_ptr<Opening> opening);
  static Awaitable<std::shared_ptr<Session>> open_session(Connection& self, Opening& opening);
  /// Throws Error("ssh.config") if the jump hosts in ssh_config form a cycle.
  [[nodiscard]] std::shared_ptr<net::Route> route_for(const Plan& plan);
  void throw_if_reached_through(const Connection& hop) const;
  [[nodiscard]] bool is_jump_for(const Connection& other) const;
  [[nodiscard]] Error channel_error(const std::string& why) const;

  asio::any_io_executor executor_;
  ConnectOptions options_;
  std::shared_ptr<LocalFiles> files_;
  std::shared_ptr<Session> session_;
  std::vector<std::weak_ptr<Connection>> jump_for_;  ///< connections that use this one as a jump host
  std::shared_ptr<Opening> opening_;
  std::weak_ptr<EarlyChannel> early_channel_;
  bool refuses_early_channel_ = false;  ///< sshd logs each refusal as an error
  std::string name_;
  std::optional<std::size_t> most_channels_;  ///< number of open channels when the server last refused one
  TimePoint most_until_{};                    ///< most_channels_ is valid until then
  /// Spare connections to the same host. A slow port-forward blocks every other opening on its session, so further
  /// openings alternate between these two.
  std::array<std::shared_ptr<Connection>, 2> spare_connections_;
  std::size_t next_spare_ = 0;
};

}  // namespace opshost::ssh
