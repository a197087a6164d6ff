#include "host/runtime/lua/handle_box.hpp"

#include "host/runtime/lua/mock_handle.hpp"

namespace opshost::lua {

namespace {

// The key that marks metatables of handles; its value is the class.
char class_key;

}  // namespace

void mark_handle_metatable(lua_State* state, HandleClass& handle_class) {
  lua_pushlightuserdata(state, &class_key);
  lua_pushlightuserdata(state, &handle_class);
  lua_rawset(state, -3);
}

HandleBox* to_any_handle(lua_State* state, int index) {
  if (lua_type(state, index) != LUA_TUSERDATA || lua_getmetatable(state, index) == 0) return nullptr;
  lua_pushlightuserdata(state, &class_key);
  lua_rawget(state, -2);
  const bool ours = lua_type(state, -1) == LUA_TLIGHTUSERDATA;
  lua_pop(state, 2);
  return ours ? static_cast<HandleBox*>(lua_touserdata(state, index)) : nullptr;
}

HandleBox* to_handle(lua_State* state, int index, const HandleClass& wanted) {
  auto* box = to_any_handle(state, index);
  return box != nullptr && box->handle_class == &wanted ? box : nullptr;
}

std::string handle_subject(const HandleBox& box) {
  if (!box.object) return box.closed_subject;
  return box.handle_class->subject ? box.handle_class->subject(box.object.get()) : box.handle_class->type.name;
}

std::string handle_lasting_subject(const HandleBox& box) {
  const auto& lasting = box.handle_class->lasting_subject;
  return box.object && lasting ? lasting(box.object.get()) : handle_subject(box);
}

std::string handle_text(const HandleBox& box) {
  return "<" + handle_subject(box) + (box.object || is_mock(box) ? ">" : ", closed>");
}

}  // namespace opshost::lua
