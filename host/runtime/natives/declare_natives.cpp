// Declarations of stdlib files: converts tables to the same descriptions as those of C++ modules.
#include <algorithm>

#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/declare/normalize.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/declare/shapes.hpp"
#include "host/runtime/declare/type_text.hpp"
#include "host/runtime/gate/words.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/mock_handle.hpp"
#include "host/runtime/lua/returned_lists.hpp"
#include "host/runtime/lua/sandbox/read_only.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/declaration_tables.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

std::string item_text(lua_State* state, int index, int position) {
  lua_rawgeti(state, index, position);
  const char* text = lua_tostring(state, -1);
  std::string value = text == nullptr ? "" : text;
  lua_pop(state, 1);
  return value;
}

/// Calls `each` for every element of the list in that field; the element is on top of the stack.
template <class Each>
void for_each_in(lua_State* state, int index, const char* field, Each each) {
  lua_getfield(state, index, field);
  const int list = lua_gettop(state);
  const int count = lua_istable(state, list) ? static_cast<int>(lua_objlen(state, list)) : 0;
  for (int i = 1; i <= count; ++i) {
    lua_rawgeti(state, list, i);
    each(lua_gettop(state));
    lua_settop(state, list);
  }
  lua_pop(state, 1);
}

// declare_module(name, summary, doc, example) -> table with the module's C++ functions, for adding the Lua ones
int declare_module(lua_State* state) {
  return native_body(state, [state] {
    auto& module = ModuleList::of(state).declare(luaL_checkstring(state, 1), luaL_optstring(state, 2, ""));
    if (!lua_isnoneornil(state, 3)) module.doc(lua_tostring(state, 3));
    if (!lua_isnoneornil(state, 4)) module.example(lua_tostring(state, 4));
    lua_createtable(state, 0, 16);
    for (const auto& function : module.functions()) {
      if (function->hidden) continue;
      lua_pushlstring(state, function->name.data(), function->name.size());
      push_callable(state, *function);
      lua_rawset(state, -3);
    }
    return 1;
  });
}

Field read_field(lua_State* state, int index, const std::string& module) {
  Field field{.name = item_text(state, index, 1),
              .doc = item_text(state, index, 3),
              .type = &type_from_text(module, item_text(state, index, 2)),
              .required = field_flag(state, index, "required")};
  lua_getfield(state, index, "default");
  if (!lua_isnil(state, -1)) {
    field.default_value = value_from_lua(state, lua_gettop(state));
    field.default_text = describe(field.default_value);
  } else if (!field.required && field.type->kind != Kind::optional && field.type->kind != Kind::any) {
    field.type = &opshost::detail::optional_type(*field.type);
  }
  lua_pop(state, 1);
  return field;
}

// declare_record(module, name, doc, fields): fields are {name, type, doc, default=, required=}
int declare_record(lua_State* state) {
  return native_body(state, [state] {
    const std::string module = luaL_checkstring(state, 1);
    Type type{
        .kind = Kind::record, .name = luaL_checkstring(state, 2), .doc = luaL_checkstring(state, 3), .module = module};
    lua_createtable(state, 0, 1);
    lua_pushvalue(state, 4);
    lua_setfield(state, -2, "fields");
    for_each_in(state, lua_gettop(state), "fields",
                [&](int index) { type.fields.push_back(read_field(state, index, module)); });
    ModuleList::of(state).find(module)->add_type(keep_type(std::move(type)));
    return 0;
  });
}

// declare_handle(module, name, doc) -> mark: declares an object type; its methods are declared functions with owner =
// name. Objects whose metatable has the mark in `__handle` are accepted as arguments of that type
int declare_handle(lua_State* state) {
  return native_body(state, [state] {
    const std::string module = luaL_checkstring(state, 1);
    auto& type = keep_type(Type{
        .kind = Kind::handle, .name = luaL_checkstring(state, 2), .doc = luaL_checkstring(state, 3), .module = module});
    ModuleList::of(state).find(module)->add_lua_handle(type);
    lua_pushlightuserdata(state, &type);
    return 1;
  });
}

