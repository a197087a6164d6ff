#include "host/cli/run/script_options.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "host/cli/check/script_kind.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/short_options.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/base/exit_code_of.hpp"
#include "host/runtime/base/text/habits.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/gate/unfollowed_option.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/output_format.hpp"

namespace opshost::cli {

namespace {

/// An operator who gives one of these expects no change. The last ones are those of Ansible, Puppet and PowerShell.
constexpr auto kPromiseNoChange = std::to_array<std::string_view>(
    {"--help", "-h", "--observe-only", "--dry-run", "--dryrun", "--check", "-C", "--noop", "--what-if"});

/// The refusal of an option that a plain script would ignore; nullopt: none was given.
std::optional<Error> option_for_procedures(const std::string& name, const RunOptions& options) {
  std::string option;
  if (options.until) option = "--until";
  if (options.note) option = "--note";
  if (options.events_file) option = "--events";
  if (options.on_failure.value_or("stop") != "stop") option = "--on-failure";
  if (!options.fleet.empty()) option = "--on";
  if (option.empty()) return std::nullopt;
  return Error("usage.option", option + " is for procedures, and " + name + " is a plain script; omit the option");
}

/// The refusal of words for a script that reads none; nullopt: there are none.
std::optional<Error> unread_words(const std::string& name, const std::vector<std::string>& words) {
  std::string unread;
  std::string instead;
  for (const auto& word : words) {
    if (word == "--") continue;
    unread += " " + shell_word(word);
    if (instead.empty()) instead = habit_of_option(split_option(word).name);
  }
  if (unread.empty()) return std::nullopt;
  if (instead.empty()) instead = "check the spelling of options, and select hosts with --limit";
  return Error("usage.option", name + " takes no arguments, so it would ignore" + unread + "; " + instead);
}

}  // namespace

ScriptOptions::ScriptOptions(std::string name, const lua::ScriptSource& script, std::vector<std::string>& words,
                             const SessionOptions& session, Runtime& runtime)
    : name_(std::move(name)), script_(script), words_(words), session_(session), runtime_(runtime) {}

ScriptOptions::~ScriptOptions() { unfollowed_option() = {}; }

void ScriptOptions::take(const std::vector<Option>& ours) {
  auto followed = ours;
  for (auto& option : followed) {
    if (option.behind != Behind::never) continue;
    option.set = [this, name = option.name](const std::string&) {
      const auto why = declares_options_ ? name + " cannot follow " + name_
                                         : name_ + " takes no arguments, so it would ignore " + name;
      throw Error("usage.option", why + "; put the option before the name of the script");
    };
  }
  const auto earlier_log = session_.log_file;
  const auto end = std::ranges::find(words_, "--");
  const std::vector<std::string> of_script(end, words_.end());
  words_.erase(end, words_.end());
  take_options(words_, followed, {});
  words_.insert(words_.end(), of_script.begin(), of_script.end());
  if (session_.verbose) log_to_stderr(Level::debug);
  if (session_.log_file && session_.log_file != earlier_log) log_to_file(*session_.log_file);
  runtime_.gate().observe_only = session_.observe_only;
  use_json_output(session_.json);
  choose_inventory(session_.inventory);
}

/// The options of opshost have to be in effect before the script starts, so its source decides which flags are its own.
/// ops.options checks that against the declaration.
void ScriptOptions::take_beside_declared(std::vector<Option> ours, const ArgumentUse& use) {
  declares_options_ = true;
  std::erase_if(ours,
                [&use](const Option& option) { return use.flags.contains(option.name) || option.is_for_procedures; });
  take(ours);
  ValueMap is_of_opshost;
  for (const auto& option : ours) is_of_opshost.emplace_back(option.name, true);
  (void)call_front_end(runtime_, "script_options/begin", {name_, summary_of(script_.text), std::move(is_of_opshost)});
  unfollowed_option().before_change = [this] {
    if (has_parsed_options()) return;
    throw Error("usage.options_late", name_ + " has not read its options yet, so its change was not sent");
  };
}

bool ScriptOptions::has_parsed_options() const {
  lua_State* state = runtime_.vm().state();
  lua::push_natives(state);
  lua_getfield(state, -1, "has_parsed_options");
  const bool has_parsed = lua_toboolean(state, -1) != 0;
  lua_pop(state, 2);
  return has_parsed;
}

void ScriptOptions::refuse_changes(const Error& why) {
  auto& check = unfollowed_option().before_change;
  if (!check) check = [why] { throw Error(why); };
  // This also refuses a download that would replace a file.
  runtime_.gate().observe_only = true;
}

void ScriptOptions::guard_against(const std::string& word, const std::vector<Option>& ours, const ArgumentUse& use) {
  const auto option = split_option(word).name;
  const std::string if_own = ". If it is the script's own option, write -- directly after the name";
  if (std::ranges::contains(kPromiseNoChange, option)) {
    const auto instead = habit_of_option("--dry-run");
    return refuse_changes(
        Error("gate.observe_only",
              name_ + " was started with " + word + ", so its change was not sent; " + std::string(instead) + if_own));
  }
  const bool is_limit_of_ansible = option == "-l" && chosen_inventory().file;
  const auto ignored = std::ranges::find(ours, is_limit_of_ansible ? "--limit" : long_name_of(option), &Option::name);
  // It takes nothing from the script, and no refusal could protect what that prints.
  if (ignored != ours.end() && option == "--masked") return ignored->set({});
  if (ignored == ours.end() || ignored->if_ignored == IfIgnored::harmless) return;
  if (ignored->is_for_procedures && use.is_procedure) return;
  const std::string advice = ignored->is_for_procedures ? "The option is for procedures, so omit it"
                                                        : "Put the option before the name of the script";
  const Error refusal("usage.option", name_ + " gets " + option + " as an argument, so opshost cannot follow it; " +
                                          "nothing was changed. " + advice + if_own);
  refuse_changes(refusal);
  if (ignored->if_ignored != IfIgnored::wrong_site) return;
  unfollowed_option().before_inventory_use = [this, refusal, is_plain = !use.may_be_procedure] {
    if (is_plain) throw Error(refusal);
    // The file of a procedure may use the inventory while it loads.
    if (!failure_as_script_) failure_as_script_ = refusal;
  };
}

std::optional<int> ScriptOptions::follow(const std::vector<Option>& ours, const RunOptions& options) {
  // The words of `opshost hosts` are a command for the hosts.
  if (name_ == "shared.hosts") return std::nullopt;
  // Reading the modules of the script takes time.
  const bool may_declare = script_.text.contains(".options");
  if (words_.empty() && !may_declare && !option_for_procedures(name_, options)) return std::nullopt;
  const auto use = argument_use_of(script_.text, runtime_.vm());
  if (use.declares_options) {
    if (const auto ignored = option_for_procedures(name_, options)) throw Error(*ignored);
    take_beside_declared(ours, use);
    return read_inventory(session_, runtime_);
  }
  const bool is_plain = !use.may_be_procedure;
  const bool takes_options = is_plain && !use.may_read;
  if (takes_options) take(ours);
  const std::vector<std::string> before_dashes(words_.begin(), std::ranges::find(words_, "--"));
  if (takes_options && (std::ranges::contains(before_dashes, "--help") || std::ranges::contains(before_dashes, "-h"))) {
    const auto summary = printable(summary_of(script_.text));
    standard_output().write((summary.empty() ? "" : summary + "\n\n") + printable(name_) +
                            " is a plain script that takes no arguments. `opshost run --help` shows the options.\n");
    return 0;
  }
  if (!takes_options) {
    for (const auto& word : before_dashes) guard_against(word, ours, use);
  }
  if (use.is_procedure) return std::nullopt;
  auto ignored = option_for_procedures(name_, options);
  if (!ignored && !use.may_read) ignored = unread_words(name_, words_);
  if (ignored && is_plain) throw Error(*ignored);
  if (ignored) refuse_changes(failure_as_script_.emplace(*ignored));
  return takes_options ? read_inventory(session_, runtime_) : std::nullopt;
}

Outcome ScriptOptions::run(const std::string& chunk_name, ProcedureSlot& procedure) {
  // A later "--" is passed on, because the script may use it as a separator itself.
  const bool has_dashes = !declares_options_ && !words_.empty() && words_.front() == "--";
  const std::vector<std::string> arguments(words_.begin() + (has_dashes ? 1 : 0), words_.end());
  auto outcome = runtime_.run_text(script_.text, chunk_name, arguments, procedure.keeper());
  unfollowed_option() = {};
  runtime_.gate().observe_only = session_.observe_only;
  if (declares_options_ && outcome.returned && !has_parsed_options()) failure_as_script_ = unread_words(name_, words_);
  if (!failure_as_script_ || outcome.exit_code != 0 || procedure.is_procedure()) return outcome;
  return {.error = *failure_as_script_, .exit_code = exit_code_of(*failure_as_script_)};
}

}  // namespace opshost::cli
