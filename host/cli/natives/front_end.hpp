#pragma once
// Natives of the front end: the Lua that checks scripts, serves the prompt, and prints plans, runs and help.
#include "host/runtime/base/value.hpp"

struct lua_State;

namespace opshost {
class Runtime;
namespace lua {
class Module;
}
}  // namespace opshost

namespace opshost::cli {

/// Adds them to the table of natives, once. May raise.
void add_front_natives(lua_State* state, Runtime& runtime);

/// Calls the function that stdlib/internal/FILE.lua returns. Throws its error.
Value call_front_end(Runtime& runtime, const char* file, const ValueList& arguments);
/// The same for a function that returns a text.
std::string front_end_text(Runtime& runtime, const char* file, const ValueList& arguments);

/// The parts of add_front_natives, one for each file.
void declare_copy_natives(lua::Module& natives);
void declare_file_access(lua::Module& natives);
void declare_formatting(lua::Module& natives);
void declare_plan_table(lua::Module& natives);
void declare_run_tables(lua::Module& natives);
void declare_source_analysis(lua::Module& natives);

template <class Range, class Convert>
ValueList list_of(const Range& range, Convert convert) {
  ValueList list;
  for (const auto& element : range) list.emplace_back(convert(element));
  return list;
}

template <class Range>
ValueList text_list(const Range& texts) {
  return list_of(texts, [](const auto& text) { return std::string(text); });
}

/// The texts in the list `table.name`.
std::vector<std::string> text_list_field(const Value& table, const char* name);

/// The fields without nulls and empty texts, which become nil in Lua.
Value present_fields(ValueMap fields);

}  // namespace opshost::cli
