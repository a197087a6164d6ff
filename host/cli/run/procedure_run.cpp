#include "host/cli/run/procedure_run.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/option_choices.hpp"
#include "host/cli/repl/repair_prompt.hpp"
#include "host/cli/run/advice.hpp"
#include "host/cli/run/failure_report.hpp"
#include "host/cli/run/journal_copy.hpp"
#include "host/cli/run/next_resume.hpp"
#include "host/cli/run/overlooked.hpp"
#include "host/cli/run/run_screen.hpp"
#include "host/cli/short_options.hpp"
#include "host/cli/stdout_damage.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/declare/procedure.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/private_files.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

std::string text_of(const std::string& path) {
  const std::ifstream file(path, std::ios::binary);
  if (!file) throw Error("usage.option", "--answers: cannot read " + path + ": " + errno_text(errno));
  std::ostringstream text;
  text << file.rdbuf();
  return std::move(text).str();
}

std::string checked_note(const std::string& text) {
  constexpr std::size_t kLongest = 1000;
  if (!text.empty() && text.size() <= kLongest) return redact(text);
  throw Error("usage.option", "--note takes a text of 1 to 1000 bytes, got " + std::to_string(text.size()));
}

std::string checked_answer(const std::string& text) {
  if (text.find('=', 1) != std::string::npos) return text;
  throw Error("usage.option", "--answer takes the path of a question and its answer: --answer 'failover=done'");
}

/// Pushes NAME of stdlib/internal/procedure/main.lua; false: the error is pushed.
bool push_entry(Runtime& runtime, const char* name) {
  int count = 0;
  return lua::protect(
      runtime.vm().state(),
      [&runtime, name](lua_State* inner) {
        add_front_natives(inner, runtime);  // earlier_run.lua reads the history of other runs
        lua::push_internal(inner, "procedure/main");
        lua_getfield(inner, -1, name);
        return 1;
      },
      count);
}

struct Ending {
  std::string state;
  bool is_unchanged = false;
  Value value;  ///< the result of `run`
};

/// The content of the last record.
Ending ending_of(const Outcome& outcome, const Value& returned, const journal::History& history) {
  // A resume finds some edited inputs only on its way (stdlib/internal/inputs/old_content.lua).
  if (outcome.error.detail().field("edited_inputs") != nullptr &&
      !history.sent_any_change(history.last_process().first_record))
    return {history.state_before(), true, {}};
  const auto [state, is_unchanged] =
      journal::state_after({text_field(returned, "state"), outcome.error.code(), outcome.exit_code}, history);
  const auto* value = returned.field("value");
  return {state, is_unchanged, value == nullptr ? Value() : *value};
}

/// `error`: why the run failed, or what it overlooked; nullptr: neither.
void write_ending(journal::RunJournal& run, const Error* error, const Ending& ending, int exit_code) {
  ValueMap fields{{"state", ending.state}, {"exit_code", exit_code}};
  if (!ending.value.is_null()) fields.emplace_back("value", run.keep(ending.value));
  if (journal::blanked_place(ending.value)) fields.emplace_back("is_masked", true);
  if (error != nullptr) {
    auto stored = journal::error_fields(*error);
    if (const auto* hints = hints_of(*error)) stored.get_if<ValueMap>()->emplace_back("hints", *hints);
    fields.emplace_back("error", journal::to_journal_form(stored));
  }
  if (auto owed = owed_paths(run.history()); !owed.empty()) fields.emplace_back("owed", std::move(owed));
  fields.emplace_back("unfinished", run.history().unfinished_as(ending.state));
  if (ending.is_unchanged) fields.emplace_back("unchanged", true);
  write_result(run, std::move(fields));
  if (run.history().unfinished()) return;
  run.locks().give_back();
  if (auto* copy = run.copy()) copy->unlock();
  const bool has_way_back = run.history().sent_any_change(0) || !run.history().done_by_hand().empty();
  if (run.history().rolled_back() || (ending.state == "done" && !has_way_back))
    journal::delete_private_files(run.folder());
}

