#include "host/cli/repl/natives.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "host/cli/ask.hpp"
#include "host/cli/check/script_kind.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/repl/consent.hpp"
#include "host/cli/repl/recorded_line.hpp"
#include "host/cli/repl/shell.hpp"
#include "host/cli/repl/site.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/declare/sudo_choice.hpp"
#include "host/runtime/journal/incident.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/value.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/transcript.hpp"

namespace opshost::cli {

namespace {

std::vector<std::string>& options_of_children() {
  static std::vector<std::string> words;
  return words;
}

void keep_for_children(const SessionOptions& options) {
  auto& words = options_of_children();
  words.clear();
  const auto add = [&words](const char* name, const std::optional<std::string>& value) {
    if (value) words.insert(words.end(), {name, *value});
  };
  add("--inventory", options.inventory.file);
  add("--limit", options.inventory.limit);
  add("--sudo-user", chosen_sudo());
  add("--project", options.project);
  add("--log", options.log_file);
  for (const auto& folder : options.script_folders) add("--scripts", folder);
  if (options.vm.unsafe_lua) words.emplace_back("--unsafe-lua");
}

/// With `input`, the program reads that from a file in memory, so that the output of a server never reaches a disk.
Awaitable<std::int64_t> run_at_terminal(Call& call, std::vector<std::string> argv, std::optional<std::string> input) {
  const Descriptor file(input ? memfd_create("opshost-output", MFD_CLOEXEC) : -1);
  if (input && (!file || write_all(file.get(), *input) != 0 || lseek(file.get(), 0, SEEK_SET) != 0)) {
    throw Error("local.system", "cannot pass the output to " + argv.front() + ": " + errno_text(errno));
  }
  standard_output().flush();
  standard_error().flush();
  const int exit_code = co_await run_in_foreground(call, std::move(argv), input ? file.get() : STDIN_FILENO);
  co_return exit_code;
}

Awaitable<std::int64_t> run_opshost(Call& call, std::string command, std::vector<std::string> arguments) {
  std::vector<std::string> argv{std::filesystem::read_symlink("/proc/self/exe").string(), std::move(command)};
  argv.insert(argv.end(), options_of_children().begin(), options_of_children().end());
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  return run_at_terminal(call, std::move(argv), std::nullopt);
}

bool refuse_all_changes(bool refuses, const lua::Context* context) {
  return std::exchange(context->gate->observe_only, refuses);
}

std::string kind_of_script(const std::string& text) {
  const auto kind = kind_of(text);
  return kind == ScriptKind::procedure ? "procedure" : kind == ScriptKind::script ? "script" : "module";
}

bool add_note(const std::string& text) {
  return journal::record_in_incident("note", {{"text", note_for_record(text)}});
}

std::string add_shell_event(const std::string& event, const std::string& host, const std::string& user,
                            const std::string& text) {
  auto masked = line_for_record(text);
  journal::record_in_incident("shell", {{"event", event}, {"host", host}, {"user", user}, {"text", masked}});
  return masked;
}

/// The path works for the processes of this user and of root. Each call deletes the file of the one before.
std::string new_file_in_memory() {
  static Descriptor file;
  file = Descriptor(memfd_create("opshost-shell", MFD_CLOEXEC));
  if (!file) throw Error("local.system", "cannot create a file in memory: " + errno_text(errno));
  return "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(file.get());
}

void add_run(const std::string& id) { journal::record_in_incident("run", {{"id", id}}); }
std::string masked_for_record(const std::string& text) { return text_for_record(text); }
std::string masked_note(const std::string& text) { return note_for_record(text); }
void flush_output() { standard_output().flush(); }

bool has_typed_ahead() {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return ::poll(&input, 1, 0) > 0;
}

Runtime*& runtime_of_prompt() {
  static Runtime* runtime = nullptr;
  return runtime;
}

void announce_interrupts() {
  if (runtime_of_prompt() != nullptr) runtime_of_prompt()->watchdog().set_at_prompt(false);
}

void explain_suspend_key(int) {
  constexpr std::string_view kLine = "\n(Ctrl-Z cannot suspend a command on a host; Ctrl-C stops it)\n";
  const int errno_before = errno;
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, kLine.data(), kLine.size());
  errno = errno_before;
}

/// Ctrl-Z would suspend only opshost, and the commands on the hosts would continue unseen. The calls must alternate.
void ignore_suspend_key(bool ignores) {
  static struct sigaction usual{};
  struct sigaction explaining{};
  explaining.sa_handler = explain_suspend_key;
  explaining.sa_flags = SA_RESTART;
  sigaction(SIGTSTP, ignores ? &explaining : &usual, ignores ? &usual : nullptr);
}

void discard_typed_ahead() { tcflush(STDIN_FILENO, TCIFLUSH); }
void add_to_record(const std::string& text) { transcribe(text); }

/// Pushes the function that the file returns, and its arguments.
void push_front_end(Runtime& runtime, const char* file, const ValueList& arguments) {
  lua_State* state = runtime.vm().state();
  const auto push = [&](lua_State* inner) {
    add_front_natives(inner, runtime);
    lua::push_internal(inner, file);
    for (const auto& argument : arguments) lua::push_value(inner, argument);
    return 1 + static_cast<int>(arguments.size());
  };
  if (int count = 0; lua::protect(state, push, count)) return;
  const auto error = lua::to_error(state, -1);
  lua_pop(state, 1);
  throw Error(error);
}

}  // namespace

