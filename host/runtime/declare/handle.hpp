#pragma once
// Handles: C++ objects in scripts, as full userdata with a shared_ptr. Calls on a closed handle raise `closed`.
#include <functional>
#include <lua.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "host/runtime/base/description.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/lua/handle_box.hpp"

namespace opshost::lua {

void register_handle_class(HandleClass& handle_class);

/// For a C++ interface that handles of several bindings implement. No binding declares it, so it has its name and
/// module itself:
///   struct Route {
///     static constexpr const char* kHandleName = "Host";
///     static constexpr const char* kHandleModule = "ssh";
///   };
template <class T>
concept NamedHandle = requires { T::kHandleName; };

/// A declaration may use a handle type before Module::type names it.
template <class T>
HandleClass& handle_class() {
  static HandleClass handle_class{
      .type = {.kind = Kind::handle}, .methods = {}, .subject = nullptr, .close = nullptr, .also = {}};
  return handle_class;
}
template <NamedHandle T>
HandleClass& handle_class() {
  static HandleClass handle_class{.type = {.kind = Kind::handle, .name = T::kHandleName, .module = T::kHandleModule},
                                  .methods = {},
                                  .subject = nullptr,
                                  .close = nullptr,
                                  .also = {}};
  [[maybe_unused]] static const bool registered = (register_handle_class(handle_class), true);
  return handle_class;
}

/// The object of the handle at `index`, as the C++ type of `wanted`. nullptr: the value has another type, see
/// `mismatch`. Throws Error("closed").
std::shared_ptr<void> read_handle(lua_State* state, int index, const HandleClass& wanted, Mismatch& mismatch);
/// May raise (memory).
void push_handle(lua_State* state, HandleClass& handle_class, std::shared_ptr<void> object);
/// Pushes the table of methods, for unknowns of a handle type. May raise (memory).
void push_methods(lua_State* state, HandleClass& handle_class);
/// The class of this type; nullptr: not a handle type.
HandleClass* class_of(const Type& type);
/// The class of that name ("Container"); nullptr: none is declared yet.
HandleClass* class_named(std::string_view name);

template <class T>
struct Convert<std::shared_ptr<T>> {
  static bool read(lua_State* state, int index, std::shared_ptr<T>& out, Mismatch& mismatch) {
    out = std::static_pointer_cast<T>(read_handle(state, index, handle_class<T>(), mismatch));
    return out != nullptr;
  }
  static void push(lua_State* state, const std::shared_ptr<T>& value) { push_handle(state, handle_class<T>(), value); }
};

}  // namespace opshost::lua

namespace opshost {
template <class T>
struct TypeOf<std::shared_ptr<T>> {
  static const Type& get() { return lua::handle_class<T>().type; }
};
}  // namespace opshost