// new_lua_handle(metatable) -> an object without content. Userdata, so that data cannot contain it, like other handles
int new_lua_handle(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  lua_newuserdata(state, 0);
  lua_pushvalue(state, 1);
  lua_setmetatable(state, -2);
  return 1;
}

// is_lua_handle(value, mark) -> boolean: true for an object of the type with that mark
int native_is_lua_handle(lua_State* state) {
  const auto* type = static_cast<const Type*>(lua_touserdata(state, 2));
  lua_pushboolean(state, is_lua_handle(state, 1, *type) ? 1 : 0);
  return 1;
}

// declare_error(module, code, meaning, advice [, record])
int declare_error(lua_State* state) {
  return native_body(state, [state] {
    const std::string module = luaL_checkstring(state, 1);
    const Type* detail = lua_isnoneornil(state, 5) ? nullptr : &type_from_text(module, lua_tostring(state, 5));
    ModuleList::of(state).find(module)->add_error(luaL_checkstring(state, 2), luaL_checkstring(state, 3),
                                                  luaL_checkstring(state, 4), detail);
    return 0;
  });
}

Effect effect_from(const std::string& text) {
  if (text == "change") return Effect::change;
  if (text == "destroy") return Effect::destroy;
  return Effect::observe;
}

std::shared_ptr<FunctionInfo> read_function_info(lua_State* state, const std::string& module) {
  auto info = std::make_shared<FunctionInfo>();
  info->module = module;
  info->is_lua = true;
  info->name = item_text(state, 2, 1);
  info->owner = field_text(state, 2, "owner");
  info->doc = field_text(state, 2, "doc");
  info->result_doc = field_text(state, 2, "returns_doc");
  info->example = field_text(state, 2, "example");
  info->says = field_text(state, 2, "says");
  info->touches = field_text(state, 2, "touches");
  info->effect = effect_from(field_text(state, 2, "effect"));
  info->repeatable = field_flag(state, 2, "repeatable");
  info->waits = field_flag(state, 2, "waits");
  info->timeout = parse_duration(field_text(state, 2, "timeout"));
  info->variadic = field_flag(state, 2, "variadic");
  const auto result = field_text(state, 2, "returns");
  info->result = &type_from_text(module, result.empty() ? "nothing" : result);
  for_each_in(state, 2, "params", [&](int index) {
    info->params.push_back(
        {item_text(state, index, 1), item_text(state, index, 3), &type_from_text(module, item_text(state, index, 2))});
  });
  for_each_in(state, 2, "raises", [&](int index) { info->raises.emplace_back(lua_tostring(state, index)); });
  return info;
}

/// The handle type of this name in this C++ module; nullptr: none. Other modules may use the same name.
HandleClass* class_in(lua_State* state, const std::string& module, std::string_view name) {
  auto* declared = ModuleList::of(state).find(module);
  if (declared == nullptr) return nullptr;
  for (auto* handle_class : declared->handle_classes()) {
    if (handle_class->type.name == name) return handle_class;
  }
  return nullptr;
}

/// Checks the handle on which a method is called; throws if it has another type or is closed.
void check_self(lua_State* state, const FunctionInfo& info) {
  Mismatch mismatch;
  const auto& wanted = *class_in(state, info.module, info.owner);
  if (is_mock_of(state, 1, wanted) || read_handle(state, 1, wanted, mismatch) != nullptr) return;
  if (mismatch.plan_unknown) throw PlanUnknown(mismatch.got);
  throw_wrong_argument(info, 0, mismatch);
}

/// Options before a final function may be left out: ops.each(list, fn). Inserts nil for them.
void insert_omitted_options(lua_State* state, const FunctionInfo& info) {
  const auto given = static_cast<std::size_t>(lua_gettop(state));
  if (given == 0 || given + 1 != info.params.size() || !lua_isfunction(state, -1)) return;
  const Type& options = *info.params[given - 1].type;
  if (info.params.back().type->kind != Kind::function || options.kind != Kind::optional ||
      options.element->kind != Kind::record)
    return;
  lua_pushnil(state);
  lua_insert(state, -2);
}

