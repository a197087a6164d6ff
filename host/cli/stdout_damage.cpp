#include "host/cli/stdout_damage.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <utility>

#include "host/cli/session.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/os/ci_job.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/output_format.hpp"

namespace opshost::cli {

namespace {

bool wants_all_masks = false;
bool wants_no_masks = false;
bool has_data_on_stdout = false;
bool has_masked_result = false;
bool has_altered_result = false;

enum class StdoutReader : std::uint8_t {
  program,
  person,   ///< a terminal, or a log that also gets stderr
  unknown,  ///< a pipe in a CI job leads to its log or to a program
};

StdoutReader reader_of_stdout() {
  struct stat output = {};
  struct stat errors = {};
  if (fstat(STDOUT_FILENO, &output) != 0) return StdoutReader::program;
  const bool is_stderr =
      fstat(STDERR_FILENO, &errors) == 0 && output.st_dev == errors.st_dev && output.st_ino == errors.st_ino;
  if (is_stderr || is_terminal(STDOUT_FILENO)) return StdoutReader::person;
  // Some runners, such as those in Node.js, connect a job by sockets.
  const bool is_pipe = S_ISFIFO(output.st_mode) || S_ISSOCK(output.st_mode);
  return is_pipe && is_ci_job() ? StdoutReader::unknown : StdoutReader::program;
}

Masks masks_of_data() {
  if (wants_all_masks) return Masks::all;
  return wants_no_masks || reader_of_stdout() == StdoutReader::program ? Masks::none : Masks::own_secrets;
}

void refuse_both_mask_options() {
  if (wants_all_masks && wants_no_masks)
    throw Error("usage.option", "--masked and --unmasked contradict each other; give one of them");
}

/// NFS reports a full disk or quota only when a descriptor is closed.
int late_write_error() {
  const int copy = dup(STDOUT_FILENO);
  return copy >= 0 && close(copy) != 0 && errno != EINTR ? errno : 0;
}

/// json_text writes null for a number that is not finite, and U+FFFD for a byte that is not UTF-8.
bool fits_json(const Value& value) {
  if (const auto* number = value.get_if<double>()) return std::isfinite(*number);
  if (const auto* text = value.get_if<std::string>()) return is_utf8(*text);
  if (const auto* list = value.get_if<ValueList>()) return std::ranges::all_of(*list, fits_json);
  const auto* map = value.get_if<ValueMap>();
  return map == nullptr ||
         std::ranges::all_of(*map, [](const auto& field) { return is_utf8(field.first) && fits_json(field.second); });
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
  if (has_altered_result) {
    return "the result is not exact: JSON has no NaN, infinity, or text that is not UTF-8.\n"
           "What to do: return such a value in another form, such as base64. The run is done.\n";
  }
  const bool is_inexact = has_masked_result || (has_data_on_stdout && output.was_masked());
  if (!is_inexact || wants_all_masks || reader_of_stdout() != StdoutReader::unknown) return {};
  return "the output is not exact: it has *** in place of a secret, because CI is set and the pipe may be a log.\n"
         "What to do: redirect stdout to a file, or add --unmasked for the exact output, or --masked to accept the "
         "mask, as in `opshost run --unmasked SCRIPT`. No change was interrupted.\n";
}

}  // namespace

std::vector<Option> mask_options() {
  return {{.name = "--unmasked",
           .value_name = "",
           .doc = "mask no secrets in stdout; of a procedure, only in its --json result",
           .set = [](const std::string&) { wants_no_masks = true; },
           .behind = Behind::unless_flag},
          {.name = "--masked",
           .value_name = "",
           .doc = "mask secrets in stdout, and text that looks like one",
           .set = [](const std::string&) { wants_all_masks = true; },
           .behind = Behind::unless_flag}};
}

ScriptOutput::ScriptOutput(bool is_data, std::function<bool()> is_unchanged) {
  refuse_both_mask_options();
  has_data_on_stdout = is_data;
  if (is_data || wants_all_masks || wants_no_masks) standard_output().treat_as(OutputKind::result, masks_of_data());
  standard_output().end_script_without_reader(std::move(is_unchanged));
}

ScriptOutput::~ScriptOutput() { standard_output().end_script_without_reader(nullptr); }

void treat_stdout_as_report() {
  has_data_on_stdout = false;
  standard_output().treat_as(OutputKind::result, is_terminal(STDOUT_FILENO) ? Masks::all : Masks::all_but_short);
}

void treat_stdout_as_log() {
  refuse_both_mask_options();
  if (wants_no_masks && !is_json_output()) {
    throw Error("usage.option",
                "the output of a procedure is a log, and is always masked; leave out --unmasked, or add --json for "
                "its exact result");
  }
  standard_output().treat_as(is_json_output() ? OutputKind::result : OutputKind::log, Masks::all);
  standard_output().end_script_without_reader(nullptr);
}

std::string json_of_result(const Value& result) {
  const auto shown = displayed_value(result, masks_of_data());
  auto text = json_text(shown);
  has_altered_result = !fits_json(result);
  has_masked_result = text != json_text(result);
  return text;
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