/// `records_before`: the length of the journal when this process opened it.
int finish(Runtime& runtime, const Outcome& outcome, const Value& returned, std::uint64_t records_before,
           const SessionOptions& session) {
  auto* run = runtime.vm().context().run;
  if (run == nullptr) {
    const auto overlooked = outcome.returned ? overlooked_failures(runtime) : std::nullopt;
    const auto& end = overlooked ? *overlooked : outcome;
    if (!end.returned) report(end, session, runtime);
    return end.exit_code;
  }
  // A second interrupt unwinds nothing, so a rollback may still be in the dry run of its undos.
  run->set_destination(journal::Destination::file);
  if (run->history().last_number() == records_before && !session.is_shard) {
    report_refusal(outcome, run->folder(), session, runtime);
    return outcome.exit_code;
  }
  const auto ending = ending_of(outcome, returned, run->history());
  int exit_code = outcome.returned ? 0 : outcome.exit_code;
  if (text_field(returned, "state") == "partial") exit_code = static_cast<int>(ExitCode::partial);
  const bool leaves_something = !run->history().owed().empty() || returned.field("has_foreign_blocks") != nullptr;
  if (exit_code == 0 && leaves_something) exit_code = static_cast<int>(ExitCode::cleanup_owed);
  if (exit_code == 0 && returned.field("is_incomplete") != nullptr) exit_code = static_cast<int>(ExitCode::partial);
  // The coordinator of a fleet has no other way to learn of them.
  const bool is_only_incomplete = exit_code == static_cast<int>(ExitCode::partial) && ending.state != "partial";
  const bool tells_overlooked =
      exit_code == 0 || is_only_incomplete || ((session.is_shard || ending.state == "partial") && outcome.returned);
  const auto overlooked = tells_overlooked ? overlooked_failures(runtime) : std::nullopt;
  if (overlooked && ending.state != "partial") exit_code = overlooked->exit_code;
  const auto* failure = overlooked ? &overlooked->error : outcome.returned ? nullptr : &outcome.error;
  try {
    write_ending(*run, failure, ending, exit_code);
  } catch (const Error& error) {
    say("opshost: the end of the run is not in its journal: " + error.message() + "\n");
    if (exit_code == 0) exit_code = static_cast<int>(ExitCode::step_failed);
  }
  if (session.is_shard || returned.field("is_handed_over") != nullptr) return exit_code;
  if (const auto words = text_list_field(outcome.error.detail(), "continues_with"); !words.empty()) {
    resume_at_exit(run->folder().id, words);
    return exit_code;
  }
  // No record follows, and people are told about hosts, not about pods.
  if (journal::is_fleet(run->history())) run->history() = journal::history_with_shards(run->folder());
  warn_if_copy_is_behind(*run, outcome.returned || run->history().rolled_back());
  if (outcome.returned) {
    report_end(*run, ending.state, ending.value, session, overlooked ? &overlooked->error : nullptr, runtime);
    if (overlooked) report_text(*overlooked, session, runtime);
  } else {
    report_failure(outcome, *run, session, runtime);
  }
  return exit_code;
}

/// Calls the site's `on_finish`. The result of the run is final by then.
void notify_site(Runtime& runtime, const Outcome& outcome, int exit_code) {
  if (runtime.scheduler().stopped_now() || !push_entry(runtime, "finished")) return;
  runtime.vm().on_loaded(nullptr);  // `result` stays the last record
  auto* run = runtime.vm().context().run;
  const auto result = run == nullptr ? std::nullopt : run->history().last_process().result;
  ValueMap ending{{"exit_code", exit_code}};
  if (run != nullptr) ending.emplace_back("id", run->folder().id);
  const bool is_recorded =
      result && !result->flag("unchanged") && std::cmp_equal(result->count("exit_code"), exit_code);
  ending.emplace_back("state", is_recorded ? result->text("state") : ending_of(outcome, {}, {}).state);
  if (const auto* error = is_recorded ? result->field("error") : nullptr) {
    auto fields = *journal::from_journal_form(*error).get_if<ValueMap>();
    std::erase_if(fields, [](const auto& field) { return field.first == "hints"; });
    ending.emplace_back("error", std::move(fields));
  } else if (!outcome.returned) {
    ending.emplace_back("error", journal::error_fields(outcome.error));
  }
  lua::push_value(runtime.vm().state(), ending);
  (void)runtime.run_prepared(1, {});
}

}  // namespace

