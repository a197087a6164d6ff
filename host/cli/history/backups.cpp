#include "host/cli/history/backups.hpp"

#include "host/cli/session.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/value.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

ValueList backups_of(const journal::RunFolder& folder) {
  ValueList backups;
  for (const auto& record : journal::read_records(folder)) {
    const auto* value = record.field("value");
    if (record.kind != "fact" || value == nullptr || !record.text("path").ends_with("/ops.ensure backup")) continue;
    backups.push_back(journal::whole_value(folder.path, *value));
  }
  return backups;
}

int delete_backups(const ValueList& backups, const Modules& modules) {
  if (backups.empty()) return 0;
  const SessionOptions options;
  const auto runtime = open_session(options, modules);
  lua_State* state = runtime->vm().state();
  const auto push_call = [&backups](lua_State* inner) {
    lua::push_internal(inner, "ensure/prune");
    lua::push_value(inner, backups);
    return 2;
  };
  if (int count = 0; !lua::protect(state, push_call, count)) throw lua::to_error(state, -1);
  const auto outcome = runtime->run_prepared(1);
  if (!outcome.returned) report(outcome, options, *runtime);
  return outcome.exit_code;
}

}  // namespace opshost::cli
