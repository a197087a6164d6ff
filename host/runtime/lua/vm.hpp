#pragma once
// One LuaJIT state, with its memory limit, globals and modules.
#include <functional>
#include <lua.hpp>
#include <memory>
#include <string>
#include <vector>

#include "host/runtime/base/size.hpp"
#include "host/runtime/lua/context.hpp"
#include "host/runtime/lua/memory/allocator.hpp"

namespace opshost::lua {

struct ScriptSource;

struct VmOptions {
  Size memory = 1_GiB;                   ///< --memory: limit for the script
  bool jit = false;                      ///< --jit: compiled loops ignore Ctrl-C and deadlines
  bool unsafe_lua = false;               ///< --unsafe-lua: ffi, debug, os.execute, io.popen, bytecode are back
  std::vector<std::string> script_path;  ///< folders of site scripts; the first match wins
};

class Vm {
 public:
  /// `bindings`: the names of the modules that C++ declares.
  Vm(VmOptions options, std::vector<std::string> bindings);
  ~Vm();
  Vm(const Vm&) = delete;
  Vm& operator=(const Vm&) = delete;

  [[nodiscard]] lua_State* state() const { return state_; }
  [[nodiscard]] Context& context() { return context_; }
  [[nodiscard]] const VmOptions& options() const { return options_; }
  [[nodiscard]] const Allocator& allocator() const { return allocator_; }
  /// Collects all garbage if memory is short; `running` is the Lua thread that runs now.
  void collect_if_wanted(lua_State* running);
  void set_script_folder(std::string folder) { script_folder_ = std::move(folder); }
  [[nodiscard]] const std::string& script_folder() const { return script_folder_; }

  /// Closes the Lua state and collects all handles. Objects that outlive it must check alive().
  void close();
  /// Expires when the Lua state is closed. For objects that may outlive it, such as a callback's registry slot in a
  /// suspended call.
  [[nodiscard]] std::weak_ptr<const bool> alive() const { return alive_; }

  /// Adds the native functions for stdlib to the table on top of the stack. May raise (memory).
  using AddNatives = void (*)(lua_State* state);
  /// Runs the prelude. Call it once, after filling `context`.
  void start(AddNatives add_natives);

  /// Makes Lua's own functions raise plan.unknown for unknown arguments. Call it before any script runs, because a
  /// script may keep the old function in a local.
  void guard_unknowns();

  /// Makes all further chunks share one environment with plain Lua rules. For the REPL: a variable of one line exists
  /// in the next.
  void use_one_environment();
  /// Ends that. What the chunks had in common is lost.
  void use_own_environments();

  /// A loaded Lua file. Its hash is recorded in the journal.
  struct LoadedFile {
    std::string name;  ///< "/etc/opshost/scripts/ark/facts.lua"; "scripts/ark/facts.lua" built in
    std::string sha256;
    bool built_in = false;
  };
  void note_loaded(const ScriptSource& source);
  [[nodiscard]] const std::vector<LoadedFile>& loaded_files() const { return loaded_files_; }
  /// Sets the callback for each further loaded file.
  void on_loaded(std::function<void(const LoadedFile&)> told) { told_of_files_ = std::move(told); }

  /// Sets ops.args; call it before the script runs.
  void set_arguments(const std::vector<std::string>& arguments);

  /// Names of all modules for `require`: bindings, stdlib, script libraries.
  [[nodiscard]] std::vector<std::string> module_names() const;
  [[nodiscard]] const std::vector<std::string>& bindings() const { return bindings_; }

  /// True in the REPL; see use_one_environment.
  [[nodiscard]] bool has_one_environment() const { return shared_environment_ != LUA_NOREF; }

  /// Pushes the environment of the next chunk. May raise (memory).
  void push_chunk_environment();

  static Vm& of(lua_State* state);

 private:
  void open_libraries();
  void run_prelude(AddNatives add_natives);

  VmOptions options_;
  std::vector<std::string> bindings_;
  Context context_;
  std::string script_folder_;
  std::vector<LoadedFile> loaded_files_;
  std::function<void(const LoadedFile&)> told_of_files_;
  int shared_environment_ = LUA_NOREF;
  Allocator allocator_;
  lua_State* state_ = nullptr;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
};

/// The VM's main Lua thread, for values that must outlive a coroutine.
lua_State* main_state(lua_State* state);

/// Pushes the prelude's `waits`. It wraps a native function that parks, so that it looks synchronous.
void push_waits(lua_State* state);

/// Loads text (never bytecode) as a chunk with its own strict environment and pushes the function. False: pushes the
/// error message instead.
bool load_chunk(lua_State* state, const std::string& text, const std::string& chunk_name);

}  // namespace opshost::lua
