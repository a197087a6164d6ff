#pragma once
// Reads the debug log of a starting OpenSSH client, to report a failed login with the code and text that libssh2's
// would have. A server can put text into that log, so it never decides what is trusted.
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bindings/ssh/transport/opening.hpp"

namespace opshost::ssh {

/// "FEATURE needs OpenSSH VERSION or newer ...", with advice.
std::string needs_newer_client(const std::string& feature, const std::string& version);

class ClientLog {
 public:
  /// `has_proxy`: a ProxyCommand writes to the same stream.
  explicit ClientLog(bool has_proxy) : has_proxy_(has_proxy) {}

  /// True if an error should show the line.
  bool take(std::string_view line);
  /// The same for a line after the login.
  static bool is_for_users(std::string_view line);

  [[nodiscard]] Stage stage() const { return stage_; }
  /// The server's identification. Empty with a ProxyCommand, which may be an ssh that logs the one of its own server.
  [[nodiscard]] std::string banner() const { return has_proxy_ ? std::string() : server_; }
  /// True if the client has logged a version before this one.
  [[nodiscard]] bool is_older_than(int major, int minor) const {
    return version_.first > 0 && version_ < std::pair(major, minor);
  }
  /// The current login method.
  [[nodiscard]] const std::string& method() const { return method_; }
  /// Call when a question of the current method is answered; the log does not show that.
  void note_answer() { trying_ = method_; }
  /// Call when a person has been asked for a key's passphrase.
  void note_typed_passphrase() { has_typed_passphrase_ = true; }

  /// Why ssh has exited. `note` is added to the error of a refused login.
  Awaitable<Error> failure(Call& call, const ConnectOptions& options, Progress progress, std::string note) const;
  /// The error for a login that the server has refused so far.
  [[nodiscard]] Error refusal(const ConnectOptions& options, const Progress& progress, const std::string& note) const;

 private:
  /// These three return true if the error will say what the line says.
  bool take_connection(std::string_view line);
  bool take_login(std::string_view line);
  bool take_disconnect(std::string_view line);
  void take_version(std::string_view line);
  void take_host_key(std::string_view line);
  void note_refused();

  [[nodiscard]] Error connection_failure(Progress& progress) const;
  Awaitable<Error> host_key_failure(Call& call, const ConnectOptions& options, const Progress& progress) const;
  [[nodiscard]] Error login_failure(const ConnectOptions& options, const Progress& progress,
                                    const std::string& note) const;

  bool has_proxy_;
  Stage stage_ = Stage::connect;
  std::pair<int, int> version_;  ///< of the client; zeros: unknown
  std::string lacking_;          ///< the error for a setting that the client is too old for
  std::string code_;             ///< empty: nothing has shown it
  std::string address_;          ///< that was tried last
  std::string connect_error_;    ///< "connection refused"
  std::string name_error_;
  std::string first_line_;  ///< of a server that has not identified itself
  std::string server_;      ///< "SSH-2.0-OpenSSH_9.2"
  HostKey host_key_;        ///< only type and fingerprint; empty for a certificate
  std::string method_;
  std::string methods_;  ///< what the server takes next
  std::string trying_;
  std::string tried_;
  std::string accepted_;
  std::string last_words_;
  std::string agent_error_;
  bool agent_has_key_ = false;
  bool has_typed_passphrase_ = false;
};

}  // namespace opshost::ssh
