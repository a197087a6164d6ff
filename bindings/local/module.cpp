#include <sys/stat.h>

#include "bindings/common/argument_checks.hpp"
#include "bindings/common/environment_from_lua.hpp"
#include "bindings/common/new_file_mode.hpp"
#include "bindings/local/files/downloaded.hpp"
#include "bindings/local/files/file_work.hpp"
#include "bindings/local/files/files.hpp"
#include "bindings/local/files/temp_places.hpp"
#include "bindings/local/port.hpp"
#include "bindings/local/process/process.hpp"
#include "bindings/local/standard_input.hpp"
#include "bindings/local/system_error.hpp"
#include "host/cli/binding.hpp"
#include "host/runtime/plan/downloads.hpp"

namespace opshost::local {

namespace {

using namespace lua;

mode_t read_umask() noexcept {
  const mode_t mask = ::umask(0077);
  ::umask(mask);
  return mask;
}

/// Reading the umask sets it, so it is read before any thread exists.
const mode_t kUmask = read_umask();

// Returns nothing: a plan could not know whether the directory existed.
Awaitable<void> write_text(Call& call, std::string path, net::SecretText content, WriteFileOptions options) {
  options.new_file_mode = place::mode_of_new_file(content) & ~kUmask;
  return write_file(call, std::move(path), net::take_revealed(std::move(content)), std::move(options));
}

Awaitable<void> append_text(Call& call, std::string path, net::SecretText content, AppendOptions options) {
  const auto new_file_mode = place::mode_of_new_file(content) & ~kUmask;
  return append_file(call, std::move(path), net::take_revealed(std::move(content)), std::move(options), new_file_mode);
}

void check_rename(const std::string& path, const std::string& new_path, const RenameOptions&) {
  check_path(path);
  check_path(new_path);
}

void check_path_to_delete(const std::string& path) {
  check_path(path);
  check_last_part(path);
}

Awaitable<void> mkdir(Call& call, std::string path, MkdirOptions options) {
  co_await make_directory(call, std::move(path), std::move(options));
}

Awaitable<void> delete_file(Call& call, std::string path, DeleteOptions options) {
  co_await delete_path(call, std::move(path), options);
}

// observe, not change: the file is deleted when opshost ends, so creating it needs no step.
Awaitable<std::string> temp(Call& call, TempOptions options) { return make_temp(call, std::move(options)); }

const Raises kRunRaises{"local.exit",       "local.signal", "local.timeout",      "local.not_found",
                        "local.permission", "local.cwd",    "local.user_unknown", "local.system"};
const Raises kReadsFiles{"local.not_found", "local.permission", "local.wrong_type", "local.system"};
const Raises kWritesFiles{"local.not_found", "local.permission", "local.wrong_type",
                          "local.read_only", "local.no_space",   "local.system"};

void declare_commands(Module& module) {
  module.observe("read", read_actual_paths,
                 {{"command", "the program and its arguments"}, {"options", "how to run it"}},
                 "Run a program that only reads; a plan runs it too", kRunRaises, Returns{"its result"},
                 Example{"local machine = require \"local\"\n"
                         "local result = machine.read({\"uname\", \"-s\"})\n"
                         "print(result.exit_code, result.stdout)"},
                 Reach::anything);
  // For logins: a plan neither shows their arguments nor takes their results for altered.
  module.observe("log_in", run_process, {{"command", "the program and its arguments"}, {"options", "how to run it"}},
                 "Run a program that gives credentials", kRunRaises, Hidden{}, Reach::nothing);
  module.change("run", run_process, {{"command", "the program and its arguments"}, {"options", "how to run it"}},
                "Run a program that changes something; a plan only shows it",
                Says{"run {command}[ as {as_user}][ in {cwd}][, saving its stdout in {stdout_file}]"}, kRunRaises,
                Raises{"command.stdout_file"}, Returns{"its result"},
                Example{"local machine = require \"local\"\n"
                        "local folder = machine.temp()\n"
                        "machine.run({\"touch\", folder .. \"/ready\"})\n"
                        "machine.run({\"sh\", \"-c\", \"exit 3\"}, { accept = { 0, 3 } })"},
                Reach::anything, Checks{&check_command});
}

void declare_reading(Module& module) {
  module.observe("ask_port", ask_port,
                 {{"host", "name or address"}, {"port", "its number"}, {"options", "timeout and route"}},
                 "Check whether a TCP port accepts connections", Raises{"local.unreachable"}, Hidden{});
  module.observe("read_file", read_actual_file, {{"path", "the file"}, {"options", "options"}}, "Read a whole file",
                 kReadsFiles, Raises{"local.too_large"}, Touches{"this machine", 1}, Returns{"its bytes"});
  // lua/lines.lua splits the blocks, because a waiting call for each line would be slow.
  module.observe("lines", actual_line_blocks, {{"path", "the file"}},
                 "Read a text file of any size line by line, in constant memory", kReadsFiles,
                 Raises{"local.too_large"}, Touches{"this machine", 1},
                 Returns{"the lines, without their line breaks and without a byte order mark"},
                 Example{"for line in require(\"local\").lines(\"/etc/passwd\") do\n"
                         "  if line:find(\"^root:\") then print(line) end\n"
                         "end"});
  const Raises reads_stdin{"local.no_stdin", "local.too_large", "local.system"};
  module.observe("read_stdin", read_stdin, {{"options", "size limit and timeout"}},
                 "Read all of standard input (stdin), from a pipe or a file; only in a plain script", reads_stdin,
                 Returns{"the bytes that have not been read yet"}, Reach::nothing,
                 Example{"local input = require(\"local\").read_stdin { max_size = \"1MiB\" }\n"
                         "print(#input, \"bytes\")"});
  module.observe("stdin_lines", stdin_lines, {{"options", "size limit and timeout of each line"}},
                 "Read standard input (stdin) line by line, as it arrives; only in a plain script", reads_stdin,
                 Returns{"the lines, without their line breaks"}, Reach::nothing,
                 Example{"for line in require(\"local\").stdin_lines() do\n"
                         "  if line:find(\"ERROR\") then print(line) end\n"
                         "end"});
  module.observe("read_credentials", read_actual_file, {{"path", "the file"}, {"options", "options"}},
                 "Read a file with credentials", kReadsFiles, Raises{"local.too_large"}, Hidden{}, Reach::nothing);
  module.observe("stat", stat_actual_path, {{"path", "the file, directory or link"}, {"options", "options"}},
                 "Read type, size, owner and mode of a path", kReadsFiles, Touches{"this machine", 1});
  module.observe("exists", find_actual_path, {{"path", "the file, directory or link"}},
                 "Read the status of a path that may not exist", Raises{"local.permission", "local.system"},
                 Touches{"this machine", 1}, Returns{"nil if it does not exist"});
  module.observe("list", list_directory, {{"path", "the directory"}, {"options", "what to list"}},
                 "List a directory, sorted by name", kReadsFiles, Raises{"local.too_large"},
                 Touches{"this machine", 1});
  module.observe("checksum", actual_checksum, {{"path", "the file"}, {"options", "which checksum"}},
                 "Compute the checksum of a file", kReadsFiles, Touches{"this machine", 1},
                 Returns{"lower-case hexadecimal digits"});
  module.observe(
      "temp", temp, {{"options", "type, prefix and location"}},
      "Create a temporary directory or file; it is deleted when opshost ends, unless an unfinished step needs it",
      DiffersEachRun{}, kWritesFiles, Returns{"its path"}, Reach::nothing);
  module.observe("download_target", download_target, {{"path", "the destination"}}, "Check what a download would find",
                 Hidden{}, Reach::nothing);
  module.observe("divert_download", divert_download, {{"path", "the destination"}},
                 "Let a download of a plan write a temporary copy", kWritesFiles, Hidden{}, Reach::nothing);
  module.observe("withdraw_download", gate::downloads::withdraw, {{"path", "the destination"}},
                 "Revert divert_download", Hidden{}, Reach::nothing);
}

void declare_writing(Module& module) {
  module.change("write_file", write_text,
                {{"path", "the file"}, {"content", "the new content"}, {"options", "mode, owner, group, parents"}},
                "Replace a file's content atomically: readers see the old or the new content. Without `mode`, the "
                "umask applies to a new file",
                Says{"write {path}"}, Repeatable{}, kWritesFiles, Raises{"local.user_unknown"},
                Touches{"this machine", 1}, place::checks_path_and_mode(check_file_path));
  module.change(
      "append_file", append_text,
      {{"path", "the file"}, {"content", "the text to add, with its own line end"}, {"options", "mode, parents"}},
      "Append to a file, like >> in a shell; a missing file is created, with the umask unless you give `mode`",
      Says{"append to {path}"}, kWritesFiles, Touches{"this machine", 1}, place::checks_path_and_mode(check_file_path));
  module.change("rename", rename_path,
                {{"path", "the file, link or directory"},
                 {"new_path", "its whole new path"},
                 {"options", "whether to replace a file"}},
                "Rename or move a file or directory within its file system",
                Says{"rename {path} to {new_path}[replace?, replacing a file there]"}, kWritesFiles,
                Raises{"local.exists"}, Touches{"this machine"}, Checks{&check_rename});
  module.change("mkdir", mkdir, {{"path", "the directory"}, {"options", "mode, owner, group, parents"}},
                "Create a directory, if it does not exist", Says{"create the directory {path}"}, Repeatable{},
                kWritesFiles, Raises{"local.user_unknown"}, Touches{"this machine", 1},
                place::checks_path_and_mode(check_path));
  module.change("chmod", change_mode, {{"path", "the file or directory"}, {"mode", "\"0644\""}},
                "Set the permissions of a path", Says{"set the mode of {path} to {mode}"}, Repeatable{}, kWritesFiles,
                Touches{"this machine", 1}, place::checks_path_and_mode(check_path));
  module.destroy("delete", delete_file, {{"path", "the file, link or directory"}, {"options", "recursive or not"}},
                 "Delete a file or directory, if it exists", Says{"delete {path}[recursive?, with everything in it]"},
                 Repeatable{}, kWritesFiles, Raises{"local.not_empty", "local.refused"}, Touches{"this machine", 1},
                 place::checks_path_and_mode(check_path_to_delete));
}

void keep_temp(const std::string& path, const std::string& link) { TempPlaces::of_this_process().keep(path, link); }

void release_temps(const std::string& prefix) { TempPlaces::of_this_process().release(prefix); }

void declare_for_resumes(Module& module) {
  module.observe("delete_leftover", delete_leftover, {{"path", "the file"}, {"key", "key of the change"}},
                 "Delete the temporary file that a killed process left", Hidden{}, Reach::nothing);
  module.observe("keep_temp", keep_temp, {{"path", "a result of `temp`"}, {"link", "its link in the run's folder"}},
                 "Keep a temporary path for a resume", Hidden{}, Reach::nothing);
  module.observe("release_temps", release_temps, {{"prefix", "of their links"}},
                 "Delete these kept paths when this process ends", Hidden{}, Reach::nothing);
}

void declare_errors(Module& module) {
  module.error<CommandResult>("local.exit", "the program ended with an exit code that `accept` does not list",
                              "read the program's stderr in the message; add the code to `accept` if it is expected");
  module.error<CommandResult>("local.signal", "the program was ended by a signal that opshost did not send",
                              "find out what sent it: the OOM killer (dmesg), an administrator, or a crash");
  module.error<StoppedCommand>("local.timeout", "no answer within `timeout`; a running program was killed",
                               "set a longer `timeout` on the call (or on the step, for a command without its own), or "
                               "find out what the program waits for");
  module.error<SystemFailure>("local.not_found", "the program, file or directory does not exist", "check the spelling");
  module.error<SystemFailure>("local.permission", "the operating system does not allow this",
                              "run opshost as a user that has access, or change the permissions");
  module.error<SystemFailure>("local.cwd", "the working directory in `cwd` cannot be entered",
                              "create the directory, or check its permissions");
  module.error<SystemFailure>("local.user_unknown", "this machine has no such user or group",
                              "check the spelling of the name");
  module.error<SystemFailure>("local.wrong_type",
                              "the path is a directory where a file is needed, or a file where a directory is needed",
                              "check the path for typos, and the type of file at it");
  module.error<SystemFailure>("local.read_only", "the file system is mounted read-only",
                              "remount it read-write, or write elsewhere");
  module.error<SystemFailure>("local.no_space", "the file system or the disk quota is full",
                              "free some space, then run it again");
  module.error<SystemFailure>("local.too_large", "the data is larger than a limit",
                              "raise the limit named in the message, or read less");
  module.error<SystemFailure>("local.exists", "the new path exists already",
                              "choose another path, or replace a file with replace = true");
  module.error<SystemFailure>("local.not_empty", "the directory is not empty",
                              "use recursive = true to delete its content too");
  module.error<SystemFailure>("local.refused", "this path is protected from deletion",
                              "delete single files or directories inside it");
  module.error("local.no_stdin", "standard input cannot be read as data here",
               "pipe UTF-8 text into a plain script; give a procedure a parameter or a file");
  module.error("local.unreachable", "the port could not be checked",
               "fix the problem in the message, for example an unknown host name");
  module.error<SystemFailure>("local.system", "the operating system refused for another reason",
                              "fix the problem at the end of the message; err.detail has the system's error number");
}

void declare(Module& module) {
  module.subject("this machine");
  module.doc(
      "Runs programs and works with files where opshost itself runs. A relative path starts at opshost's own "
      "working directory; one that starts with \"~\" is refused.");
  module.example(
      "local machine = require \"local\"\n"
      "local result = machine.read({\"uptime\"})\n"
      "print(result.stdout)");
  declare_commands(module);
  declare_reading(module);
  declare_writing(module);
  declare_for_resumes(module);
  declare_errors(module);
}

}  // namespace

cli::Binding binding() { return {.modules = {{"local", "Processes and files of this machine", declare}}}; }

}  // namespace opshost::local
