#include "host/runtime/natives/declaration_tables.hpp"

#include <array>

#include "host/runtime/declare/declared_advice.hpp"
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

constexpr std::array kKindNames{"nothing", "any",         "boolean",  "integer", "number", "string", "duration",
                                "size",    "enumeration", "optional", "list",    "map",    "record", "handle",
                                "secret",  "callback",    "function", "stream",  "one_of"};
static_assert(kKindNames.size() == static_cast<std::size_t>(Kind::one_of) + 1);
constexpr std::array kReachNames{"nothing", "subject", "servers", "anything"};

/// Each `push` pushes one value; `set` stores it in the table on top of the stack.
struct DeclarationWriter {
  lua_State* state;

  template <class T>
  const DeclarationWriter& set(const char* name, const T& value) const {
    push(value);
    lua_isnil(state, -1) ? lua_pop(state, 1) : lua_setfield(state, -2, name);
    return *this;
  }
  const DeclarationWriter& table(int fields, std::size_t elements = 0) const {
    luaL_checkstack(state, 4, "declaration nested too deeply");
    lua_createtable(state, static_cast<int>(elements), fields);
    return *this;
  }

  void push(bool flag) const { lua_pushboolean(state, flag ? 1 : 0); }
  void push(const char* text) const { lua_pushstring(state, text); }
  void push(const std::string& text) const {
    text.empty() ? lua_pushnil(state) : lua_pushlstring(state, text.data(), text.size());
  }
  void push(int position) const { position == 0 ? lua_pushnil(state) : lua_pushinteger(state, position); }
  void push(const std::optional<Duration>& duration) const { lua::push(state, duration); }
  template <class T>
  void push(const std::shared_ptr<T>& pointer) const {
    push(static_cast<const FunctionInfo&>(*pointer));
  }
  template <class T>
  void push(const std::vector<T>& list) const {
    table(0, list.size());
    for (std::size_t i = 0; i < list.size(); ++i) {
      push(list[i]);
      lua_rawseti(state, -2, static_cast<int>(i) + 1);
    }
  }

  void push(const Type* type) const {
    if (type == nullptr) return lua_pushnil(state);
    // The address of the type itself is the registry key of a metatable. Nobody writes through the key.
    void* const key = const_cast<std::string*>(&type->name);
    lua_pushlightuserdata(state, key);
    lua_rawget(state, LUA_REGISTRYINDEX);
    if (!lua_isnil(state, -1)) {
      // Another module can mention a handle before its own module has described it.
      if (type->kind == Kind::handle) set("name", type->name).set("doc", type->doc).set("module", type->module);
      return;
    }
    lua_pop(state, 1);
    table(8);
    lua_pushvalue(state, -1);
    lua_pushlightuserdata(state, const_cast<Type*>(type));  // Lua takes void*; declared_type_at only reads it
    lua_rawset(state, LUA_REGISTRYINDEX);
    lua_pushlightuserdata(state, key);
    lua_pushvalue(state, -2);
    lua_rawset(state, LUA_REGISTRYINDEX);
    set("kind", kKindNames.at(static_cast<std::size_t>(type->kind))).set("name", type->name).set("doc", type->doc);
    set("element", type->element).set("fields", type->fields).set("choices", type->choices);
    set("alternatives", type->alternatives).set("parameters", type->parameters).set("module", type->module);
  }
  void push(const Field& field) const {
    table(8).set("name", field.name).set("doc", field.doc).set("type", field.type).set("required", field.required);
    set("default_text", field.default_text);
  }
  void push(const ParamInfo& param) const {
    table(4).set("name", param.name).set("doc", param.doc).set("type", param.type);
  }
  void push(const ErrorInfo& error) const {
    table(4).set("code", error.code).set("meaning", error.meaning).set("advice", advice_of(error));
    set("detail", error.detail);
  }
  void push(const HandleInfo& handle) const { table(4).set("type", handle.type).set("methods", handle.methods); }
  void push(const FunctionInfo& info) const {
    table(32).set("module", info.module).set("owner", info.owner).set("name", info.name).set("doc", info.doc);
    set("qualified", info.qualified()).set("says", info.says).set("params", info.params).set("result", info.result);
    set("result_doc", info.result_doc).set("effect", effect_name(info.effect)).set("raises", info.raises);
    set("repeatable", info.repeatable).set("touches", info.touches).set("touches_argument", info.touches_argument);
    set("reach", kReachNames.at(static_cast<std::size_t>(info.reach))).set("timeout", info.timeout);
    set("waits", info.waits).set("variadic", info.variadic).set("is_lua", info.is_lua).set("hidden", info.hidden);
    set("differs_each_run", info.differs_each_run).set("file_argument", info.file_argument);
    set("file_field", info.file_field).set("example", info.example);
  }
  void push(const Module& module) const {
    const auto& info = module.info();
    table(16).set("name", info.name).set("summary", info.summary).set("doc", info.doc).set("example", info.example);
    set("functions", info.functions).set("handles", info.handles).set("types", info.types).set("errors", info.errors);
  }
};

// declarations(name, with_natives) -> what the module has declared so far, so `require` it first; nil: no such module.
// With `with_natives`, `native_functions` has its C++ functions, and its hidden functions and methods
int declarations(lua_State* state) {
  return native_body(state, [state] {
    const auto* module = ModuleList::of(state).find(luaL_checkstring(state, 1));
    if (module == nullptr) return 0;
    const bool with_natives = lua_toboolean(state, 2) != 0;
    DeclarationWriter{state}.push(*module);
    if (with_natives) DeclarationWriter{state}.set("native_functions", module->functions());
    return 1;
  });
}

}  // namespace

void push_declaration(lua_State* state, const FunctionInfo& function) { DeclarationWriter{state}.push(function); }
void push_declaration(lua_State* state, const Type* type) { DeclarationWriter{state}.push(type); }

const Type& declared_type_at(lua_State* state, int index) {
  lua_pushvalue(state, index);
  lua_rawget(state, LUA_REGISTRYINDEX);
  const auto* type = static_cast<const Type*>(lua_touserdata(state, -1));
  lua_pop(state, 1);
  if (type == nullptr) throw Error("internal.declaration", "expected the table of a declared type");
  return *type;
}

void add_declaration_tables(lua_State* state) { set_native(state, "declarations", declarations); }

}  // namespace opshost::lua
