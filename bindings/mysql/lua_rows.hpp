#pragma once
// Converts rows to Lua tables. Column names are pushed once; each row is a table with the names as keys.
#include "bindings/mysql/statements.hpp"
#include "bindings/mysql/transaction.hpp"
#include "host/runtime/declare/callable.hpp"
#include "host/runtime/lua/unknown.hpp"

namespace opshost {
template <>
struct TypeOf<mysql::Fetched> {
  static const Type& get() { return detail::list_type(detail::map_type(type_of<Any>())); }
};
template <>
struct TypeOf<mysql::TransactionResult> {
  static const Type& get() { return type_of<mysql::ExecuteResult>(); }
};
}  // namespace opshost

namespace opshost::mysql {
/// Pushes the list of rows. Its metatable and that of each row provide the field `columns`, because a row has no key
/// for a NULL. May raise a Lua error (memory).
void push_rows(lua_State* state, const Fetched& fetched);
}  // namespace opshost::mysql

namespace opshost::lua {
/// The form that the query functions in bindings/mysql/lua/init.lua receive: the list of rows. Its field `more` holds
/// the cursor, if rows are left.
template <>
struct Convert<mysql::Fetched> {
  static void push(lua_State* state, const mysql::Fetched& fetched) { mysql::push_rows(state, fetched); }
};

/// In a planned transaction the result of a statement is unknown.
template <>
struct PushResult<mysql::TransactionResult> {
  static void push(lua_State* state, const mysql::TransactionResult& done, const FunctionInfo&,
                   std::optional<Duration>) {
    if (done.planned) return push_unknown(state, type_of<mysql::ExecuteResult>(), "result of a planned transaction");
    lua::push(state, done.result);
  }
};
}  // namespace opshost::lua
