// What procedures in stdlib tell a person who watches the run. The journal's records tell the rest.
#include "host/journal/identity.hpp"
#include "host/log/log.hpp"
#include "host/lua/error_object.hpp"
#include "host/natives/declared.hpp"
#include "host/natives/progress_of.hpp"
#include "host/progress/progress.hpp"

namespace opshost::lua {

namespace {

char progress_key;

void log_step(const RawString& text) {
  const auto* progress = progress_of(text.state);
  progress == nullptr ? log(Level::info, text.text) : progress->log_step(text.text);
}

void expect_items(const RawString& path, const std::vector<std::string>& names, bool hosts) {
  if (auto* progress = progress_of(path.state)) {
    progress->tree().expect_items(std::string(path.text), names, hosts, Clock::now());
  }
}

void begin_group(const RawString& path) {
  if (auto* progress = progress_of(path.state)) {
    progress->tree().begin_group(std::string(path.text), progress->fiber(), Clock::now());
  }
}

void end_group(const std::string& path, const RawValue& failure) {
  auto* progress = progress_of(failure.state);
  if (progress == nullptr) return;
  using progress::State;
  const bool failed = !lua_isnoneornil(failure.state, failure.index);
  const bool stopped = failed && is_stop(failure.state, failure.index);
  const auto error = failed && !stopped ? to_error(failure.state, failure.index).message() : std::string();
  progress->tree().end_group(path,
                             stopped  ? State::stopped
                             : failed ? State::failed
                                      : State::done,
                             error, Clock::now());
}

void keep_step(const RawString& path, const std::string& state) {
  if (auto* progress = progress_of(path.state)) progress->tree().keep_step(std::string(path.text), state);
}

void see_step(const std::string& path, const RawValue& seen) {
  auto* progress = progress_of(seen.state);
  if (progress == nullptr) return;
  const auto value = value_from_lua(seen.state, seen.index);
  const auto* text = value.get_if<std::string>();
  progress->tree().see(path, text != nullptr ? *text : value.is_null() ? "nothing" : describe_seen(value, 80));
}

/// The person at this terminal, for records: the account before sudo.
std::string person() {
  const auto identity = journal::identity();
  const auto before_sudo = text_field(identity, "sudo_user");
  return before_sudo.empty() ? text_field(identity, "user") : before_sudo;
}

}  // namespace

void set_progress(lua_State* state, progress::Progress* progress) {
  lua_pushlightuserdata(state, &progress_key);
  lua_pushlightuserdata(state, progress);
  lua_rawset(state, LUA_REGISTRYINDEX);
}

progress::Progress* progress_of(lua_State* state) {
  lua_pushlightuserdata(state, &progress_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  auto* progress = static_cast<progress::Progress*>(lua_touserdata(state, -1));
  lua_pop(state, 1);
  return progress;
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
}

}  // namespace opshost::lua
