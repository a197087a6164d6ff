#include "host/cli/repl/lua.hpp"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>

#include "host/cli/check/complete/complete_name.hpp"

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

/// The page about a value; empty: it has none.
std::string page_of(Runtime& runtime, const SourceNames& names, std::string_view path) {
  const Meaning meaning = lua::value_meaning(runtime.vm(), names, path);
  if (meaning.module != nullptr) return meaning.module->name;
  if (meaning.value == nullptr) return {};
  return (meaning.value->module.empty() ? "" : meaning.value->module + ".") + meaning.value->name;
}

}  // namespace

bool is_lua(Runtime& runtime, const std::string& text) { return syntax_problem(runtime, text).empty(); }

bool is_unfinished(Runtime& runtime, const std::string& text) {
  constexpr std::string_view kAtEnd = "near '<eof>'";
  const auto as_expression = syntax_problem(runtime, "return " + text);
  if (as_expression.empty()) return false;
  const auto as_statement = syntax_problem(runtime, text);
  if (as_statement.empty()) return false;
  return as_expression.ends_with(kAtEnd) || as_statement.ends_with(kAtEnd);
}

std::vector<std::string> words_of(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream parts(text);
  for (std::string word; parts >> word;) words.push_back(std::move(word));
  return words;
}

std::string documented(Runtime& runtime, const std::vector<ModuleInfo>& modules, const std::string& word) {
  const KnownNames known{.modules = modules};
  const SourceNames names(known);
  if (auto whole = page_of(runtime, names, word); !whole.empty()) return whole;
  const auto mark = std::min(word.find_last_of(".:"), word.size());
  const auto owner = page_of(runtime, names, std::string_view(word).substr(0, mark));
  return owner.empty() ? word : owner + word.substr(mark);
}

}  // namespace opshost::cli
