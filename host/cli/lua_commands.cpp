#include "host/cli/lua_commands.hpp"

#include <algorithm>
#include <filesystem>

#include "host/cli/natives/front_end.hpp"
#include "host/cli/project.hpp"
#include "host/cli/script_source.hpp"
#include "host/cli/usage.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/lua/source/embedded.hpp"
#include "host/runtime/lua/source/manifests.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

/// What the command line has given to one command.
struct LuaCommandLine {
  std::shared_ptr<SessionOptions> session = std::make_shared<SessionOptions>();
  ValueList options;  ///< {name, value}, in the order of the command line
};

std::string own_program() { return std::filesystem::read_symlink("/proc/self/exe").string(); }

std::string set_script_folder(lua::RawString folder) {
  auto root = lua::script_root(std::string(folder.text));
  lua::Vm::of(folder.state).set_script_folder(root);
  return root;
}

lua::Fields named_script(const lua::RawString& name) {
  const auto source = find_script_source(std::string(name.text), lua::Vm::of(name.state));
  return {{"text", source.text}, {"is_file", source.chunk_name.substr(1) == name.text}};
}

/// Natives that only commands have, so that a run does not pay for them.
const lua::Module& command_natives() {
  static const lua::Module module = [] {
    lua::Module natives("", "");
    natives.observe("own_program", own_program, {}, "The path of this opshost");
    natives.observe("set_script_folder", set_script_folder, {{"folder"}},
                    "Make `require` search this folder first, or the one above its library; returns that");
    natives.observe("named_script", named_script, {{"name"}}, "{text, is_file} of a file, a library or stdin");
    return natives;
  }();
  return module;
}

int run_lua_command(const std::string& name, const LuaCommandLine& line, const std::vector<std::string>& arguments,
                    const Modules& modules, const std::vector<Command>& commands) {
  const auto runtime = open_session(*line.session, modules);
  runtime->vm().set_arguments(arguments);
  // For `help COMMAND`.
  const auto named = std::ranges::find(commands, arguments.size() == 1 ? arguments.front() : "", &Command::name);
  const Value request = ValueMap{{"name", name},
                                 {"arguments", ValueList(arguments.begin(), arguments.end())},
                                 {"options", line.options},
                                 {"usage", named == commands.end() ? "" : usage_of(*named)}};
  const auto prepare = [&](lua_State* state) {
    add_front_natives(state, *runtime);
    lua::push_natives(state);
    for (const auto& function : command_natives().functions()) {
      lua::push_callable(state, *function);
      lua_setfield(state, -2, function->name.c_str());
    }
    lua::push_internal(state, "commands/dispatch");
    lua::push_value(state, request);
    return 2;
  };
  int count = 0;
  if (!lua::protect(runtime->vm().state(), prepare, count)) throw Error("script.memory", "not enough memory");
  int exit_code = 0;
  const auto outcome = runtime->run_prepared(
      1, [&exit_code](lua_State* thread, int) { exit_code = static_cast<int>(lua_tointeger(thread, 1)); });
  if (outcome.returned) return exit_code;
  // An error of the command itself has no position in a script.
  const auto& code = outcome.error.code();
  if (outcome.at.empty() && code != "interrupted" && code != "exit") throw outcome.error;
  return report(outcome, *line.session, *runtime);
}

/// Calls `each` with every element of the list on top of the stack, and pops the list.
template <class Each>
void consume_list(lua_State* state, Each each) {
  const int list = lua_gettop(state);
  for (int i = 1; lua_istable(state, list) && i <= static_cast<int>(lua_objlen(state, list)); ++i) {
    lua_rawgeti(state, list, i);
    each(list + 1);
    lua_settop(state, list);
  }
  lua_pop(state, 1);
}

Option read_option(lua_State* state, int index, const std::shared_ptr<LuaCommandLine>& line) {
  Option option{.name = lua::field_text(state, index, "name"),
                .value_name = lua::field_text(state, index, "value"),
                .doc = lua::field_text(state, index, "doc"),
                .set = nullptr};
  if (lua::field_flag(state, index, "shared")) {
    auto shared = session_options(line->session);
    shared.push_back(json_option(line->session, option.doc.c_str()));
    const auto found = std::ranges::find(shared, option.name, &Option::name);
    if (found == shared.end()) throw Error("internal.declaration", option.name + " is not a shared option");
    option = *found;
  }
  option.set = [line, name = option.name, is_flag = option.value_name.empty(), set = option.set](const auto& text) {
    if (set) set(text);
    line->options.emplace_back(ValueList{name, is_flag ? Value(true) : Value(text)});
  };
  return option;
}

Command read_command(lua_State* state, int index, const Modules& modules, const std::vector<Command>& commands) {
  Command command{.name = lua::field_text(state, index, "name"),
                  .summary = lua::field_text(state, index, "summary"),
                  .arguments = lua::field_text(state, index, "arguments"),
                  .arguments_are_the_scripts = lua::field_flag(state, index, "arguments_are_the_scripts")};
  lua_getfield(state, index, "required_arguments");
  command.required_arguments = static_cast<std::size_t>(lua_tointeger(state, -1));
  const auto line = std::make_shared<LuaCommandLine>();
  lua_getfield(state, index, "options");
  consume_list(state, [&](int option) { command.options.push_back(read_option(state, option, line)); });
  // A wrong project file must not keep an operator from reading a run.
  if (!std::ranges::contains(command.options, "--project", &Option::name)) line->session->project = kNoProject;
  command.run = [name = command.name, line, modules, &commands](const std::vector<std::string>& arguments) {
    return run_lua_command(name, *line, arguments, modules, commands);
  };
  return command;
}

}  // namespace

void add_lua_commands(std::vector<Command>& commands, const Modules& modules) {
  // The declarations are plain data, so a state without libraries reads them.
  const std::unique_ptr<lua_State, void (*)(lua_State*)> state(luaL_newstate(), lua_close);
  // Without memory or random bytes. The commands that remain report the cause.
  if (!state) return;
  const auto file = embedded_file("internal/commands/declared.lua");
  if (load_embedded(state.get(), file, "=[opshost] commands/declared") != 0 || lua_pcall(state.get(), 0, 1, 0) != 0)
    throw Error("internal.declaration", lua_tostring(state.get(), -1));
  consume_list(state.get(), [&](int index) {
    const auto before = std::ranges::find(commands, lua::field_text(state.get(), index, "after"), &Command::name);
    commands.insert(before == commands.end() ? before : before + 1,
                    read_command(state.get(), index, modules, commands));
  });
}

}  // namespace opshost::cli