std::vector<Option> run_options(const std::shared_ptr<RunOptions>& options) {
  auto all = standing(
      Behind::always,
      {
          {.name = "--until",
           .value_name = "HH:MM",
           .doc = "deadline: start no step after this time, and end by then",
           .set = [options](const std::string& time) { options->until = time; },
           .is_for_procedures = true},
          {.name = "--yes",
           .value_name = "",
           .doc = "answer yes to every confirmation",
           .set = [options](const std::string&) { options->yes = true; },
           .if_ignored = IfIgnored::harmless},
          {.name = "--answers",
           .value_name = "FILE",
           .doc = "answers to questions, JSON: {\"path\": \"answer\"}",
           .set =
               [options](const std::string& file) { options->answers_file = std::filesystem::absolute(file).string(); },
           .if_ignored = IfIgnored::harmless},
          {.name = "--in-doubt",
           .value_name = "WHAT",
           .doc = "retry, skip or stop a change in doubt",
           .set = [options](const std::string& answer) { options->in_doubt = checked_choice("--in-doubt", answer); },
           .if_ignored = IfIgnored::harmless,
           .is_for_procedures = true},
      });
  // A procedure may have the parameters `until` and `answer`.
  all.front().behind = Behind::unless_flag;
  all.push_back({.name = "--answer",
                 .value_name = "PATH=ANSWER",
                 .doc = "the answer to one question; may be repeated",
                 .set = [options](const std::string& text) { options->answers.push_back(checked_answer(text)); },
                 .behind = Behind::unless_flag,
                 .if_ignored = IfIgnored::harmless});
  return all;
}

std::vector<Option> run_options_showing(const std::vector<std::string>& shown,
                                        const std::shared_ptr<RunOptions>& options) {
  auto all = run_options(options);
  for (auto& option : all) {
    if (!std::ranges::contains(shown, option.name)) option.doc.clear();
  }
  return all;
}

std::vector<Option> skip_options(RunOptions& options) {
  return {{.name = "--skip-host",
           .value_name = "HOST",
           .doc = "leave out this host; its work stays pending",
           .set = [&options](const std::string& host) { options.skip_hosts.push_back(host); }},
          {.name = "--skip-step",
           .value_name = "PATH",
           .doc = "rollback: leave out the undo of this step; it stays pending",
           .set = [&options](const std::string& path) { options.skip_steps.push_back(path); }},
          {.name = "--obstacles",
           .value_name = "WHAT",
           .doc = "rollback, if targets changed: stop, keep, restore or revert",
           .set = [&options](const std::string& what) { options.obstacles = checked_choice("--obstacles", what); }},
          {.name = "--ignore-later-runs",
           .value_name = "",
           .doc = "continue although a later run has changed the same things",
           .set = [&options](const std::string&) { options.ignore_later_runs = true; }}};
}

std::vector<Option> watching_options(RunOptions& options) {
  return for_procedures(standing(
      Behind::unless_flag,
      {
          {.name = "--on-failure",
           .value_name = "WHAT",
           .doc = "stop, ask, rollback, or repl: a prompt at the failed step",
           .set = [&options](const std::string& what) { options.on_failure = checked_choice("--on-failure", what); }},
          {.name = "--if-locked",
           .value_name = "WHAT",
           .doc = "if a stopped run locks a host: stop, run beside it, or replace it",
           .set =
               [&options](const std::string& what) {
                 (void)checked_choice("--if-locked", what.substr(0, what.find(':')));
                 options.if_locked.push_back(what);
               },
           .if_ignored = IfIgnored::harmless},
          {.name = "--hand-over",
           .value_name = "WHAT",
           .doc = "",
           .set = [&options](const std::string& what) { options.hand_over = checked_choice("--if-locked", what); },
           .if_ignored = IfIgnored::harmless},
          {.name = "--events",
           .value_name = "FILE",
           .doc = "write each event as a line of JSON to FILE (-: stdout)",
           .set =
               [&options](const std::string& file) {
                 options.events_file = file == "-" ? file : std::filesystem::absolute(file).string();
               },
           .if_ignored = IfIgnored::harmless},
          {.name = "--note",
           .value_name = "TEXT",
           .doc = "record this in the journal and the report: a ticket, an approver",
           .set = [&options](const std::string& text) { options.note = checked_note(text); },
           .if_ignored = IfIgnored::harmless},
          {.name = "--no-live",
           .value_name = "",
           .doc = "at a terminal: one line per event instead of live progress",
           .set = [&options](const std::string&) { options.live = false; },
           .if_ignored = IfIgnored::harmless},
      }));
}