// check(...) -> the arguments in their normal form, without self. Upvalue 1: the FunctionInfo
int check_arguments(lua_State* state) {
  const auto& info = *static_cast<const FunctionInfo*>(lua_touserdata(state, lua_upvalueindex(1)));
  return native_body(state, [&] {
    // Objects written in Lua (declare_handle) check self themselves.
    if (!info.owner.empty() && class_in(state, info.module, info.owner) != nullptr) {
      check_self(state, info);
      lua_remove(state, 1);
    }
    insert_omitted_options(state, info);
    const int given = lua_gettop(state);
    const int declared = static_cast<int>(info.params.size());
    if (!info.variadic) check_argument_count(state, info, given);
    lua_settop(state, std::max(given, info.variadic ? declared - 1 : declared));
    const int count = lua_gettop(state);
    luaL_checkstack(state, count + 8, "too many arguments");
    for (int i = 1; i <= count; ++i) {
      const auto& param = info.params[static_cast<std::size_t>(std::min(i, declared) - 1)];
      Mismatch mismatch;
      if (!push_normalized(state, i, *param.type, mismatch)) {
        if (mismatch.plan_unknown) throw PlanUnknown(mismatch.got);
        throw_wrong_argument(info, std::min(i, declared), mismatch);
      }
    }
    return count;
  });
}

/// The type that a function returns, without its "?".
const Type& returned_type(const FunctionInfo& info) {
  return info.result->kind == Kind::optional ? *info.result->element : *info.result;
}

/// True if the result has something to mark: see watch_result.
bool is_watched(const Type& type) { return has_records(type) || type.kind == Kind::function || has_lists(type); }

// watch(...) -> the same values; the first one is now known as what the function declares. A record refuses
// other fields; a function is a stream, because no function of stdlib returns another one. Upvalue 1: the Type
int watch_result(lua_State* state) {
  const auto& type = *static_cast<const Type*>(lua_touserdata(state, lua_upvalueindex(1)));
  note_returned_lists(state, 1, type);
  if (lua_type(state, 1) == LUA_TFUNCTION && type.kind == Kind::function) {
    lua_pushvalue(state, 1);
    mark_stream(state);
    lua_pop(state, 1);
  }
  watch_records(state, 1, type);
  return lua_gettop(state);
}

// as_declared(value, type) -> the value, whose records now refuse other fields. `type` is from native.declarations
int as_declared(lua_State* state) {
  return native_body(state, [state] {
    watch_records(state, 1, declared_type_at(state, 2));
    lua_settop(state, 1);
    return 1;
  });
}

// shape_metatable(shape) -> the metatable for tables of this shape
int shape_metatable(lua_State* state) {
  luaL_checktype(state, 1, LUA_TSTRING);
  lua_settop(state, 1);
  push_shape_metatable(state);
  return 1;
}

// has_strict_fields() -> boolean: false in a run that opshost 0.8.0 began
int native_has_strict_fields(lua_State* state) {
  lua_pushboolean(state, has_strict_fields(state) ? 1 : 0);
  return 1;
}

// returned_list(list) -> the list, which is then known like one that a function has declared
int returned_list(lua_State* state) {
  lua_settop(state, 1);
  note_returned_lists(state, 1, type_of<std::vector<Any>>());
  return 1;
}

// is_returned_list(value) -> boolean
int native_is_returned_list(lua_State* state) {
  lua_pushboolean(state, is_returned_list(state, 1) ? 1 : 0);
  return 1;
}

// words(...) -> what a call with these arguments does, self included; true if they have all of it. Upvalue 1: the
// FunctionInfo
int words_of_call(lua_State* state) {
  const auto& info = *static_cast<const FunctionInfo*>(lua_touserdata(state, lua_upvalueindex(1)));
  return native_body(state, [&] {
    const bool is_method = !info.owner.empty();
    const auto* handle = is_method ? to_any_handle(state, 1) : nullptr;
    ValueList arguments;
    for (int i = is_method ? 2 : 1; i <= lua_gettop(state); ++i) arguments.push_back(value_from_lua(state, i));
    const auto words = gate::words_of(info, arguments, handle == nullptr ? std::string() : handle_subject(*handle));
    lua_pushlstring(state, words.text.data(), words.text.size());
    lua_pushboolean(state, words.has_all ? 1 : 0);
    return 2;
  });
}

