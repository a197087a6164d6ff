// The start, targets and parameters of a procedure's run, for procedures in stdlib.
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>

#include <fstream>
#include "host/runtime/base/text/habits.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/declare/normalize.hpp"
#include "host/runtime/declare/procedure.hpp"
#include "host/runtime/declare/type_text.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/condensed.hpp"
#include "host/runtime/journal/store/last_run.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/journal/store/shared_files.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/natives/procedure/run_observer.hpp"

namespace opshost::lua {

namespace {

/// Keys in the registry of Lua.
constexpr const char* kProcedureMetatable = "opshost.procedure";
constexpr const char* kProcedurePosition = "opshost.procedure.at";

void begin_copy(journal::RunJournal& run, const std::string& target, bool needs_copy) {
  try {
    run.keep_copy(std::make_unique<journal::CopySender>(target, run.folder(), journal::CopySender::Expect::anything));
  } catch (const Error& error) {
    if (!needs_copy)
      return log(Level::warn, "the run continues without a copy and the team's locks: " + error.message());
    throw Error("journal.no_copy", "the run was not begun: " + error.message());
  }
}

journal::Sharers sharers_of(const Any& table) {
  journal::Record lists;
  if (const auto* fields = table.get_if<ValueMap>()) lists.fields = *fields;
  return {.beside = lists.texts("beside"), .passed = lists.texts("passed")};
}

/// Locks the targets, and connects the copy of a new run's journal. If a new run cannot have both, removes its folder.
void take_targets(journal::RunJournal& run, const std::vector<std::string>& targets, bool is_new,
                  const std::optional<std::string>& copy, bool needs_copy, const journal::Sharers& sharers) {
  try {
    for (const auto& target : targets) run.locks().take(target, run.folder().id, sharers);
    run.locks().sync();
    if (is_new && copy) begin_copy(run, *copy, needs_copy);
    if (run.copy() != nullptr && !needs_copy) run.copy()->make_optional();
    if (run.copy() != nullptr) run.copy()->lock(targets, sharers);
  } catch (const Error&) {
    std::error_code ignored;
    if (is_new) {
      run.locks().give_back();
      std::filesystem::remove_all(run.folder().path, ignored);
    }
    throw;
  }
}

// Leaves room for the names of all Lua files, which are in the same record.
constexpr std::size_t kMostOfStartValue = 8UL * 1024;

/// Adds a value that a resume needs, if it is given.
void keep_field(journal::RunJournal& run, ValueMap& fields, const char* name, const RawValue& given) {
  const auto value = value_from_lua(given.state, given.index);
  if (!value.is_null()) fields.emplace_back(name, run.keep(value, kMostOfStartValue));
}

/// Adds the plan of --as-planned, so that a resume is held to it, too.
void keep_plan(journal::RunJournal& run, ValueMap& fields, const gate::SignedPlan& plan) {
  const auto* known = run.history().plan();
  if (known != nullptr && text_field(*known, "sha256") == plan.sha256()) return;
  fields.emplace_back("plan", ValueMap{{"name", plan.name()},
                                       {"sha256", plan.sha256()},
                                       {"document", run.keep(plan.document(), kMostOfStartValue)}});
}

void begin_run(const RawValue& about, const std::vector<std::string>& targets, const RawValue& params,
               const RawValue& hosts, const std::optional<std::string>& copy, const Any& sharers) {
  auto& context = context_of(about.state);
  auto& vm = Vm::of(about.state);
  // A shard has its journal before it begins.
  const bool is_new = context.run == nullptr;
  const bool taken_on = !is_new && context.run->history().start() != nullptr;
  if (taken_on && context.run->history().start()->flag("mock") != virtual_clock.has_value()) {
    throw Error(
        "procedure.refused",
        virtual_clock
            ? "a test cannot continue a real run"
            : "this run was made by `opshost test` and has changed no server, so only its test can continue it");
  }
  auto fields = *journal::to_journal_form(value_from_lua(about.state, about.index)).get_if<ValueMap>();
  if (virtual_clock) fields.emplace_back("mock", true);
  fields.emplace_back("targets", ValueList(targets.begin(), targets.end()));
  auto run = is_new ? journal::RunJournal::create(context.scheduler->io())
                    : std::static_pointer_cast<journal::RunJournal>(context.gate->journal);
  const bool needs_copy = journal::field_in(fields, "copy_is_optional") == nullptr;
  take_targets(*run, targets, is_new, copy, needs_copy, sharers_of(sharers));
  if (auto* observer = run_observer(about.state)) observer->follow(*run);
  keep_field(*run, fields, "params", params);
  keep_field(*run, fields, "hosts", hosts);
  if (context.gate->signed_plan) keep_plan(*run, fields, *context.gate->signed_plan);
  taken_on ? write_session(*run, std::move(fields), files_of(vm)) : write_start(*run, std::move(fields), files_of(vm));
  context.gate->journal = run;
  context.run = run.get();
  vm.on_loaded([run = run.get()](const Vm::LoadedFile& file) {
    run->append("file", *journal::file_fields({file.name, file.sha256, file.built_in}).get_if<ValueMap>());
  });
}

/// The lock files still name the run, so other runs treat it like a stopped one.
void close_locks(const Context* context) {
  run_of(context).locks() = {};
  if (auto* copy = run_of(context).copy()) copy->unlock();
}

void lock_targets(const std::vector<std::string>& names, const Any& others, const Context* context) {
  if (names.empty() || run_of(context).is_dry()) return;
  const auto sharers = sharers_of(others);
  auto& run = run_of(context);
  if (auto* copy = run.copy()) copy->lock(names, sharers);
  try {
    for (const auto& name : names) {
      if (run.locks().take(name, run.folder().id, sharers))
        run.append("target", {{"name", journal::to_journal_form(name)}});
    }
  } catch (const Error&) {
    run.locks().sync();  // the script may catch the error, and change the hosts that it has got
    throw;
  }
  run.locks().sync();
}

bool lock_subject(const std::string& subject, const std::vector<std::string>& above, const Context* context) {
  return run_of(context).locks().take_subject(subject, above);
}

std::string stamp_of(const std::string& path) {
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0) return {};
  return std::to_string(found.st_size) + " " + std::to_string(found.st_nlink) + " " +
         std::to_string(found.st_mtim.tv_sec) + "." + std::to_string(found.st_mtim.tv_nsec);
}

Value other_holders(const std::vector<std::string>& names, const Context* context) {
  return journal::lock_holders(names, context->run == nullptr ? "" : context->run->folder().id);
}

/// Gives the table the metatable by which is_procedure knows it.
OnStack mark_procedure(const RawValue& table) {
  lua_State* state = table.state;
  lua_pushstring(state, script_position(state).c_str());
  lua_setfield(state, LUA_REGISTRYINDEX, kProcedurePosition);
  lua_pushvalue(state, table.index);
  if (luaL_newmetatable(state, kProcedureMetatable) != 0) {
    lua_pushliteral(state, "procedure");
    lua_setfield(state, -2, "__metatable");
  }
  lua_setmetatable(state, -2);
  return {};
}

bool is_marked_procedure(const RawValue& value) { return is_procedure(value.state, value.index); }

std::optional<Value> last_run(const std::string& procedure, const std::optional<std::string>& target,
                              const Context* context) {
  return journal::last_run_of(procedure, target.value_or(""), context->run == nullptr ? "" : context->run->folder().id);
}

Value locking_runs(const std::vector<std::string>& hosts) {
  ValueList found;
  for (const auto& [folder, traits] :
       journal::find_runs({.with = journal::trait::kUnfinished, .without = journal::trait::kScript})) {
    try {
      const auto summary = journal::read_summary(folder);
      if (!summary || !summary->unfinished) continue;
      const auto history = journal::condensed_history(folder);
      const auto targets = journal::targets_of(summary->start);
      const bool locks = std::ranges::any_of(hosts, [&](const std::string& host) {
        return std::ranges::contains(targets, host) && journal::keeps_lock(history, host);
      });
      if (!locks) continue;
      found.emplace_back(
          ValueMap{{"run", folder.id}, {"procedure", summary->start.text("procedure")}, {"state", summary->state}});
    } catch (const Error& error) {
      // The hosts of a journal that cannot be read are unknown. A run that meets its lock reports it.
      if (!error.code().starts_with("journal.")) throw;
    }
  }
  return found;
}

Value run_folder(const Context* context) {
  const auto& run = run_of(context);
  return ValueMap{{"id", run.folder().id}, {"path", run.folder().path}, {"nonce", run.nonce()}};
}

std::optional<std::string> pause_request(const Context* context) {
  std::ifstream file(run_of(context).folder().path + "/pause");
  std::string person;
  return std::getline(file, person) ? std::optional(person) : std::nullopt;
}

void request_pause(const std::string& folder, const std::string& person) {
  journal::check_written(folder + "/pause", journal::replace_state_file(folder + "/pause", person + "\n"));
}

struct DetachedRun {
  std::shared_ptr<journal::Journal> journal;
  std::shared_ptr<gate::SignedPlan> signed_plan;
};

OnStack detach_run(const RawValue& any) {
  auto& gate = *context_of(any.state).gate;
  push_object<DetachedRun>(any.state, "detached run", DetachedRun{gate.journal, gate.signed_plan});
  gate.journal = nullptr;
  gate.signed_plan = nullptr;
  return {};
}

void attach_run(const RawValue& detached) {
  auto& run = object_at<DetachedRun>(detached.state, "detached run");
  auto& gate = *context_of(detached.state).gate;
  gate.journal = std::move(run.journal);
  gate.signed_plan = std::move(run.signed_plan);
}

std::optional<double> seconds_until(const std::string& text) {
  int hours = 0;
  int minutes = 0;
  int end = 0;
  const bool read = std::sscanf(text.c_str(), "%2d:%2d%n", &hours, &minutes, &end) == 2;
  if (!read || static_cast<std::size_t>(end) != text.size() || hours > 23 || minutes > 59 || hours < 0 || minutes < 0)
    return std::nullopt;
  const auto now = std::time(nullptr);
  std::tm parts{};
  ::localtime_r(&now, &parts);
  parts.tm_hour = hours;
  parts.tm_min = minutes;
  parts.tm_sec = 0;
  auto then = std::mktime(&parts);
  if (then <= now) {
    ++parts.tm_mday;
    then = std::mktime(&parts);
  }
  return std::difftime(then, now);
}

std::optional<Value> json_value(const RawString& text) { return parse_json(text.text); }

OnStack normalize(const std::string& type, const RawValue& value, const std::string& name) {
  Mismatch mismatch;
  if (push_normalized(value.state, value.index, type_from_text("ops.procedure", type), mismatch)) return {};
  throw Error("usage.parameter", name + ": " + mismatch.text(name));
}

std::string nearest(const RawString& name, const std::vector<std::string>& names) {
  return did_you_mean(name.text, names);
}

std::optional<std::string> habit(const std::string& option) {
  const auto instead = habit_of_option(option);
  return instead.empty() ? std::nullopt : std::optional<std::string>(instead);
}

}  // namespace

