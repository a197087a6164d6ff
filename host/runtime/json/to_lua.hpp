#pragma once
// Converts JSON directly to Lua tables, without an intermediate tree.
#include <lua.hpp>
#include <string>
#include <string_view>

#include "host/runtime/declare/convert.hpp"
#include "host/runtime/json/document.hpp"

namespace opshost::json {

/// Pushes the document: objects and lists as tables (lists are marked), integers from 10^14 as ops.int64, strings byte
/// for byte. On an Error (document_error.hpp) nothing is pushed; `file` is for its message. May raise (memory).
void push_json(lua_State* state, std::string_view text, const std::string& file, Nulls nulls);

}  // namespace opshost::json

namespace opshost::lua {

/// Raises if the text is not JSON.
template <>
struct Convert<json::Document> {
  static void push(lua_State* state, const json::Document& document);
};

}  // namespace opshost::lua
