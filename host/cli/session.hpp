#pragma once
// Shared by all commands that run Lua: options, the runtime, error reports.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/cli/binding.hpp"
#include "host/runtime/declare/inventory_choice.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/runtime.hpp"

namespace opshost::cli {

struct SessionOptions {
  lua::VmOptions vm;
  bool has_memory = false;                  ///< --memory was given, maybe with the default value
  std::vector<std::string> script_folders;  ///< --scripts, before the default ones
  std::optional<std::string> project;       ///< --project: a file, or kNoProject; nullopt: the nearest one
  std::optional<std::string> log_file;
  bool verbose = false;
  bool json = false;
  bool observe_only = false;
  bool unchecked = false;  ///< --unchecked
  bool is_shard = false;   ///< the coordinator of the fleet reports how the run ended
  InventoryChoice inventory;
};

/// Options of every command that runs Lua: --memory, --scripts, --inventory, --limit, --log and others.
std::vector<Option> session_options(const std::shared_ptr<SessionOptions>& options);

/// --inventory and --limit, which may also follow a procedure's name.
std::vector<Option> inventory_options(InventoryChoice& choice);

/// --json.
Option json_option(const std::shared_ptr<SessionOptions>& options, const char* doc);

/// Creates the runtime and sets up the log.
std::unique_ptr<Runtime> open_session(const SessionOptions& options, const Modules& modules);

/// Selects the hosts for scripts, by default from default_inventory(). Throws Error usage.option for --limit without
/// an inventory.
void choose_inventory(InventoryChoice choice);

/// Reads the inventory before the script starts and reports errors in it, also if it selects no host. Returns the exit
/// code, or nullopt to continue.
std::optional<int> read_inventory(const SessionOptions& options, Runtime& runtime);

/// Reports an error on stderr: the place in the script, the message, the advice. Under --json also on stdout, as the
/// last field of `document`.
/// Returns the exit code.
int report(const Outcome& outcome, const SessionOptions& options, Runtime& runtime, ValueMap document = {});
/// The same for an error that no script has raised.
int report_error(const Error& error, const SessionOptions& options, Runtime& runtime);

/// The same on stderr only, also under --json.
void report_text(const Outcome& outcome, SessionOptions options, Runtime& runtime);

/// How long an interrupted run waits for a reader that does not read its output.
inline constexpr Duration kReaderPatience = std::chrono::seconds(1);

/// Shows all output so far, so that what is written to stderr next stands below it at a terminal.
void end_output();

/// Writes to stderr, with secrets blanked, after end_output().
void say(const std::string& text);

/// Reads the script that the user named: a file or a module ("ark.facts"). Its folder becomes the first one that
/// `require` searches.
lua::ScriptSource find_named_script(const std::string& name, Runtime& runtime);

}  // namespace opshost::cli
