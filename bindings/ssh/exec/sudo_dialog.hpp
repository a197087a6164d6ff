#pragma once
// What sudo, su or doas writes before a command starts as another user: it may ask for a password, or refuse.
#include <optional>
#include <string>
#include <string_view>

#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/transport/connection.hpp"

namespace opshost::ssh {

/// `as_user_method` as it was written.
std::optional<std::string> method_text(const ConnectOptions& options);
/// `password`: of the call.
UserSwitch user_switch(const Connection& connection, const Secret& password = {});
/// True if the error is a refusal after which a single program may still be allowed, without a shell. False after a
/// wrong password: sending it again could lock the account.
bool may_allow_bare_sudo(const Connection& connection, const Error& error);

/// For a command whose line is from `command_line`, with `as_user`.
class SudoDialog {
 public:
  /// The connection has to outlive it. Create it together with the line, because other calls may change the form of
  /// `sudo su`.
  SudoDialog(Connection& connection, std::string user, const Secret& password, const CommandToken& token)
      : connection_(connection),
        user_(std::move(user)),
        password_(password.empty() ? connection.options().as_user_password : password),
        wanted_(token.password_wanted()),
        prompt_mark_(token.prompt_may_follow()),
        began_(token.began()),
        how_(user_switch(connection, password)) {}

  /// Takes bytes of stderr, and sends the password if sudo asks for it. Once the command has started, returns what the
  /// command itself wrote; until then nullopt. Throws Error("ssh.as_user").
  std::optional<std::string> take(std::string_view bytes, const Channel& channel);
  /// The error if the channel ended before the command started. Sets Connection::sudo_needs_terminal if that is the
  /// reason.
  [[nodiscard]] Error ended() const;

 private:
  /// Removes a request for the password from what was said. False: there is none.
  bool take_prompt();
  /// The position after the line of `began`; npos: it has not arrived.
  [[nodiscard]] std::size_t end_of_dialog() const;
  /// Makes the next attempt use the next form of `sudo su`, if there is one.
  void give_up_su_form() const;
  [[nodiscard]] std::string program() const;
  [[nodiscard]] Error password_missing() const;
  [[nodiscard]] Error refusal(const std::string& what) const;

  Connection& connection_;
  std::string user_;
  Secret password_;
  std::string wanted_;
  std::string prompt_mark_;
  std::string began_;
  UserSwitch how_;
  std::string said_;
  bool awaits_prompt_ = false;
  bool gave_password_ = false;
};

/// Create it before an attempt to start a command. A second attempt is safe: if sudo refuses, nothing was started.
class TerminalRetry {
 public:
  explicit TerminalRetry(const Connection& connection)
      : connection_(connection), had_one_(connection.sudo_needs_terminal), su_forms_(connection.refused_su_forms) {}
  /// True if sudo requires a terminal, and the attempt had none; or if there is another form of `sudo su` to try.
  [[nodiscard]] bool may_help(const Error& error) const;

 private:
  const Connection& connection_;
  bool had_one_;
  std::map<std::string, std::size_t> su_forms_;
};

/// Throws Error("usage.argument") if a call has a password for sudo, but does not use sudo.
void refuse_unused_password(const std::optional<std::string>& as_user, const Secret& password);

}  // namespace opshost::ssh
