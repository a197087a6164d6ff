#include "host/cli/completion/sources.hpp"

#include <algorithm>
#include <set>

#include "host/cli/check/argument_use.hpp"
#include "host/cli/check/script_kind.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/project.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/run_summary.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

/// A person looks for a recent run, and each one read takes time.
constexpr std::size_t kMostRuns = 50;

template <class Each>
void for_each_run(const Offers& offers, Each each) {
  const std::string part(offers.word().starts_with("2") ? offers.word() : "");
  for (const auto& [folder, traits] : journal::find_runs({.part_of_id = part, .most = kMostRuns})) {
    try {
      if (const auto run = journal::read_summary(folder)) each(folder.id, *run);
    } catch (const Error&) {
      continue;  // a damaged one; `opshost runs` tells
    }
  }
}

}  // namespace

void offer_runs(Offers& offers) {
  offers.add("last", "the latest run");
  std::vector<std::pair<std::string, std::string>> ended;
  for_each_run(offers, [&](const std::string& id, const journal::RunSummary& run) {
    auto about = run.start.text("procedure") + ", " + run.state;
    if (run.unfinished) {
      offers.add(id, about);
    } else {
      ended.emplace_back(id, std::move(about));
    }
  });
  for (const auto& [id, about] : ended) offers.add(id, about);
}

void offer_states(Offers& offers) {
  std::set<std::string> states{"unfinished"};
  for_each_run(offers, [&](const std::string&, const journal::RunSummary& run) {
    states.insert(run.state.substr(0, run.state.find(' ')));
  });
  for (const auto& state : states) offers.add(state, "");
}

void offer_hosts(const std::string& named, const Modules& modules, Offers& offers) {
  use_project({}, modules);
  const auto inventory = named.empty() ? default_inventory().value_or("") : named;
  if (inventory.empty()) {
    std::set<std::string> hosts;
    for_each_run(offers, [&](const std::string&, const journal::RunSummary& run) {
      for (auto& host : journal::targets_of(run.start)) hosts.insert(std::move(host));
    });
    for (const auto& host : hosts) offers.add_to_list(host, "of an earlier run");
    return;
  }
  const auto runtime = open_session({}, modules);
  Value found;
  const auto outcome = runtime->run_text(
      "local inventory = require('ops.inventory').load(...)\n"
      "return { hosts = inventory:names(), groups = inventory:groups() }",
      "=[opshost] completion", {inventory},
      [&found](lua_State* thread, int results) { found = lua::value_from_lua(thread, results); });
  if (!outcome.returned) return;
  for (const auto& name : text_list_field(found, "hosts")) offers.add_to_list(name, "host");
  for (const auto& name : text_list_field(found, "groups")) offers.add_to_list("@" + name, "group");
}

void offer_scripts(bool only_procedures, const Modules& modules, Offers& offers) {
  use_project({}, modules);
  const auto built_in = lua::built_in_scripts();
  for (const auto& script : lua::list_scripts(lua::default_script_folders())) {
    if (!script.name.starts_with(offers.word())) continue;
    const auto known =
        std::find_if(built_in.begin(), built_in.end(), [&](const auto& one) { return one.name == script.name; });
    std::string text;
    try {
      text = script.path == "built in" ? std::string(known->text) : lua::read_script_file(script.path).text;
    } catch (const Error&) {
      continue;  // `run` says what is wrong with it
    }
    const auto kind = kind_of(text);
    if (kind == ScriptKind::procedure || (kind == ScriptKind::script && !only_procedures))
      offers.add(script.name, summary_of(text));
  }
}

void offer_help(const Modules& modules, Offers& offers) {
  const auto runtime = open_session({}, modules);
  const auto names = call_front_end(*runtime, "help/names", {offers.word()});
  for (const auto& name : std::get<ValueList>(names.data())) offers.add(std::get<std::string>(name.data()), "");
}

std::optional<ScriptParameters> parameters_of(const std::string& script, const Modules& modules) {
  const auto runtime = open_session({}, modules);
  const auto source = find_named_script(script, *runtime);
  const bool is_plain = kind_of(source.text) != ScriptKind::procedure;
  if (is_plain && !argument_use_of(source.text, runtime->vm()).declares_options) return std::nullopt;
  runtime->vm().context().only_declares = true;
  lua_State* state = runtime->vm().state();
  int count = 0;
  const bool is_ready = lua::protect(
      state, [](lua_State* inner) { return lua::push_internal(inner, "procedure/start/flags"), 1; }, count);
  if (!is_ready || !lua::load_chunk(state, source.text, source.chunk_name)) return std::nullopt;
  lua_pushlstring(state, script.data(), script.size());
  Value found;
  (void)runtime->run_prepared(
      2, [&found](lua_State* thread, int results) { found = lua::value_from_lua(thread, results); });
  const auto* list = found.get_if<ValueList>();
  return list == nullptr ? std::nullopt : std::optional(ScriptParameters{.list = *list, .is_plain = is_plain});
}

}  // namespace opshost::cli
