#include "bindings/common/argument_checks.hpp"
#include "bindings/common/environment_from_lua.hpp"
#include "bindings/common/new_file_mode.hpp"
#include "bindings/ssh/config/look_up.hpp"
#include "bindings/ssh/errors.hpp"
#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/exec/job_answer.hpp"
#include "bindings/ssh/exec/sudo_dialog.hpp"
#include "bindings/ssh/exec/tracked.hpp"
#include "bindings/ssh/files/file_commands.hpp"
#include "bindings/ssh/files/files.hpp"
#include "bindings/ssh/files/leftovers.hpp"
#include "bindings/ssh/files/local_tree.hpp"
#include "bindings/ssh/files/remote_file.hpp"
#include "bindings/ssh/host.hpp"
#include "bindings/ssh/hosts_command.hpp"
#include "bindings/ssh/terminal.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "host/cli/binding.hpp"
#include "host/runtime/plan/downloads.hpp"

namespace opshost::ssh {

namespace {

using namespace lua;

Awaitable<std::shared_ptr<Host>> connect(Call& call, ConnectOptions options) {
  co_return std::make_shared<Host>(Connection::shared(call.executor(), options),
                                   options.socket_user ? options.socket_user : options.as_user);
}

std::shared_ptr<Job> job_named(std::shared_ptr<Connection> connection, std::string name, JobOwner owner) {
  return std::make_shared<Job>(std::move(connection), std::move(name), std::move(owner));
}

const Raises kConnecting{
    "ssh.unreachable", "ssh.protocol", "ssh.host_key_unknown", "ssh.host_key_changed", "ssh.auth", "ssh.key",
    "ssh.agent",       "ssh.config",   "ssh.known_hosts",      "ssh.channel",          "ssh.lost", "ssh.shell"};
const Raises kRunning{"ssh.exit", "ssh.signal", "ssh.timeout", "ssh.cwd", "ssh.as_user", "ssh.no_space"};

// Long, because `connect_timeout` limits a scan, and may have any value.
constexpr Duration kScanTimeout = std::chrono::minutes(10);
constexpr Duration kFollowTimeout = std::chrono::seconds(60);

const Raises kFiles{"ssh.not_found", "ssh.permission", "ssh.wrong_type", "ssh.file"};
const Raises kAsUser{"ssh.as_user"};

Awaitable<TransferResult> download(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                   std::string local_path, TransferOptions options) {
  local_path = gate::downloads::actual_path(local_path);
  return get_file(call, std::move(connection), std::move(path), std::move(local_path), std::move(options));
}

void declare_reading(HandleBuilder<Host>& host) {
  host.observe("read_file", read_file, {{"path", "the file"}, {"options", "size limit"}}, "Read a whole file",
               kConnecting, kFiles, kAsUser, Raises{"ssh.too_large"}, Returns{"its bytes"}, TouchesPath{1});
  host.observe("stat", stat_path, {{"path", "the file, directory or link"}, {"options", "whether to follow links"}},
               "Read type, size, owner and mode of a path", kConnecting, kFiles, kAsUser, TouchesPath{1});
  host.observe("exists", find_path, {{"path", "the file, directory or link"}, {"options", "whose permissions to use"}},
               "Read the status of a path that may not exist", kConnecting, kFiles, kAsUser,
               Returns{"nil if it does not exist"}, TouchesPath{1});
  host.observe("list", list_directory, {{"path", "the directory"}, {"options", "what to list"}},
               "List a directory, sorted by name", kConnecting, kFiles, kAsUser, Raises{"ssh.too_large"},
               TouchesPath{1});
  host.observe("checksum", checksum, {{"path", "the file"}, {"options", "which checksum"}},
               "Compute the checksum of a file, on the host", kConnecting, kFiles, kAsUser, Raises{"ssh.checksum"},
               Returns{"lower-case hexadecimal digits"}, TouchesPath{1});
  host.observe(
      "get", download,
      {{"path", "the file or directory on the host"},
       {"local_path", "the local target; a file may also go into an existing directory"},
       {"options", "options of the copy"}},
      "Copy a file or directory from the host to this machine; each file is replaced atomically, but not by a plan",
      kConnecting, kFiles, kAsUser, Raises{"ssh.local_file", "ssh.checksum", "ssh.timeout"}, TouchesPath{1});
}

Awaitable<void> write_text(Call& call, std::shared_ptr<Connection> connection, std::string path,
                           net::SecretText content, WriteFileOptions options) {
  options.new_file_mode = place::mode_of_new_file(content);
  return write_file(call, std::move(connection), std::move(path), net::take_revealed(std::move(content)),
                    std::move(options));
}

Awaitable<void> append_text(Call& call, std::shared_ptr<Connection> connection, std::string path,
                            net::SecretText content, AppendOptions options) {
  const auto new_file_mode = place::mode_of_new_file(content);
  return append_file(call, std::move(connection), std::move(path), net::take_revealed(std::move(content)),
                     std::move(options), new_file_mode);
}

void check_rename(const std::string& path, const std::string& new_path, const RenameOptions&) {
  check_path(path);
  check_path(new_path);
}

void check_put(const std::string&, const std::string& path, const TransferOptions& options) {
  check_path(path);
  if (options.mode) parse_mode(*options.mode);
}

void check_job(const std::string& name, const Command& command, const JobOptions& options) {
  check_command(command, run_options_of(options));
  const JobQuestion checks_name("start", name);
}

void declare_writing(HandleBuilder<Host>& host) {
  host.change("write_file", write_text,
              {{"path", "the file"}, {"content", "the new content"}, {"options", "mode, owner, group, parents"}},
              "Replace a file's content atomically: readers see the old or the new content",
              Says{"write {path}[ as {as_user}]"}, Repeatable{}, kConnecting, kFiles, kAsUser,
              Raises{"ssh.no_space", "ssh.user_unknown", "ssh.attributes"}, TouchesPath{1},
              place::checks_path_and_mode(check_path));
  host.change(
      "append_file", append_text,
      {{"path", "the file"}, {"content", "the text to add, with its own line end"}, {"options", "mode, parents"}},
      "Append to a file, like >> in a shell; a missing file is created", Says{"append to {path}[ as {as_user}]"},
      kConnecting, kFiles, kAsUser, Raises{"ssh.no_space"}, TouchesPath{1}, place::checks_path_and_mode(check_path));
  host.change("rename", rename_path,
              {{"path", "the file, link or directory"},
               {"new_path", "its whole new path"},
               {"options", "whether to replace a file"}},
              "Rename or move a file or directory within its file system; needs only SFTP",
              Says{"rename {path} to {new_path}[replace?, replacing a file there][ as {as_user}]"}, kConnecting, kFiles,
              kAsUser, Raises{"ssh.exists"}, Checks{&check_rename});
  host.change("put", put_file,
              {{"local_path", "the local file or directory"},
               {"path", "the target on the host; a file may also go into an existing directory"},
               {"options", "options of the copy"}},
              "Copy a file or directory from this machine to the host; each file is replaced atomically",
              Says{"copy {local_path} to {path}[ as {as_user}]"}, SendsFile{1}, Repeatable{}, kConnecting, kFiles,
              kAsUser, Raises{"ssh.no_space", "ssh.attributes", "ssh.local_file", "ssh.checksum", "ssh.timeout"},
              TouchesPath{2}, Checks{&check_put});
  host.change("mkdir", make_directory, {{"path", "the directory"}, {"options", "mode, owner, group, parents"}},
              "Create a directory, if it does not exist", Says{"create the directory {path}[ as {as_user}]"},
              Repeatable{}, kConnecting, kFiles, kAsUser, Raises{"ssh.user_unknown"}, TouchesPath{1},
              place::checks_path_and_mode(check_path));
  host.change("temp", make_temp, {{"options", "type, prefix and location"}},
              "Create a temporary directory or file with an unused name; it is not deleted automatically",
              Says{"create a temporary directory or file"}, Repeatable{}, kConnecting, kFiles, kAsUser,
              Returns{"its path"}, Checks{&check_temp_options});
  host.change("chmod", change_mode,
              {{"path", "the file or directory"}, {"mode", "\"0644\""}, {"options", "whose permissions to use"}},
              "Set the permissions of a path", Says{"set the mode of {path} to {mode}[ as {as_user}]"}, Repeatable{},
              kConnecting, kFiles, kAsUser, TouchesPath{1}, place::checks_path_and_mode(check_path));
  host.destroy("delete", delete_path, {{"path", "the file, link or directory"}, {"options", "recursive or not"}},
               "Delete a file or directory, if it exists",
               Says{"delete {path}[recursive?, with everything in it][ as {as_user}]"}, Repeatable{}, kConnecting,
               kFiles, kAsUser, Raises{"ssh.not_empty"}, TouchesPath{1}, place::checks_path_and_mode(check_path));
}

void declare_forwards(Module& module, HandleBuilder<Host>& host) {
  host.observe("forward", open_forward, {{"options", "target and local port"}},
               "Forward a local port to one that the host can reach, until the forward is closed", kConnecting,
               Raises{"ssh.local_port"}, Reach::nothing);
  module
      .type<Forward>("Forward", "A local port that is forwarded to one that a host can reach",
                     static_cast<std::string (Forward::*)() const>(&Forward::subject))
      .closes(&Forward::close)
      .observe("port", static_cast<std::int64_t (Forward::*)() const>(&Forward::port), {}, "The local port");
  module.error("ssh.local_port", "the local port is not available",
               "use another port, or leave out local_port to get a free one");
}

void declare_jobs(Module& module, HandleBuilder<Host>& host) {
  host.change("start_job", start_job,
              {{"name", "the name by which the job is found later"},
               {"command", "the program and its arguments"},
               {"options", "options of the job"}},
              "Start a command that continues without the connection; if a job with this name exists, return that one",
              Says{"start the job {name}: {command}[ as {as_user}][ in {cwd}]"}, kConnecting, Raises{"ssh.job_unknown"},
              Returns{"the job"}, Reach::anything, Checks{&check_job});
  host.observe("job", job_named,
               {{"name", "the name that it was started with"}, {"options", "the user that it belongs to"}},
               "Get a job of this host by its name; nothing is sent yet");
  module.type<Job>("Job", "A command whose pid, output and exit code are stored on the host", &Job::subject)
      .observe("status", &Job::status, {}, "Read its state", kConnecting, Raises{"ssh.job_unknown"})
      .observe("wait_exited", &Job::wait_exited, {{"options", "timeout and interval"}}, "Wait until it has ended",
               kConnecting, Raises{"ssh.exit", "ssh.job_unknown", "ssh.no_space", "wait.timeout"},
               Returns{"its result"})
      .observe("follow", &Job::follow, {{"options", "timeout and interval"}},
               "Iterate over its output, from its start to its end", kConnecting,
               Raises{"ssh.job_unknown", "ssh.no_space"}, Timeout{kFollowTimeout},
               Returns{"its lines of stdout and stderr"})
      .change("stop", &Job::stop, {{"options", "grace"}}, "Kill the job with all its child processes",
              Says{"stop the job {self}[ ({grace} to exit)]"}, Repeatable{}, kConnecting, Raises{"ssh.job_unknown"},
              Returns{"its state after that"}, Reach::anything)
      .destroy("delete", &Job::forget, {}, "Delete its output and state on the host",
               Says{"delete the output of the job {self}"}, Repeatable{}, kConnecting,
               Raises{"ssh.job_running", "ssh.job_unknown"});
  module.error("ssh.job_unknown", "the state of the job is unknown",
               "check the name if no such job exists; otherwise check on the host what the command has done");
  module.error("ssh.job_running", "the job still runs", "stop it first");
}

void declare_host(Module& module) {
  auto host = module.type<Host>("Host",
                                "A host reached over SSH. It connects on first use. Handles with equal arguments share "
                                "one connection, which closes with the last of them",
                                &Host::subject);
  host.also<net::Route>()
      .also(&Host::connection)
      .closes(&Host::close)
      .observe("alive", is_alive, {},
               "Connect; false if the host refuses the connection, is unreachable or does not answer. Raises if its "
               "jump host is unreachable",
               kConnecting, Reach::servers)
      .observe("read", read_for_script,
               {{"command", "the program and its arguments"}, {"options", "options of the command"}},
               "Run a command that only reads; a plan runs it too", kConnecting, kRunning, Returns{"its result"},
               Reach::anything)
      .change("run", run_for_script,
              {{"command", "the program and its arguments"}, {"options", "options of the command"}},
              "Run a command that changes something; a plan only shows it",
              Says{"run {command}[ as {as_user}][ in {cwd}][, saving its stdout in {stdout_file} on this machine]"},
              kConnecting, kRunning, Raises{"command.stdout_file"}, Returns{"its result"}, Reach::anything,
              Checks{[](const Command& command, const RunOptions& options) {
                check_command(command, options);
                refuse_unused_password(options.as_user, options.as_user_password);
                (void)command_line(command, options, CommandToken());
              }});
  host.change("open_terminal", open_terminal, {}, "Open an interactive shell at this terminal",
              Says{"open an interactive shell"}, Hidden{}, Timeout{std::chrono::hours(24 * 365)}, Reach::anything);
  host.change("run_at_terminal", run_at_terminal,
              {{"command", "the program that starts the shell"},
               {"options", "its user"},
               {"mark", "begins each report in its output"},
               {"on_report", "gets each report"}},
              "Run a shell at this terminal", Says{"open an interactive shell[ as {as_user}]"}, Hidden{},
              Timeout{std::chrono::hours(24 * 365)}, Reach::anything);
  declare_reading(host);
  declare_writing(host);
  declare_jobs(module, host);
  declare_forwards(module, host);
}

void declare_file_errors(Module& module) {
  module.error<FileFailure>("ssh.not_found", "the file or directory does not exist on the host",
                            "check the path for typos, and the type of file at it");
  module.error<FileFailure>(
      "ssh.permission", "the user has no permission for this",
      "use --sudo, ssh_as_user=root in the inventory, or as_user = \"root\" in the call; or change the permissions");
  module.error("ssh.wrong_type",
               "the path is a directory where a file is needed, or a file where a directory is needed",
               "check the path for typos, and the type of file at it");
  module.error<FileFailure>("ssh.no_space", "the file system on the host is full",
                            "free some space on the host, then run it again");
  module.error("ssh.attributes",
               "the file is unchanged, because it would not keep its ACL, label, attributes, mode or owner",
               "write it with as_user = \"root\", or remove the attribute that the message names");
  module.error("ssh.too_large", "the data is larger than a limit",
               "raise the limit named in the message, or copy the file with `get`");
  module.error("ssh.exists", "the new path exists already",
               "choose another path, or replace a file with replace = true");
  module.error("ssh.not_empty", "the directory is not empty", "use recursive = true to delete its content too");
  module.error<FileFailure>("ssh.file", "the SFTP server refused for another reason",
                            "check the path, its file system and its permissions on the host");
  module.error("ssh.user_unknown", "the host has no such user or group",
               "check the spelling of the name, or give the numeric id");
  module.error("ssh.local_file", "a local file cannot be read or written",
               "check the path and its permissions; the message has the reason");
  module.error("ssh.checksum", "source and copy differ, or the host cannot compute a checksum",
               "copy the file again if they differ; if sha256sum is missing, install coreutils on the host or use "
               "checksum = false");
}

void declare_connection_errors(Module& module) {
  module.error<ConnectionFailure>("ssh.unreachable", "no connection to the host",
                                  "check host and port in the message, the network, and that sshd runs");
  module.error<ConnectionFailure>(
      "ssh.protocol", "the port does not speak SSH, or has no algorithm in common with opshost",
      "check host and port if another service answered; otherwise enable one of the algorithms in the message");
  module.error<ConnectionFailure>("ssh.host_key_unknown", "the host key is unknown",
                                  "compare the fingerprint in the message, then store the key: opshost hosts scan");
  module.error<ConnectionFailure>("ssh.host_key_changed", "the host has another key than the one in known_hosts",
                                  "ask the host's administrator; delete the old line only if the host was reinstalled");
  module.error<ConnectionFailure>(
      "ssh.auth", "the server refused the login",
      "use a key, password or user that the server accepts; the message lists what was tried");
  module.error("ssh.key", "a private key cannot be used",
               "fix what the message names: the key's file, mode, passphrase or type");
  module.error("ssh.agent", "the SSH agent cannot be reached, or cannot sign",
               "check SSH_AUTH_SOCK, and list the agent's keys with ssh-add -l");
  module.error("ssh.config", "ssh_config has an invalid value",
               "edit the line in the message; `man ssh_config` lists the valid values");
  module.error("ssh.known_hosts", "a known_hosts file cannot be read or written",
               "check the owner and mode of the file");
  module.error("ssh.channel", "the server refused to open a channel",
               "check MaxSessions and AllowTcpForwarding in its sshd_config");
  module.error("ssh.shell", "the login did not start the command",
               "check the user's login shell (nologin), its startup files, and ForceCommand in sshd_config");
  module.error("ssh.lost", "the connection was lost", "check whether the last command took effect, then run it again");
  module.error("ssh.library", "libssh2 could not be started", "reinstall libssh2, or use the static build of opshost");
  module.error("ssh.system", "this machine has no more memory, file descriptors or random bytes",
               "free memory, or raise the limit of open files (ulimit -n)");
}

void declare_command_errors(Module& module) {
  module.error<CommandResult>("ssh.exit", "the command ended with an exit code that `accept` does not list",
                              "read the command's stderr in the message; add the code to `accept` if it is expected");
  module.error<CommandResult>("ssh.signal", "the command was ended by a signal that opshost did not send",
                              "find out what sent it: the OOM killer (dmesg), an administrator, or a crash");
  module.error<StoppedCommand>("ssh.timeout", "no answer within `timeout`; the command was killed",
                               "set a longer `timeout` on the call (or on the step, for a command without its own), or "
                               "find out what the command waits for");
  module.error<CommandResult>("ssh.cwd", "the working directory in `cwd` cannot be entered",
                              "create the directory, or check its permissions");
  module.error("ssh.as_user", "sudo, su or doas does not allow this login to run the command as that user",
               "check as_user_method and as_user_password. A rule in sudoers or doas.conf has to allow /bin/sh as that "
               "user; if it allows only su, set as_user_method to \"sudo su -\"");
}

void declare(Module& module) {
  module.doc(
      "Runs commands, copies files and forwards ports on other machines. Host keys are verified; a changed key is "
      "always an error. Commands are argument lists, which /bin/sh of the host starts; the login shell may be a POSIX "
      "shell, csh or fish. Errors name login, host and the stage reached (config, connect, key exchange, host key, "
      "auth, channel, command). Errors about a command's result or a file have no stage.\n\n"
      "Logins use ed25519, ecdsa and RSA keys and their certificates. Hosts are verified by known_hosts, also by its "
      "@cert-authority lines. A replaced file keeps its owner, ACL, SELinux label and extended attributes, or stays "
      "unchanged.\n\n"
      "Differences from ssh and from `local`:\n\n"
      "- An open ControlMaster, Kerberos, FIDO keys and agent forwarding need transport = \"openssh\". Without it, and "
      "with libssh2 1.10 (`opshost version --libs`), a host needs a key other than RSA.\n"
      "- A host's certificate needs a second connection, and has to name the host.\n"
      "- What a login (.bashrc) or sudo prints before the command starts is not part of the output.\n"
      "- A login that does not start the command (nologin, ForceCommand) raises ssh.shell.\n"
      "- A tracked command that SIGINT or SIGPIPE ends has the exit code 128 + the signal's number. With requiretty in "
      "sudoers, with su, `sudo su -` and doas, every command with as_user has this for all signals.\n"
      "- Without GNU cp on the host, or with only SFTP, a replaced file may lose its attributes; a warning says so.\n"
      "- A file is replaced by a rename, as in `local`: other hard links keep the old content, and a mount point is "
      "refused.");
  module.example(
      "local ssh = require \"ssh\"\n"
      "local host = ssh.connect{ host = \"db1.example\", user = \"ops\" }\n"
      "print(host)");
  module.observe("connect", connect, {{"options", "the host, and how to connect"}},
                 "Create a handle for a host; it connects on first use", Raises{"usage.argument"}, Returns{"the host"});
  module.observe("host_keys", host_keys, {{"options", "the host to scan"}},
                 "Read the host keys of a machine, and compare them with known_hosts", kConnecting,
                 Raises{"usage.argument"}, Timeout{kScanTimeout}, Returns{"its keys; nothing is stored"});
  declare_host(module);
  module.observe("look_up", look_up, {{"options", "which host"}}, "Resolve a host's address", Hidden{});
  module.observe("setting_files", setting_files, {{"hosts", "which hosts"}}, "List ssh_config and known_hosts",
                 Hidden{});
  module.observe("configured_route", configured_route, {{"options", "which host"}}, "Apply ssh_config", Hidden{});
  module.observe("ask_tracked", ask_tracked, {{"note", "the journal's"}, {"options", "timeout and interval"}},
                 "Read the result of a command whose end was missed", Hidden{});
  module.observe("log_in", log_in, {{"host", "the handle"}},
                 "Connect; false: that has failed, and the next call gets the error", Hidden{}, Timeout{kScanTimeout});
  module.observe("forget_tracked", forget_tracked, {{"note", "the journal's"}}, "Delete a command's state on the host",
                 Hidden{});
  module.observe(
      "expect_leftover", expect_leftover, {{"subject", "the host's"}, {"path", "the file"}, {"key", "of the change"}},
      "Delete what a killed process left beside a file, once files of the host are used", Hidden{}, Reach::nothing);
  module.observe("missed_leftovers", missed_leftovers, {}, "Tell what of that could not be deleted", Hidden{},
                 Reach::nothing);
  module.observe("make_local_directory", make_local_directory, {{"path", "the directory"}, {"mode", "of a new one"}},
                 "Create a directory of a download", Raises{"ssh.local_file"}, Hidden{}, Reach::nothing);
  module.observe("make_local_link", make_local_link, {{"path", "the link"}, {"target", "its text"}},
                 "Create a link of a download", Raises{"ssh.local_file"}, Hidden{}, Reach::nothing);
  declare_connection_errors(module);
  declare_command_errors(module);
  declare_file_errors(module);
}

}  // namespace

cli::Binding binding() {
  return {.modules = {{"ssh", "Commands, files and ports of other machines", declare}},
          .commands = {hosts_command},
          .libraries = {{"libssh2", library_version_and_limits}}};
}

}  // namespace opshost::ssh
