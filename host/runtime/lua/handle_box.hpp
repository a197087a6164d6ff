#pragma once
// The userdata of a handle, which contains a C++ object. declare/handle.hpp creates it.
#include <functional>
#include <lua.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "host/runtime/base/type.hpp"

namespace opshost::lua {

class Callable;

/// Shared data of all handles of one C++ type. Filled once by module.type<T>().
struct HandleClass {
  Type type;
  std::vector<std::shared_ptr<Callable>> methods;
  /// Names of methods that are written in Lua (stdlib).
  std::vector<std::string> lua_method_names{};
  /// The handle's name in messages, plans and the journal: "container web-1".
  std::function<std::string(const void*)> subject;
  /// The subject for saved plans, from T::lasting_subject(): with the way to it, and the same before and after its
  /// connection is opened. Empty: `subject` is that.
  std::function<std::string(const void*)> lasting_subject{};
  /// Called on the loop by the first close(), before the handle drops its object. Empty: the handle needs no closing.
  std::function<void(void*)> close;
  /// Other classes that this handle can be used as: an ssh host is also a route into a network.
  std::map<const HandleClass*, std::function<std::shared_ptr<void>(const std::shared_ptr<void>&)>> also;
  /// For a document that plans show only by its name: its content, by which a saved plan knows it. Without secrets.
  std::function<std::string(const void*)> content{};
  bool is_secret = false;  ///< its objects are of the type Secret
};

/// The content of the userdata.
struct HandleBox {
  HandleClass* handle_class;
  std::shared_ptr<void> object;  ///< nullptr: the script has closed the handle
  std::string closed_subject{};  ///< the subject of a closed handle
};

/// The box at `index`; nullptr: not a handle of this class.
HandleBox* to_handle(lua_State* state, int index, const HandleClass& wanted);
/// The box at `index`; nullptr: not a handle.
HandleBox* to_any_handle(lua_State* state, int index);
/// "<Container web-1>".
std::string handle_text(const HandleBox& box);
std::string handle_subject(const HandleBox& box);
std::string handle_lasting_subject(const HandleBox& box);

/// Registers the metatable on top of the stack for this class.
void mark_handle_metatable(lua_State* state, HandleClass& handle_class);

}  // namespace opshost::lua