/// Pushes the function that checks the arguments, the one that watches the result, or nil, and the one that gives the
/// words of a change, or nil.
int push_checks(lua_State* state, FunctionInfo& info) {
  if (!info.says.empty()) gate::check_words(info);
  lua_pushlightuserdata(state, &info);
  lua_pushcclosure(state, check_arguments, 1);
  if (const Type& type = returned_type(info); is_watched(type)) {
    lua_pushlightuserdata(state, const_cast<Type*>(&type));  // Lua needs a void*; nobody writes through it
    lua_pushcclosure(state, watch_result, 1);
  } else {
    lua_pushnil(state);
  }
  if (info.says.empty()) return 2;
  lua_pushlightuserdata(state, &info);
  lua_pushcclosure(state, words_of_call, 1);
  return 3;
}

// declare_function(module, {name, params = {{name, type, doc}}, returns =, doc =, ...}) -> check, watch or nil, words
// or nil
int declare_function(lua_State* state) {
  return native_body(state, [state] {
    const std::string module = luaL_checkstring(state, 1);
    auto info = read_function_info(state, module);
    auto* kept = info.get();
    ModuleList::of(state).find(module)->add_lua_function(std::move(info));
    return push_checks(state, *kept);
  });
}

// declare_method(module, type, spec) -> check, which takes self first; watch and words, or nil
int declare_method(lua_State* state) {
  return native_body(state, [state] {
    const std::string module = luaL_checkstring(state, 1);
    auto* handle_class = class_in(state, module, luaL_checkstring(state, 2));
    if (handle_class == nullptr) throw Error("internal.declaration", "there is no handle type of that name");
    lua_remove(state, 2);
    auto info = read_function_info(state, module);
    info->owner = handle_class->type.name;
    auto* kept = info.get();
    ModuleList::of(state).find(module)->add_lua_method(*handle_class, std::move(info));
    return push_checks(state, *kept);
  });
}

// methods(module, type) -> the table of the handle type's methods, for adding Lua ones
int methods(lua_State* state) {
  return native_body(state, [state] {
    auto* handle_class = class_in(state, luaL_checkstring(state, 1), luaL_checkstring(state, 2));
    if (handle_class == nullptr) throw Error("internal.declaration", "there is no handle type of that name");
    push_methods(state, *handle_class);
    return 1;
  });
}

// hidden(module) -> the module's hidden C++ functions by their qualified name ("Database:query")
int hidden(lua_State* state) {
  auto* module = ModuleList::of(state).find(luaL_checkstring(state, 1));
  lua_createtable(state, 0, 16);
  for (const auto& function : module->functions()) {
    if (!function->hidden) continue;
    const std::string name = function->owner.empty() ? function->name : function->qualified();
    lua_pushlstring(state, name.data(), name.size());
    push_callable(state, *function);
    lua_rawset(state, -3);
  }
  return 1;
}

// seal_module(table, name [, find]) -> read-only view; find(name) returns the value of a missing name on first use
int seal_module(lua_State* state) {
  lua_settop(state, 3);
  lua_pushvalue(state, 1);
  push_read_only(state, lua_tostring(state, 2), Missing::raises, lua_isnil(state, 3) ? 0 : 3);
  return 1;
}

}  // namespace

void add_declare_natives(lua_State* state) {
  set_native(state, "declare_module", declare_module);
  set_native(state, "declare_record", declare_record);
  set_native(state, "declare_handle", declare_handle);
  set_native(state, "new_lua_handle", new_lua_handle);
  set_native(state, "is_lua_handle", native_is_lua_handle);
  set_native(state, "as_declared", as_declared);
  set_native(state, "shape_metatable", shape_metatable);
  set_native(state, "has_strict_fields", native_has_strict_fields);
  set_native(state, "returned_list", returned_list);
  set_native(state, "is_returned_list", native_is_returned_list);
  set_native(state, "declare_error", declare_error);
  set_native(state, "declare_function", declare_function);
  set_native(state, "declare_method", declare_method);
  set_native(state, "methods", methods);
  set_native(state, "hidden", hidden);
  set_native(state, "seal_module", seal_module);
}

}  // namespace opshost::lua
