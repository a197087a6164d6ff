#include "bindings/mysql/lua_rows.hpp"

#include <charconv>

#include "host/runtime/declare/handle.hpp"
#include "host/runtime/declare/shapes.hpp"

namespace opshost::mysql {

namespace {

void push_text(lua_State* state, std::string_view text) { lua_pushlstring(state, text.data(), text.size()); }

void push_number(lua_State* state, ValueForm form, std::string_view text) {
  const char* end = text.data() + text.size();
  if (form == ValueForm::bits) {
    std::uint64_t value = 0;
    for (const char byte : text) value = value << 8 | static_cast<unsigned char>(byte);
    return lua::push_unsigned(state, value);
  }
  const std::from_chars_result whole{.ptr = end, .ec = {}};
  if (form == ValueForm::number) {
    double value = 0;
    if (std::from_chars(text.data(), end, value) == whole) return lua_pushnumber(state, value);
  } else if (text.starts_with('-')) {
    std::int64_t value = 0;
    if (std::from_chars(text.data(), end, value) == whole) return lua::push_integer(state, value);
  } else {
    std::uint64_t value = 0;
    if (std::from_chars(text.data(), end, value) == whole) return lua::push_unsigned(state, value);
  }
  push_text(state, text);  // a DECIMAL beyond 64 bits, or no number after all
}

/// Pushes {columns = {names}, column_info = {records}}, the fields that the metatables provide.
void push_about(lua_State* state, const Fetched& fetched) {
  lua_createtable(state, 0, 3);
  lua_createtable(state, static_cast<int>(fetched.columns->size()), 0);
  int i = 0;
  for (const Column& column : *fetched.columns) {
    push_text(state, column.name);
    lua_rawseti(state, -2, ++i);
  }
  lua_setfield(state, -2, "columns");
  lua::push(state, *fetched.columns);
  lua_setfield(state, -2, "column_info");
}

/// Replaces the table of push_about, on top of the stack, by a metatable that provides its fields.
void wrap_in_metatable(lua_State* state, bool of_list) {
  lua_createtable(state, 0, 2);
  lua_pushboolean(state, of_list ? 1 : 0);  // a result without rows is a list too
  lua_setfield(state, -2, "is_list");
  lua_insert(state, -2);
  lua_setfield(state, -2, "__index");
}

/// Makes the table on top of the stack raise an error for names that are no columns.
void refuse_other_names(lua_State* state, const std::vector<Column>& columns) {
  luaL_Buffer shape;
  luaL_buffinit(state, &shape);
  luaL_addlstring(&shape, "", 1);
  for (const Column& column : columns) luaL_addlstring(&shape, column.name.c_str(), column.name.size() + 1);
  luaL_pushresult(&shape);
  lua::push_shape_metatable(state);
  lua_setmetatable(state, -2);
}

/// Pushes the metatable of the rows, then that of their list. Each has fields of its own: a script may sort them.
void push_metatables(lua_State* state, const Fetched& fetched) {
  push_about(state, fetched);
  refuse_other_names(state, *fetched.columns);
  push_about(state, fetched);
  if (fetched.more) {
    lua::push(state, fetched.more);
    lua_setfield(state, -2, "more");
    lua::push(state, fetched.more->lease()->settings().timeout);
    lua_setfield(state, -2, "timeout");
  }
  wrap_in_metatable(state, true);
  lua_insert(state, -2);
  wrap_in_metatable(state, false);
  lua_insert(state, -2);
}

}  // namespace

void push_rows(lua_State* state, const Fetched& fetched) {
  const auto& columns = *fetched.columns;
  const int count = static_cast<int>(columns.size());
  luaL_checkstack(state, count + 12, "a result with too many columns");
  const auto rows = fetched.rows.rows();
  lua_createtable(state, static_cast<int>(rows), 0);
  const int list = lua_gettop(state);
  push_metatables(state, fetched);
  lua_setmetatable(state, list);
  for (const Column& column : columns) push_text(state, column.name);

  const char* bytes = fetched.rows.bytes().data();
  const std::uint32_t* size = fetched.rows.sizes().data();
  for (std::size_t row = 1; row <= rows; ++row) {
    lua_createtable(state, 0, count);
    for (int i = 0; i < count; ++i, ++size) {
      if (*size == RowBatch::kNull) continue;
      lua_pushvalue(state, list + 2 + i);
      const std::string_view text(bytes, *size);
      const auto form = columns[static_cast<std::size_t>(i)].form;
      form == ValueForm::bytes ? push_text(state, text) : push_number(state, form, text);
      lua_rawset(state, -3);
      bytes += *size;
    }
    lua_pushvalue(state, list + 1);
    lua_setmetatable(state, -2);
    lua_rawseti(state, list, static_cast<int>(row));
  }
  lua_settop(state, list);
}

}  // namespace opshost::mysql