bool is_procedure(lua_State* state, int index) {
  if (lua_type(state, index) != LUA_TTABLE || lua_getmetatable(state, index) == 0) return false;
  luaL_getmetatable(state, kProcedureMetatable);
  const bool same = lua_rawequal(state, -1, -2) != 0;
  lua_pop(state, 2);
  return same;
}

std::string procedure_defined_at(lua_State* state) {
  lua_getfield(state, LUA_REGISTRYINDEX, kProcedurePosition);
  const char* position = lua_tostring(state, -1);
  std::string text = position == nullptr ? "" : position;
  lua_pop(state, 1);
  return text;
}

std::vector<journal::FileHash> files_of(const Vm& vm) {
  std::vector<journal::FileHash> files;
  for (const auto& file : vm.loaded_files()) files.push_back({file.name, file.sha256, file.built_in});
  return files;
}

void declare_run_natives(Module& natives) {
  natives.observe("begin_run", begin_run, {{"about"}, {"targets"}, {"params"}, {"hosts"}, {"copy"}, {"sharers"}},
                  "Begin or resume the run and lock its targets; `params` and `hosts` are kept for a resume");
  natives.observe("run_folder", run_folder, {}, "{id, path, nonce} of the current run; not in a plan");
  natives.observe("pause_request", pause_request, {}, "Who has asked the current run to pause, or nil");
  natives.observe("request_pause", request_pause, {{"folder"}, {"person"}}, "Ask the run in that folder to pause");
  natives.observe("detach_run", detach_run, {{"any"}}, "Changes bypass the journal and the saved plan from now on");
  natives.observe("attach_run", attach_run, {{"detached"}}, "End that; takes the result of detach_run");
  natives.observe("lock_targets", lock_targets, {{"names"}, {"sharers"}}, "Lock further targets");
  natives.observe("lock_subject", lock_subject, {{"subject"}, {"above"}}, "False: another process has locked it");
  natives.observe("stamp_of", stamp_of, {{"path"}}, "A text that changes when a journal or a folder of runs grows");
  natives.observe("close_locks", close_locks, {}, "Let another process take the targets beside this run");
  natives.observe("lock_holders", other_holders, {{"names"}}, "{run, target, is_shared} for the locks of other runs");
  natives.observe("mark_procedure", mark_procedure, {{"table"}}, "Make the table what a procedure's file returns");
  natives.observe("is_procedure", is_marked_procedure, {{"value"}}, "True for such a table");
  natives.observe("last_run", last_run, {{"procedure"}, {"target"}},
                  "{state, result, facts} of the latest run that sent a change, or nil");
  natives.observe("locking_runs", locking_runs, {{"hosts"}},
                  "{run, procedure, state} of each unfinished run that locks one of these hosts");
  natives.observe("seconds_until", seconds_until, {{"time"}},
                  "The seconds until the local time \"05:00\" is next reached; nil: not a time of day");
  natives.observe("parse_json", json_value, {{"text"}}, "The value of a JSON document, or nil");
  natives.observe("normalize", normalize, {{"type"}, {"value"}, {"name"}},
                  "The parameter's value in its normal form; raises if it has another type");
  natives.observe("nearest", nearest, {{"name"}, {"names"}}, "`; did you mean \"x\"?`, or an empty text");
  natives.observe("habit", habit, {{"option"}}, "What opshost has for an option of ansible or kubectl, or nil");
}

}  // namespace opshost::lua
