#include "host/cli/session.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <cstdlib>
#include "host/cli/ending_text.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/project.hpp"
#include "host/cli/run/advice.hpp"
#include "host/cli/script_source.hpp"
#include "host/cli/seam_options.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/base/exit_code_of.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/declare/sudo_choice.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/lua/source/manifests.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/value.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/output_format.hpp"
#include "host/runtime/terminal/transcript.hpp"

namespace opshost::cli {

namespace {

/// The command line of this process, without the program.
std::vector<std::string> own_words() {
  std::ifstream file("/proc/self/cmdline");
  std::vector<std::string> words;
  std::string word;
  std::getline(file, word, '\0');
  while (std::getline(file, word, '\0')) words.push_back(word);
  return words;
}

Option flag(const char* name, const char* doc, std::function<void()> set, Behind behind, IfIgnored if_ignored) {
  return {.name = name,
          .value_name = "",
          .doc = doc,
          .set = [set = std::move(set)](const std::string&) { set(); },
          .behind = behind,
          .if_ignored = if_ignored};
}

void set_memory(SessionOptions& options, const std::string& text) {
  constexpr Size kLeast = 8_MiB;
  const auto size = parse_size(text);
  if (!size || size->bytes < kLeast.bytes) {
    throw Error("usage.option", "--memory takes a size of at least 8MiB (\"2GiB\"), got \"" + text + "\"");
  }
  options.vm.memory = *size;
  options.has_memory = true;
}

void set_sudo_user(const std::string& user) {
  const bool has_odd_byte = std::ranges::any_of(user, [](unsigned char letter) { return letter < ' '; });
  if (user.empty() || user.starts_with('-') || has_odd_byte)
    throw Error("usage.option", "--sudo-user takes the name of a user, got " + describe(Value(user)));
  chosen_sudo() = user;
}

Value error_document(const Outcome& outcome, const std::string& advice) {
  const auto& error = outcome.error;
  return ValueMap{{"code", error.code()},
                  {"message", displayed(error.message())},
                  {"op", error.op()},
                  {"target", error.target()},
                  {"at", outcome.at},
                  {"retryable", error.is_retryable()},
                  {"maybe_applied", error.is_maybe_applied()},
                  {"detail", displayed_detail(shown_detail(error))},
                  {"advice", advice},
                  {"exit_code", outcome.exit_code}};
}

std::string causes_text(const Error& error, bool may_repeat) {
  std::string text;
  for (const auto* cause = error.cause().get(); cause != nullptr; cause = cause->cause().get()) {
    if (!may_repeat && error.message().contains(cause->message())) continue;
    text += "  because: " + lua::one_line(*cause, {}) + "\n";
  }
  return text;
}

/// True for the error() of built-in code. The advice for error() is about a line of the user's script.
bool has_no_line(const Outcome& outcome) {
  const auto raised_in = trimmed(std::string_view(outcome.traceback).substr(0, outcome.traceback.find(':')), " ");
  return outcome.error.code() == "script.error" && outcome.at.empty() &&
         (raised_in.empty() ||
          (raised_in.starts_with("scripts/") && !lua::embedded_text(std::string(raised_in)).empty()));
}

std::string shown_advice(const Outcome& outcome, Runtime& runtime) {
  return has_no_line(outcome) ? std::string() : advice_for(outcome.error, runtime);
}

/// See ending.Error. Secrets are masked first, because the Lua cuts the message into lines.
Value error_table(const Error& error, Runtime& runtime) {
  return present_fields({{"code", error.code()},
                         {"message", displayed(error.message())},
                         {"op", error.op()},
                         {"target", error.target()},
                         {"maybe_applied", error.is_maybe_applied()},
                         {"detail", displayed_detail(error.detail())},
                         {"advice", advice_for(error, runtime)},
                         {"cause", error.cause() ? error_table(*error.cause(), runtime) : Value()}});
}

std::string error_text(const Outcome& outcome, const std::string& advice, bool is_verbose) {
  const auto& error = outcome.error;
  std::string text = "opshost: " + lua::one_line(error, outcome.at) + "\n" + causes_text(error, is_verbose);
  const bool says_more = outcome.traceback != "  " + outcome.at + "\n";
  // An unanswered question is not a defect of the script, and its message has the question's path.
  const bool is_question = internal_field(error, "names_question") != nullptr;
  // Nor is a refusal, or a message of built-in code.
  const bool is_expected = has_no_line(outcome) || outcome.exit_code == static_cast<int>(ExitCode::refused);
  if (says_more && !is_question && (!is_expected || is_verbose)) text += outcome.traceback;
  const auto option = error.code() == "answer.needed" ? text_field(error.detail(), "option") : std::string();
  if (option.empty()) return advice.empty() ? text : text + "What to do: " + advice + ".\n";
  text += "To answer yes: " + program_for_runs();
  for (const auto& word : own_words()) text += " " + shell_word(word);
  return text + " " + option + "\n";
}

/// Sets `native.project`.
void publish_project(const Value& project, Runtime& runtime) {
  const auto set = [&project](lua_State* state) {
    lua::push_natives(state);
    lua::push_value(state, project);
    lua_setfield(state, -2, "project");
    return 0;
  };
  int count = 0;
  if (!lua::protect(runtime.vm().state(), set, count)) throw lua::to_error(runtime.vm().state(), -1);
}

}  // namespace

void end_output() {
  standard_output().release();
  if (is_terminal(STDOUT_FILENO)) standard_output().keep_on_within(kReaderPatience);
}

void say(const std::string& text) {
  end_output();
  std::string shown;
  std::istringstream lines(redact(text));
  for (std::string line; std::getline(lines, line);) shown += printable(line) + (lines.eof() ? "" : "\n");
  transcribe(shown);
  standard_error().write(shown);
}

std::vector<Option> inventory_options(InventoryChoice& choice) {
  return standing(
      Behind::always,
      {{.name = "--inventory",
        .value_name = "FILE",
        .doc = "the site's hosts: a file, directory or script; repeatable",
        .set = [&choice](const std::string& file) { choice.file = choice.file ? *choice.file + "," + file : file; },
        .if_ignored = IfIgnored::wrong_site},
       {.name = "--limit",
        .value_name = "HOSTS",
        .doc = "select hosts: 'db*,!db3,@group'",
        .set = [&choice](const std::string& limit) { choice.limit = limit; }}});
}

std::vector<Option> session_options(const std::shared_ptr<SessionOptions>& options) {
  std::vector<Option> all{
      {.name = "--memory",
       .value_name = "SIZE",
       .doc = "memory limit of the script (1GiB)",
       .set = [options](const std::string& text) { set_memory(*options, text); },
       .if_ignored = IfIgnored::harmless},
      {.name = "--scripts",
       .value_name = "FOLDER",
       .doc = "search this folder for script libraries first",
       .set = [options](const std::string& folder) { options->script_folders.push_back(folder); }},
      {.name = "--project",
       .value_name = "FILE",
       .doc = "instead of the nearest opshost.toml; none: use no project",
       .set = [options](const std::string& file) { options->project = file; },
       .if_ignored = IfIgnored::wrong_site},
      {.name = "--log",
       .value_name = "FILE",
       .doc = "append every message to FILE as JSON lines",
       .set = [options](const std::string& file) { options->log_file = file; },
       .behind = Behind::plain_script,
       .if_ignored = IfIgnored::harmless},
      flag(
          "--verbose", "show progress, not only warnings", [options] { options->verbose = true; }, Behind::plain_script,
          IfIgnored::harmless),
      flag(
          "--observe-only", "refuse every change", [options] { options->observe_only = true; }, Behind::plain_script,
          IfIgnored::wrong_changes),
      flag(
          "--jit", "compile hot loops; they no longer react to Ctrl-C and deadlines",
          [options] { options->vm.jit = true; }, Behind::never, IfIgnored::harmless),
      flag(
          "--unsafe-lua", "give scripts ffi, debug, os.execute, io.popen and bytecode",
          [options] { options->vm.unsafe_lua = true; }, Behind::never, IfIgnored::harmless),
  };
  // The setters keep `options` alive.
  for (auto& option : inventory_options(options->inventory)) {
    option.set = [options, set = std::move(option.set)](const std::string& text) { set(text); };
    all.push_back(std::move(option));
  }
  all.push_back({.name = "--vault-password-file",
                 .value_name = "FILE",
                 .doc = "password of ansible-vault, or a script for it",
                 .set =
                     [](const std::string& file) {
                       if (file.empty()) throw Error("usage.option", "--vault-password-file needs a file name");
                       ::setenv("ANSIBLE_VAULT_PASSWORD_FILE", std::filesystem::absolute(file).c_str(), 1);
                     },
                 .behind = Behind::unless_flag,
                 .if_ignored = IfIgnored::harmless});
  all.push_back({.name = "--sudo",
                 .value_name = "",
                 .doc = "work as root on all hosts, like ssh_as_user in the inventory",
                 .set = [](const std::string&) { chosen_sudo() = chosen_sudo().value_or("root"); },
                 .behind = Behind::unless_flag});
  all.push_back({.name = "--sudo-user",
                 .value_name = "USER",
                 .doc = "the same as this user",
                 .set = set_sudo_user,
                 .behind = Behind::unless_flag});
  return all;
}

Option json_option(const std::shared_ptr<SessionOptions>& options, const char* doc) {
  return flag("--json", doc, [options] { options->json = true; }, Behind::always, IfIgnored::harmless);
}

std::unique_ptr<Runtime> open_session(const SessionOptions& options, const Modules& modules) {
  // At a terminal the steps of a procedure are shown.
  const Level usual = is_terminal(STDERR_FILENO) ? Level::info : Level::warn;
  log_to_stderr(options.verbose ? Level::debug : usual);
  if (options.log_file) log_to_file(*options.log_file);
  const auto& project = use_project(options.project, modules);
  auto vm = options.vm;
  vm.script_path = options.script_folders;
  for (auto& folder : lua::default_script_folders()) vm.script_path.push_back(std::move(folder));
  auto runtime = std::make_unique<Runtime>(std::move(vm), modules);
  if (!project.is_null()) publish_project(project, *runtime);
  runtime->gate().observe_only = options.observe_only;
  use_json_output(options.json);
  choose_inventory(options.inventory);
  start_seam(*runtime);
  return runtime;
}

void choose_inventory(InventoryChoice choice) {
  if (!choice.file) choice.file = default_inventory();
  if (choice.limit && !choice.file) {
    throw Error("usage.option", "--limit selects from an inventory; name it with --inventory FILE");
  }
  use_inventory(std::move(choice));
}

std::optional<int> read_inventory(const SessionOptions& options, Runtime& runtime) {
  if (!options.inventory.file) return std::nullopt;
  lua_State* state = runtime.vm().state();
  lua::push_internal(state, "inventory/chosen");
  lua_getfield(state, -1, "outline");
  lua_remove(state, -2);
  const auto outcome = runtime.run_prepared(0);
  if (outcome.returned) return std::nullopt;
  return report(outcome, options, runtime);
}

std::optional<EndingText> ending_text(ValueMap facts, const Outcome* failure, const SessionOptions& options,
                                      Runtime& runtime) {
  // The script may still hold its memory, and then each allocation would collect all garbage.
  for (const auto* error = failure == nullptr ? nullptr : &failure->error; error != nullptr;
       error = error->cause().get()) {
    if (error->code() == "script.memory") return std::nullopt;
  }
  facts.emplace_back("is_verbose", options.verbose);
  facts.emplace_back("is_terminal", is_terminal(STDERR_FILENO));
  facts.emplace_back("own_words", text_list(own_words()));
  if (failure != nullptr) {
    facts.emplace_back("error", error_table(failure->error, runtime));
    facts.emplace_back("at", failure->at);
    facts.emplace_back("traceback", failure->traceback);
    facts.emplace_back("exit_code", failure->exit_code);
  }
  const Value argument = present_fields(std::move(facts));
  const auto call = [&](lua_State* inner) {
    add_front_natives(inner, runtime);
    lua::push_internal(inner, "operator/ending/report");
    lua::push_value(inner, argument);
    lua_call(inner, 1, 1);
    return 1;
  };
  lua_State* state = runtime.vm().state();
  if (int count = 0; !lua::protect(state, call, count)) {
    log(Level::debug, "the report is short, because: " + lua::to_error(state, -1).message());
    lua_pop(state, 1);
    return std::nullopt;
  }
  const auto result = lua::value_from_lua(state, -1);
  lua_pop(state, 1);
  const auto* commands = result.field("commands");
  const auto* list = commands == nullptr ? nullptr : commands->get_if<ValueList>();
  // A Lua table has no order, and programs have always got these fields in this one.
  const auto in_order = [](const Value& next) {
    return ValueMap{{"action", text_field(next, "action")},
                    {"purpose", text_field(next, "purpose")},
                    {"command", text_field(next, "command")}};
  };
  return EndingText{text_field(result, "text"), list == nullptr ? ValueList() : list_of(*list, in_order)};
}

void report_as(const std::optional<EndingText>& ending, const Outcome& outcome, const SessionOptions& options,
               Runtime& runtime, ValueMap document) {
  const auto& error = outcome.error;
  if (error.code() == "exit") return ending ? say(ending->text) : void();
  // After an interruption, do not wait long for a slow reader.
  if (error.code() == "interrupted") standard_output().flush_within(kReaderPatience);
  const auto advice = shown_advice(outcome, runtime);
  log_in_file(Level::error, lua::one_line(error, outcome.at),
              {{"code", error.code()}, {"at", outcome.at}, {"exit_code", std::to_string(outcome.exit_code)}});
  if (options.json) {
    document.emplace_back("error", error_document(outcome, advice));
    standard_output().write_verbatim(redact(json_text(document)) + "\n");  // also under --unmasked
  }
  say(ending ? ending->text : error_text(outcome, advice, options.verbose));
}

int report(const Outcome& outcome, const SessionOptions& options, Runtime& runtime, ValueMap document) {
  // The next commands are those of the run that locks the host.
  const bool is_locked = outcome.error.code() == "procedure.unfinished";
  const auto ending = is_locked ? ending_text({{"kind", "locked"}}, &outcome, options, runtime) : std::nullopt;
  report_as(ending, outcome, options, runtime, std::move(document));
  return outcome.exit_code;
}

int report_error(const Error& error, const SessionOptions& options, Runtime& runtime) {
  return report({.error = error, .exit_code = exit_code_of(error)}, options, runtime);
}

void report_text(const Outcome& outcome, SessionOptions options, Runtime& runtime) {
  options.json = false;
  report(outcome, options, runtime);
}

lua::ScriptSource find_script_source(const std::string& name, lua::Vm& vm) {
  if (name == "-") return lua::read_script_from_stdin();
  std::error_code ignored;
  if (std::filesystem::exists(name, ignored) || name.ends_with(".lua") || name.contains('/')) {
    auto source = lua::read_script_file(name);
    const auto folder = std::filesystem::path(name).parent_path().string();
    vm.set_script_folder(lua::script_root(folder.empty() ? "." : folder));
    return source;
  }
  if (auto source = lua::find_script(name, vm.options().script_path)) return *source;
  std::vector<std::string> names;
  for (const auto& listing : lua::list_scripts(vm.options().script_path)) names.push_back(listing.name);
  throw Error("script.not_readable", "there is neither a file nor a script library \"" + name + "\"" +
                                         did_you_mean(name, names) + "; `opshost scripts` lists the libraries");
}

lua::ScriptSource find_named_script(const std::string& name, Runtime& runtime) {
  auto source = find_script_source(name, runtime.vm());
  runtime.vm().note_loaded(source);
  // A test names its script folders itself, and `opshost hosts` has no use for the file.
  if (!virtual_clock && name != "shared.hosts" && ::access("site.lua", F_OK) == 0)
    (void)call_front_end(runtime, "site/unused_file", {});
  return source;
}

}  // namespace opshost::cli