void take_options(std::vector<std::string>& words, const std::vector<Option>& known,
                  const std::vector<std::string>& with_value) {
  std::vector<std::string> left;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto word = split_option(words[i]);
    const auto option = std::ranges::find(known, long_name_of(word.name), &Option::name);
    // Younger options and short names do not take away a value either.
    const bool is_younger =
        option != known.end() && (option->behind == Behind::unless_flag || !words[i].starts_with("--"));
    const bool is_value = is_younger && i > 0 && std::ranges::contains(with_value, words[i - 1]);
    if (option == known.end() || is_value) {
      left.push_back(words[i]);
    } else if (option->value_name.empty()) {
      option->set({});
    } else if (word.value) {
      option->set(*word.value);
    } else if (i + 1 < words.size()) {
      option->set(words[++i]);
    } else {
      throw Error("usage.option", option->name + " needs a value: " + option->name + " " + option->value_name);
    }
  }
  words = std::move(left);
}

namespace {

/// Drops the options whose names are flags of the procedure. Returns those of its flags that take a value.
std::vector<std::string> leave_its_flags(std::vector<Option>& options, Runtime& runtime, const ProcedureSlot& procedure,
                                         const std::string& name) {
  // The first name that a procedure gets stays, also in the journal.
  const auto about = about_procedure(runtime, procedure, lasting_script_name(name));
  const auto* params = about.field("params");
  const auto* list = params == nullptr ? nullptr : params->get_if<ValueList>();
  std::vector<std::string> with_value;
  for (const auto& param : list == nullptr ? ValueList() : *list) {
    const auto flag = text_field(param, "flag");
    if (text_field(param, "kind") != "boolean") with_value.push_back(flag);
    std::erase_if(options, [&flag](const Option& option) {
      const bool is_its = option.name == flag || option.name == "--no-" + flag.substr(2);  // a boolean has both
      return is_its && option.behind == Behind::unless_flag;
    });
  }
  return with_value;
}

}  // namespace

void take_options_behind(std::vector<std::string>& words, std::vector<Option> ours, const SessionOptions& session,
                         Runtime& runtime, const ProcedureSlot& procedure, const std::string& name) {
  std::erase_if(ours, [](const Option& option) {
    return option.behind == Behind::never || option.behind == Behind::plain_script;
  });
  const bool has_younger = std::any_of(ours.begin(), ours.end(), [&words](const Option& option) {
    const auto younger = option.behind == Behind::unless_flag ? option.name : short_name_of(option.name);
    return !younger.empty() && std::any_of(words.begin(), words.end(), [&younger](const std::string& word) {
      return split_option(word).name == younger;
    });
  });
  const auto with_value = has_younger ? leave_its_flags(ours, runtime, procedure, name) : std::vector<std::string>();
  take_options(words, ours, with_value);
  choose_inventory(session.inventory);
}

namespace {

bool has_field(lua_State* thread, int table, const char* name, int type) {
  lua_pushstring(thread, name);
  lua_rawget(thread, table);
  const bool has = lua_type(thread, -1) == type;
  lua_pop(thread, 1);
  return has;
}

}  // namespace

std::function<void(lua_State*, int)> ProcedureSlot::keeper() {
  return [this](lua_State* thread, int results) {
    if (results < 1) return;
    if (lua::is_procedure(thread, 1)) {
      lua_pushvalue(thread, 1);
      reference_ = luaL_ref(thread, LUA_REGISTRYINDEX);
    } else if (lua_istable(thread, 1)) {
      // Require `summary`, too: a module's table may have a function `run`.
      is_undefined_ = has_field(thread, 1, "run", LUA_TFUNCTION) && has_field(thread, 1, "summary", LUA_TSTRING);
    }
  };
}

void check_returned(const ProcedureSlot& procedure, Runtime& runtime, const std::string& chunk_name) {
  if (procedure.is_procedure()) return;
  const auto file = chunk_name.substr(1);
  if (procedure.is_undefined()) {
    throw Error("usage.procedure", file + ": it returns a plain table with `run`, which is not executed; write " +
                                       "`return procedure.define{...}`");
  }
  const auto position = lua::procedure_defined_at(runtime.vm().state());
  if (!position.starts_with(file + ":")) return;  // none defined, or only in a library
  throw Error("usage.procedure", position + ": the procedure defined here is not returned, so it does not run; write " +
                                     "`return procedure.define{...}`");
}