void declare_prompt_natives(lua::Module& natives) {
  constexpr Duration kUnlimited = std::chrono::hours(24 * 365);
  natives.observe("run_opshost", run_opshost, {{"command"}, {"arguments"}},
                  "Run opshost at this terminal, with this session's options; returns its exit code",
                  lua::Timeout{kUnlimited});
  natives.observe("run_at_terminal", run_at_terminal, {{"argv"}, {"input"}},
                  "Run a program at this terminal; returns its exit code", lua::Timeout{kUnlimited});
  natives.observe("announce_interrupts", announce_interrupts, {}, "From now on, Ctrl-C in this line has its message");
  natives.observe("ignore_suspend_key", ignore_suspend_key, {{"ignores"}}, "Let Ctrl-Z only print an explanation");
  natives.observe("discard_typed_ahead", discard_typed_ahead, {}, "Drop the keys that wait on stdin");
  natives.observe("add_to_record", add_to_record, {{"text"}}, "Record it as output of the current line");
  natives.observe("refuse_all_changes", refuse_all_changes, {{"refuses"}}, "Set --observe-only; returns the old value");
  natives.observe("confirm_changes_as", confirm_changes_as, {{"subject"}, {"user"}}, "Ask before changes of a subject");
  natives.observe("confirm_line", confirm_line, {{"change"}}, "In production, ask for the whole line; false: refused",
                  lua::Timeout{kUnlimited});
  natives.observe("waive_confirmation_of_user", waive_confirmation_of_user, {{"waives"}}, "Suspend confirm_changes_as");
  natives.observe("kind_of_script", kind_of_script, {{"text"}}, "procedure, script or module");
  natives.observe("name_server", name_server, {{"address"}, {"name"}}, "Set the inventory's name for HOST:PORT");
  natives.observe("flush_output", flush_output, {}, "Wait until stdout has taken all text");
  natives.observe("has_typed_ahead", has_typed_ahead, {}, "True if a line waits on stdin");
  natives.observe("text_for_record", masked_for_record, {{"text"}}, "Mask all that may be a secret");
  natives.observe("note_for_record", masked_note, {{"text"}}, "The note as add_incident_note stores it");
  natives.observe("incidents_folder", journal::incidents_folder, {}, "The folder of all incidents");
  natives.observe("incident_name", journal::incident_name, {}, "The incident of this process, or nil");
  natives.observe("name_incident", journal::name_incident, {{"name"}}, "Start to record this process");
  natives.observe("add_incident_note", add_note, {{"text"}}, "False: the note is not in a file");
  natives.observe("add_incident_shell", add_shell_event, {{"event"}, {"host"}, {"user"}, {"text"}},
                  "Record an event of a shell session; returns the masked text");
  natives.observe("new_file_in_memory", new_file_in_memory, {}, "The path of an empty file that never reaches a disk");
  natives.observe("add_incident_run", add_run, {{"id"}}, "Record that the current line began this run");
}

void prepare_names(const SessionOptions& options, Runtime& runtime, bool is_terminal) {
  keep_for_children(options);
  runtime_of_prompt() = &runtime;
  (void)call_front_end(runtime, "prompt/prepare", {is_terminal});
}

Outcome run_with_names(const SessionOptions& options, Runtime& runtime, const std::string& text,
                       const std::string& chunk_name, const std::vector<std::string>& arguments,
                       const std::function<void(lua_State*, int)>& on_return) {
  keep_for_children(options);
  lua_State* state = runtime.vm().state();
  const bool loads = luaL_loadbuffer(state, text.data(), text.size(), chunk_name.c_str()) == 0;
  lua_pop(state, 1);
  if (!loads) return runtime.run_text(text, chunk_name, arguments, on_return);  // reports the syntax error
  ValueList values{text, chunk_name};
  values.insert(values.end(), arguments.begin(), arguments.end());
  runtime.vm().set_arguments(arguments);
  push_front_end(runtime, "prompt/one_liner", values);
  return runtime.run_prepared(static_cast<int>(values.size()), on_return);
}

Outcome run_front_end(Runtime& runtime, const char* file, const ValueList& arguments, Value& result) {
  push_front_end(runtime, file, arguments);
  return runtime.run_prepared(static_cast<int>(arguments.size()), [&result](lua_State* thread, int results) {
    if (results > 0) result = lua::value_from_lua(thread, 1);
  });
}

}  // namespace opshost::cli
