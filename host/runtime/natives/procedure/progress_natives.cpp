// What procedures in stdlib tell a person who watches the run. The journal's records tell the rest.
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/procedure/run_observer.hpp"

namespace opshost::lua {

namespace {

constexpr const char* kObserverKey = "opshost.run_observer";

void log_step(const RawString& text) {
  const auto* run = context_of(text.state).run;
  if (run != nullptr && run->is_dry()) return;
  const auto* observer = run_observer(text.state);
  observer == nullptr ? log(Level::info, text.text) : observer->log_step(text.text);
}

void expect_items(const RawString& path, const std::vector<std::string>& names, bool hosts) {
  if (auto* observer = run_observer(path.state)) observer->expect_items(std::string(path.text), names, hosts);
}

void begin_group(const RawString& path) {
  if (auto* observer = run_observer(path.state)) observer->begin_group(std::string(path.text));
}

void end_group(const std::string& path, const RawValue& failure) {
  auto* observer = run_observer(failure.state);
  if (observer == nullptr) return;
  using Ending = RunObserver::Ending;
  if (lua_isnoneornil(failure.state, failure.index)) {
    observer->end_group(path, Ending::done, {});
  } else if (is_stop(failure.state, failure.index)) {
    observer->end_group(path, Ending::stopped, {});
  } else {
    observer->end_group(path, Ending::failed, to_error(failure.state, failure.index).message());
  }
}

void keep_step(const RawString& path, const std::string& state) {
  if (auto* observer = run_observer(path.state)) observer->keep_step(std::string(path.text), state);
}

void see_step(const std::string& path, const RawValue& seen) {
  auto* observer = run_observer(seen.state);
  if (observer == nullptr) return;
  const auto value = value_from_lua(seen.state, seen.index);
  const auto* text = value.get_if<std::string>();
  observer->see_step(path, text != nullptr ? *text : value.is_null() ? "nothing" : describe_seen(value, 80));
}

void show_progress(const RawString& path, const std::string& text) {
  if (auto* observer = run_observer(path.state)) observer->show_progress(std::string(path.text), text);
}

/// The person at this terminal, for records: the account before sudo.
std::string person() {
  const auto identity = journal::identity();
  const auto before_sudo = text_field(identity, "sudo_user");
  return before_sudo.empty() ? text_field(identity, "user") : before_sudo;
}

}  // namespace

void set_run_observer(lua_State* state, RunObserver* observer) {
  lua_pushlightuserdata(state, observer);
  lua_setfield(state, LUA_REGISTRYINDEX, kObserverKey);
}

RunObserver* run_observer(lua_State* state) {
  lua_getfield(state, LUA_REGISTRYINDEX, kObserverKey);
  auto* observer = static_cast<RunObserver*>(lua_touserdata(state, -1));
  lua_pop(state, 1);
  return observer;
}

void declare_progress_natives(Module& natives) {
  natives.observe("log_step", log_step, {{"text"}}, "Log what a step does; a live picture of the run shows it instead");
  natives.observe("expect_items", expect_items, {{"path"}, {"names"}, {"hosts"}},
                  "Tell the names of a fan-out's items before they begin");
  natives.observe("begin_group", begin_group, {{"path"}}, "Tell that a group, item or called procedure begins");
  natives.observe("end_group", end_group, {{"path"}, {"failure"}}, "Tell that it ended; `failure`: why, or nil");
  natives.observe("keep_step", keep_step, {{"path"}, {"state"}}, "Tell of a step that an earlier process finished");
  natives.observe("person", person, {}, "The account of the person at this terminal");
  natives.observe("see_step", see_step, {{"path"}, {"seen"}}, "Tell what a step sees while it waits for its goal");
  natives.observe("show_progress", show_progress, {{"path"}, {"text"}},
                  "Show how far a step has come, on its live line");
}

}  // namespace opshost::lua
