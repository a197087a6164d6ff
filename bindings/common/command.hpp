#pragma once
// Commands, the same wherever programs run: on this machine, on a host, in a container. A binding adds what only its
// place has with OPSHOST_DERIVED_RECORD.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "bindings/net/secret_text.hpp"
#include "host/runtime/base/size.hpp"
#include "host/runtime/declare/accepted_codes.hpp"
#include "host/runtime/declare/record.hpp"
#include "host/runtime/fiber/callback.hpp"

namespace opshost::place {

class StdoutFile;

struct RunOptions {
  net::SecretText input{};
  std::optional<std::string> cwd{};
  std::optional<std::string> as_user{};
  AcceptedCodes accept = ExitCodeList{0};
  Duration grace = std::chrono::seconds(2);
  Size max_output = 16_MiB;
  Callback<std::string, std::string> on_line{};
  std::optional<std::string> stdout_file{};
  bool repeatable = false;
  std::shared_ptr<StdoutFile> opened_file{};  ///< not an option of scripts: `stdout_file`, while the command runs
  bool shows_last_line = false;               ///< not an option of scripts: the live progress wants a LastLine
};
OPSHOST_RECORD(
    RunOptions, "Options for running a program",
    (input, "text to send to its stdin, followed by EOF; default is an empty stdin", named("stdin")),
    (cwd, "working directory; default is opshost's own (local), the user's home (ssh), or the container's (docker)"),
    (as_user, "user to run it as; on this machine only root can do this, on a host it needs sudo"),
    (accept, "exit codes that count as success, or \"any\""),
    (grace, "time between SIGTERM and SIGKILL when it must be stopped"),
    (max_output, "limit for each output, in bytes; of a longer one, only `stdout_tail` or `stderr_tail` is kept"),
    (stdout_file,
     "for `run`: a file of this machine that gets its stdout, of any size. It is replaced only after success; a new "
     "one has the mode 0600"),
    (on_line, "called with each line and \"stdout\" or \"stderr\" while it runs; lines over 1MiB come in pieces"),
    (repeatable, "for `run`: true if the command is idempotent, so that a resume may run it again"))

struct CommandOutput {
  std::string output{};
  std::string errors{};
  std::uint64_t output_dropped = 0;
  std::uint64_t errors_dropped = 0;
  Duration duration{};
  std::optional<std::string> stdout_tail{};  ///< set only in Lua (host/runtime/lua/cut_stdout.hpp)
  std::optional<std::string> stderr_tail{};  ///< the same
};
OPSHOST_RECORD(CommandOutput, "The output of a program",
               (output, "its stdout; reading it raises command.output_cut if it exceeded max_output", named("stdout")),
               (stdout_tail, "the end of a stdout that exceeded max_output; otherwise nil"),
               (errors, "its stderr; reading it raises command.output_cut if it exceeded max_output", named("stderr")),
               (stderr_tail, "the end of a stderr that exceeded max_output; otherwise nil"),
               (output_dropped, "number of bytes missing at the start of stdout, because it exceeded max_output",
                named("stdout_dropped")),
               (errors_dropped, "number of bytes missing at the start of stderr, because it exceeded max_output",
                named("stderr_dropped")),
               (duration, "run time in seconds"))

struct CommandResult : CommandOutput {
  std::optional<std::int64_t> exit_code{};
  std::optional<std::string> signal{};
  bool output_open = false;
  std::optional<bool> disk_full{};
};
OPSHOST_DERIVED_RECORD(
    CommandResult, CommandOutput, "The result of a program", (exit_code, "its exit code; nil if a signal ended it"),
    (signal, "the signal that ended it: \"SIGKILL\""),
    (output_open,
     "true: a program that it started still holds stdout or stderr open. That program continues, but its further "
     "output is lost, and writing it may end the program. Start such programs with their output in a file"),
    (disk_full,
     "true: a full disk may have cut the outputs of a tracked command on a host. Reading `stdout` or `stderr` then "
     "raises command.output_cut, and `stdout_tail` and `stderr_tail` have what was stored; otherwise nil"))

/// The detail of a timeout.
struct StoppedCommand {
  std::string output{};
  std::string errors{};
  Duration duration{};
  std::optional<std::string> kill_failed{};
  bool is_output_known = true;  ///< only for the message
  bool is_output_cut = false;   ///< only for the message: `max_output` has dropped bytes
};
OPSHOST_RECORD(StoppedCommand, "A program that was terminated before it finished",
               (output, "its stdout so far, or the end of it", named("stdout")),
               (errors, "its stderr so far, or the end of it", named("stderr")), (duration, "run time in seconds"),
               (kill_failed, "why it could not be killed; it may still be running"))

}  // namespace opshost::place
