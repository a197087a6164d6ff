#include "host/cli/repl/lua.hpp"

#include <string_view>

namespace opshost::cli {

namespace {

/// The syntax error in the text; empty: none.
std::string syntax_problem(Runtime& runtime, const std::string& text) {
  lua_State* state = runtime.vm().state();
  const bool loads = luaL_loadbuffer(state, text.data(), text.size(), kReplChunk) == 0;
  std::string problem = loads ? "" : lua_tostring(state, -1);
  lua_pop(state, 1);
  return problem;
}

}  // namespace

bool is_unfinished(Runtime& runtime, const std::string& text) {
  constexpr std::string_view kAtEnd = "near '<eof>'";
  const auto as_expression = syntax_problem(runtime, "return " + text);
  if (as_expression.empty()) return false;
  const auto as_statement = syntax_problem(runtime, text);
  if (as_statement.empty()) return false;
  return as_expression.ends_with(kAtEnd) || as_statement.ends_with(kAtEnd);
}

}  // namespace opshost::cli
