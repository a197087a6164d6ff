#include "host/cli/stdout_damage.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "host/cli/session.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::cli {

namespace {

bool accepts_mask = false;

/// False for a terminal, /dev/null, and a log that also gets stderr.
bool has_program_as_reader() {
  struct stat output = {};
  struct stat errors = {};
  if (fstat(STDOUT_FILENO, &output) != 0 || S_ISCHR(output.st_mode)) return false;
  return fstat(STDERR_FILENO, &errors) != 0 || output.st_dev != errors.st_dev || output.st_ino != errors.st_ino;
}

/// NFS reports a full disk or quota only when a descriptor is closed.
int late_write_error() {
  const int copy = dup(STDOUT_FILENO);
  return copy >= 0 && close(copy) != 0 && errno != EINTR ? errno : 0;
}

/// Empty: none.
std::string damage_of_stdout() {
  auto& output = standard_output();
  if (output.kind() == OutputKind::log) return {};
  if (const int error = output.write_error() != 0 ? output.write_error() : late_write_error(); error != 0) {
    return "stdout could not be written (" + errno_text(error) +
           "), so the output is incomplete.\n"
           "What to do: check where stdout goes, and the free space there. No change was interrupted.\n";
  }
  if (output.kind() != OutputKind::data || !output.was_masked() || accepts_mask || !has_program_as_reader()) return {};
  return "the output is not exact: stdout has *** in place of a secret, or of text that looks like one.\n"
         "What to do: add --unmasked for the exact output, or --masked to accept the mask, as in `opshost run "
         "--unmasked SCRIPT`. No change was interrupted.\n";
}

}  // namespace

std::vector<Option> mask_options() {
  return {{.name = "--unmasked",
           .value_name = "",
           .doc = "write stdout exactly, with its secrets; not for procedures",
           .set = [](const std::string&) { standard_output().unmask(); },
           .behind = Behind::unless_flag},
          {.name = "--masked",
           .value_name = "",
           .doc = "do not fail if a file or pipe gets *** in place of a secret",
           .set = [](const std::string&) { accepts_mask = true; },
           .behind = Behind::unless_flag}};
}

ScriptOutput::ScriptOutput(OutputKind kind, std::function<bool()> is_unchanged) {
  if (accepts_mask && standard_output().is_unmasked()) {
    throw Error("usage.option", "--masked and --unmasked contradict each other; give one of them");
  }
  standard_output().treat_as(kind);
  standard_output().end_script_without_reader(std::move(is_unchanged));
}

ScriptOutput::~ScriptOutput() { standard_output().end_script_without_reader(nullptr); }

void treat_stdout_as_log() {
  if (standard_output().is_unmasked()) {
    throw Error("usage.option", "the output of a procedure is a log, and is always masked; leave out --unmasked");
  }
  standard_output().treat_as(OutputKind::log);
  standard_output().end_script_without_reader(nullptr);
}

int finish_stdout(int exit_code) {
  standard_output().flush();
  // The shell hides this exit code, and the script may have been about to make changes.
  if (exit_code == static_cast<int>(ExitCode::reader_left) && standard_output().is_dropped()) {
    say("opshost: the reader of stdout has left, so the script was ended; it had changed nothing\n");
  }
  const auto damage = damage_of_stdout();
  if (damage.empty()) return exit_code;
  log_in_file(Level::error, damage.substr(0, damage.find('\n')), {});
  say("opshost: " + damage);
  const bool is_success = exit_code == 0 || exit_code == static_cast<int>(ExitCode::plan_has_changes);
  return is_success ? static_cast<int>(ExitCode::step_failed) : exit_code;
}

}  // namespace opshost::cli
