#include "host/cli/seam_options.hpp"

#include "host/runtime/base/build_info.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

/// {name, value} for each given option.
ValueList& seam_words() {
  static ValueList words;
  return words;
}

Option seam_option(const char* name, const char* value_name, const char* doc) {
  return {.name = name, .value_name = value_name, .doc = doc, .set = [name](const std::string& value) {
            seam_words().emplace_back(ValueList{name, value});
          }};
}

}  // namespace

void add_seam_options(std::vector<Command>& commands) {
  for (auto& command : commands) {
    const bool begins = command.name == "run" || command.name == "plan";
    if (begins || command.name == "resume" || command.name == "cleanup")
      command.options.push_back(seam_option("--mock-fd", "NUMBER", ""));
    if (!begins) continue;
    command.options.push_back(seam_option("--record", "FILE", "save all calls and their answers, for `opshost test`"));
    command.options.push_back(
        seam_option("--record-hide", "PATTERN", "keep matches of a Lua pattern out of that file"));
  }
}

void start_seam(Runtime& runtime) {
  if (seam_words().empty()) return;
  const Value words = seam_words();
  const Value version = std::string(build_info().version);
  const auto prepare = [&](lua_State* state) {
    lua::push_internal(state, "test/seam/start");
    lua::push_value(state, words);
    lua::push_value(state, version);
    return 3;
  };
  int count = 0;
  if (!lua::protect(runtime.vm().state(), prepare, count)) throw lua::to_error(runtime.vm().state(), -1);
  if (const auto outcome = runtime.run_prepared(2); !outcome.returned) throw outcome.error;
}

}  // namespace opshost::cli
