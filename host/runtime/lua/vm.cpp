#include "host/runtime/lua/vm.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/markers.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/lua/sandbox/string_functions.hpp"
#include "host/runtime/lua/source/embedded.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/unknown.hpp"

namespace opshost::lua {

namespace {

char waits_key;

// Called for a Lua error outside of every protected call, which is a defect of opshost.
int panic(lua_State* state) {
  const char* text = lua_tostring(state, -1);
  std::fprintf(stderr, "opshost: the Lua VM met an error outside of any protected call: %s\n",
               text != nullptr ? text : "(no text)");
  std::abort();
}

}  // namespace

Vm::Vm(VmOptions options, std::vector<std::string> bindings)
    : options_(std::move(options)), bindings_(std::move(bindings)), allocator_(*this, options_.memory) {
  state_ = lua_newstate(&Allocator::allocate, &allocator_);
  // LuaJIT seeds its random numbers before it asks for memory.
  if (state_ == nullptr && allocator_.peak() == 0 && !allocator_.wants_collection()) {
    throw Error(
        "script.system",
        "the Lua VM gets no random bytes: this Linux has no getrandom (it came with 3.17), and /dev/urandom cannot "
        "be read; provide that device here");
  }
  if (state_ == nullptr) throw Error("script.memory", "no memory for the Lua VM; raise the limit with --memory");
  lua_atpanic(state_, panic);
  install_protect(state_);
  int count = 0;
  if (!protect(state_, [this](lua_State*) { return open_libraries(), 0; }, count)) {
    throw to_error(state_, -1);
  }
}

Vm::~Vm() { close(); }

void Vm::close() {
  if (state_ == nullptr) return;
  alive_.reset();
  allocator_.leave_small_blocks();
  lua_close(std::exchange(state_, nullptr));
}

void Vm::collect_if_wanted(lua_State* running) {
  if (!allocator_.wants_collection()) return;
  lua_gc(running, LUA_GCCOLLECT, 0);
  allocator_.collected();
}

void Vm::open_libraries() {
  luaL_openlibs(state_);
  install_errors(state_);
  install_markers(state_);
  install_string_functions(state_);
  install_integer_formats(state_);
  luaJIT_setmode(state_, 0, LUAJIT_MODE_ENGINE | (options_.jit ? LUAJIT_MODE_ON : LUAJIT_MODE_OFF));
}

void Vm::start(AddNatives add_natives) {
  int count = 0;
  if (!protect(state_, [this, add_natives](lua_State*) { return run_prelude(add_natives), 0; }, count))
    throw to_error(state_, -1);
}

void Vm::run_prelude(AddNatives add_natives) {
  push_script_globals(state_, options_.unsafe_lua);
  const int globals = lua_gettop(state_);
  lua_createtable(state_, 0, 32);
  const int natives = lua_gettop(state_);
  add_natives(state_);
  lua_pushvalue(state_, globals);
  lua_setfield(state_, natives, "globals");
  push_null(state_);
  lua_setfield(state_, natives, "null");
  keep_natives(state_, natives);

  if (load_embedded(state_, embedded_file("internal/prelude.lua"), "=[opshost] prelude") != 0) lua_error(state_);
  lua_pushvalue(state_, natives);
  lua_pushvalue(state_, globals);
  lua_call(state_, 2, 0);

  lua_pushlightuserdata(state_, &waits_key);
  lua_getfield(state_, natives, "waits");
  lua_rawset(state_, LUA_REGISTRYINDEX);
  seal_script_globals(state_, globals, options_.unsafe_lua);
}

void Vm::guard_unknowns() {
  int count = 0;
  const bool done = protect(
      state_,
      [](lua_State* state) {
        push_natives(state);
        lua_getfield(state, -1, "internal");
        lua_pushliteral(state, "plan/guards");
        lua_call(state, 1, 0);
        return 0;
      },
      count);
  if (!done) throw to_error(state_, -1);
}

void Vm::use_one_environment() {
  push_environment(state_, true);
  shared_environment_ = luaL_ref(state_, LUA_REGISTRYINDEX);
}

void Vm::use_own_environments() {
  luaL_unref(state_, LUA_REGISTRYINDEX, shared_environment_);
  shared_environment_ = LUA_NOREF;
}

void Vm::push_chunk_environment() {
  if (shared_environment_ != LUA_NOREF) return lua_rawgeti(state_, LUA_REGISTRYINDEX, shared_environment_);
  push_environment(state_, options_.unsafe_lua);
}

void Vm::note_loaded(const ScriptSource& source) {
  auto name = source.chunk_name.substr(1);
  if (!source.built_in && source.chunk_name.front() == '@')
    name = std::filesystem::absolute(name).lexically_normal().string();
  for (const auto& known : loaded_files_) {
    if (known.name == name) return;
  }
  loaded_files_.push_back({.name = name, .sha256 = sha256_hex(source.text), .built_in = source.built_in});
  if (told_of_files_) told_of_files_(loaded_files_.back());
}

void Vm::set_arguments(const std::vector<std::string>& arguments) {
  int count = 0;
  protect(
      state_,
      [&arguments](lua_State* state) {
        push_natives(state);
        lua_getfield(state, -1, "args");
        if (lua_isnil(state, -1)) {
          lua_pop(state, 1);
          lua_createtable(state, 0, 0);
          lua_pushvalue(state, -1);
          lua_setfield(state, -3, "args");
        }
        // Change the table in place: `ops` may be loaded already and uses it as ops.args.
        const std::size_t count_before = lua_objlen(state, -1);
        for (std::size_t i = 0; i < std::max(arguments.size(), count_before); ++i) {
          i < arguments.size() ? lua_pushlstring(state, arguments[i].data(), arguments[i].size()) : lua_pushnil(state);
          lua_rawseti(state, -2, static_cast<int>(i) + 1);
        }
        return 0;
      },
      count);
}

std::vector<std::string> Vm::module_names() const {
  std::vector<std::string> names = stdlib_modules();
  names.insert(names.end(), bindings_.begin(), bindings_.end());
  for (const auto& script : list_scripts(options_.script_path)) names.push_back(script.name);
  return names;
}

Vm& Vm::of(lua_State* state) {
  void* allocator = nullptr;
  lua_getallocf(state, &allocator);
  return static_cast<Allocator*>(allocator)->vm();
}

Context& context_of(lua_State* state) { return Vm::of(state).context(); }

lua_State* main_state(lua_State* state) { return Vm::of(state).state(); }

void push_waits(lua_State* state) {
  lua_pushlightuserdata(state, &waits_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
}

}  // namespace opshost::lua
