#pragma once
// A command running in a channel, until its output and its end are complete.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/exec/login_noise.hpp"
#include "bindings/ssh/exec/sudo_dialog.hpp"
#include "bindings/ssh/transport/connection.hpp"
#include "host/runtime/base/text/output.hpp"
#include "host/runtime/fiber/last_line.hpp"

namespace opshost::ssh {

class RemoteCommand {
 public:
  /// `mark`: a line of stdout is not passed to `on_line` from this text on; empty: none.
  RemoteCommand(Call& call, Connection& connection, const RunOptions& options, const CommandToken& token,
                std::string mark = {});

  /// Makes `begin` use this channel, unless it is empty.
  void use(Channel channel) { channel_ = std::move(channel); }
  /// For a kept shell (kept_shell.hpp): `request` replaces the input, which stays open, and the command ends at
  /// `end_mark`. If `channel` has a running shell, `hold` follows without `begin`.
  void use_kept_shell(Channel channel, std::string request, std::string end_mark);
  /// After `finish`: the kept shell's channel. Empty if the shell has ended instead of reporting the command's end.
  Channel take_channel() { return std::move(channel_); }
  /// Opens a channel and sends the command. `waits`: wait for a free channel. If it throws Error without maybe_applied,
  /// nothing was started.
  Awaitable<void> begin(std::string line, bool waits = true);
  /// True if the host may have started the command.
  [[nodiscard]] bool was_sent() const { return sent_; }
  /// Returns when the command has ended or the call was stopped. Throws Error("ssh.lost") with maybe_applied, and
  /// Error("ssh.as_user") if sudo refuses.
  Awaitable<void> hold();
  /// True if the command has ended and its output is complete. If a program that it left behind holds the output open:
  /// everything up to the command's end.
  [[nodiscard]] bool complete() const { return complete_; }
  /// Call when complete. Throws Error("ssh.lost") if the server reported no exit status, Error("ssh.as_user"), and
  /// Error("ssh.shell") if the login did not start the command.
  CommandResult finish();
  /// For a stopped and killed command: waits for its end until `other` is stopped too. False: it has not ended.
  Awaitable<bool> ends(Call& other);
  [[nodiscard]] StoppedCommand stopped();
  /// True if sudo or our own line on stderr reports that the command's directory does not exist.
  [[nodiscard]] bool found_no_directory() const;

 private:
  struct Stream {
    Stream(int id, const char* name, std::size_t keep, std::string mark)
        : id(id), name(name), noise(std::move(mark)), kept(keep) {}
    int id;
    const char* name;
    LoginNoise noise;
    TailBuffer kept;
    LineSplitter lines;
  };

  Awaitable<void> ask_for_terminal();
  Awaitable<bool> exchange();
  void look_for_end();
  [[nodiscard]] bool is_at_end_mark() const;
  CommandResult finish_at_end_mark();
  Awaitable<void> make_round_trip();
  void complete_with_open_output();
  bool read(Stream& stream);
  bool write();
  void take(Stream& stream, std::string_view bytes);
  Awaitable<void> hand_out_lines();
  [[nodiscard]] Error lost(const std::string& why) const;

  Call& call_;
  Connection& connection_;
  const RunOptions& options_;
  const CommandToken& token_;
  std::string mark_;
  std::string end_mark_;  ///< empty: the command has its own channel
  Channel channel_;
  TimePoint began_{};
  Stream output_;
  Stream errors_;
  LastLine last_line_;
  std::optional<SudoDialog> sudo_;  ///< until the command starts as another user
  std::string input_;
  std::size_t written_ = 0;
  bool input_ended_ = false;
  bool complete_ = false;
  bool output_open_ = false;
  int quiet_trips_ = 0;  ///< round trips since the last output
  bool sent_ = false;
};

}  // namespace opshost::ssh