std::string lasting_script_name(const std::string& name) {
  std::error_code ignored;
  return std::filesystem::exists(name, ignored) ? std::filesystem::absolute(name).lexically_normal().string() : name;
}

Value options_value(const RunOptions& options) {
  ValueMap fields;
  if (options.until) fields.emplace_back("until", *options.until);
  if (options.yes) fields.emplace_back("yes", true);
  if (options.answers_file) fields.emplace_back("answers", text_of(*options.answers_file));
  if (options.answers_file) fields.emplace_back("answers_file", *options.answers_file);
  if (!options.answers.empty()) fields.emplace_back("answer_words", text_list(options.answers));
  if (options.in_doubt) fields.emplace_back("in_doubt", *options.in_doubt);
  if (options.on_failure) fields.emplace_back("on_failure", *options.on_failure);
  if (!options.journal_copy.value_or("").empty()) fields.emplace_back("journal_copy", *options.journal_copy);
  if (options.journal_copy == "") fields.emplace_back("without_copy", true);
  if (options.as_planned) fields.emplace_back("as_planned", true);
  if (options.without_plan) fields.emplace_back("without_plan", true);
  if (options.whole_plan) fields.emplace_back("plan_checksum", options.plan_checksum);
  if (options.note) fields.emplace_back("note", *options.note);
  if (!options.if_locked.empty()) fields.emplace_back("if_locked", text_list(options.if_locked));
  if (options.hand_over) fields.emplace_back("hand_over", *options.hand_over);
  if (options.edited) fields.emplace_back("edited", true);
  if (!options.skip_hosts.empty()) fields.emplace_back("skip_hosts", text_list(options.skip_hosts));
  if (!options.skip_steps.empty()) fields.emplace_back("skip_steps", text_list(options.skip_steps));
  if (options.obstacles) fields.emplace_back("obstacles", *options.obstacles);
  if (options.ignore_later_runs) fields.emplace_back("ignore_later_runs", true);
  if (!options.fleet.empty()) fields.emplace_back("fleet", options.fleet);
  return fields;
}

ProcedureOutcome start_procedure(Runtime& runtime, const ProcedureSlot& procedure, const ValueMap& request) {
  lua_State* state = runtime.vm().state();
  if (!push_entry(runtime, "run")) throw lua::to_error(state, -1);
  procedure.push(state);
  lua::push_value(state, request);
  Value returned;
  auto outcome = runtime.run_prepared(
      2, [&returned](lua_State* thread, int results) { returned = lua::value_from_lua(thread, results); });
  return {std::move(outcome), std::move(returned)};
}

Value about_procedure(Runtime& runtime, const ProcedureSlot& procedure, const std::string& name) {
  lua_State* state = runtime.vm().state();
  if (!push_entry(runtime, "describe")) throw lua::to_error(state, -1);
  procedure.push(state);
  lua_pushlstring(state, name.data(), name.size());
  Value about;
  const auto outcome = runtime.run_prepared(
      2, [&about](lua_State* thread, int results) { about = lua::value_from_lua(thread, results); });
  if (!outcome.returned) throw Error(outcome.error);
  return about;
}

int run_procedure(Runtime& runtime, const ProcedureSlot& procedure, ValueMap request, const RunOptions& options,
                  const SessionOptions& session) {
  treat_stdout_as_log();
  request.emplace_back("options", options_value(options));
  auto* run = runtime.vm().context().run;
  const auto records_before = run == nullptr ? 0 : run->history().last_number();
  const bool has_person = is_terminal(STDIN_FILENO) && is_terminal(STDERR_FILENO);
  const auto repair =
      options.on_failure == "repl" || has_person ? std::make_unique<RepairPrompt>(runtime, session) : nullptr;
  RunScreen screen(runtime, session, options.live, options.events_file);
  const auto [outcome, returned] = start_procedure(runtime, procedure, request);
  if (!options.hand_over) screen.end(outcome.returned ? "" : redact(outcome.error.message()));
  const int exit_code = finish(runtime, outcome, returned, records_before, session);
  if (!session.is_shard) notify_site(runtime, outcome, exit_code);
  return exit_code;
}

}  // namespace opshost::cli
