// opshost eval LUA [ARGUMENT...]: runs Lua from the command line.
#include "host/cli/run/eval.hpp"

#include <unistd.h>

#include <algorithm>
#include <span>

#include "host/cli/commands.hpp"
#include "host/cli/repl/consent.hpp"
#include "host/cli/repl/natives.hpp"
#include "host/cli/repl/prompt_journal.hpp"
#include "host/cli/run/overlooked.hpp"
#include "host/cli/run/print_values.hpp"
#include "host/cli/stdout_damage.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

bool loads(lua_State* state, const std::string& text) {
  const bool fine = luaL_loadbuffer(state, text.data(), text.size(), "=eval") == 0;
  lua_pop(state, 1);
  return fine;
}

/// Prints the results as JSON or for a terminal. They are on the stack of an ended fiber, and that needs a running one.
class KeptValues {
 public:
  /// Without `keeps_all`, it prints values at once unless one is a stream, whose failure must fail the line.
  [[nodiscard]] OnReturn keeper(bool keeps_all) {
    return [this, keeps_all](lua_State* thread, int count) {
      if (!keeps_all && !has_function(thread, count)) return print_values(thread, count);
      count_ = count;
      lua_createtable(thread, count, 0);
      for (int i = 1; i <= count; ++i) {
        lua_pushvalue(thread, i - count - 2);
        lua_rawseti(thread, -2, i);
      }
      reference_ = luaL_ref(thread, LUA_REGISTRYINDEX);
    };
  }

  Outcome print(Runtime& runtime, Outcome evaluated) const {
    if (!evaluated.returned || reference_ == LUA_NOREF) return evaluated;
    lua_State* state = runtime.vm().state();
    lua::push_internal(state, "printer");
    lua_getfield(state, -1, "print_each");
    lua_remove(state, -2);
    lua_rawgeti(state, LUA_REGISTRYINDEX, reference_);
    luaL_unref(state, LUA_REGISTRYINDEX, reference_);
    lua_pushinteger(state, count_);
    return runtime.run_prepared(2);
  }

 private:
  int reference_ = LUA_NOREF;
  int count_ = 0;
};

/// Statements that return the values of the text, if it is an expression.
std::string returning_values(lua_State* state, const std::string& text) {
  // Only expressions have a result to show.
  if (!loads(state, "return " + text)) return text;
  // Pass the expression as an argument: `return f()` would be a tail call, and an error in f would lose its position.
  const std::string shown = "return (function(...) return ... end)(" + text;
  for (const char* end : {")", "\n)"}) {  // the text may end in a comment
    if (loads(state, shown + end)) return shown + end;
  }
  return "return " + text;
}

Outcome evaluate_and_print(const SessionOptions& options, Runtime& runtime, const std::string& text,
                           const std::vector<std::string>& arguments) {
  const auto source = returning_values(runtime.vm().state(), text);
  KeptValues values;
  const auto keeper = values.keeper(options.json || is_terminal(STDOUT_FILENO));
  return values.print(runtime, run_with_names(options, runtime, source, "=eval", arguments, keeper));
}

/// The words after the code. An option there would be ignored, even --observe-only, so it needs "--" before it.
std::vector<std::string> arguments_of_code(const std::vector<std::string>& arguments) {
  const auto dashes = std::ranges::find(arguments.begin() + 1, arguments.end(), "--");
  for (const auto& word : std::span(arguments.begin() + 1, dashes)) {
    const bool is_option = word.size() > 1 && word.front() == '-' && (word[1] < '0' || word[1] > '9');
    if (!is_option) continue;
    throw Error("usage.option", "eval would pass " + printable(word.substr(0, word.find('='))) +
                                    " to the Lua code, and not follow it; put the option before the code. If the code "
                                    "reads it, write -- directly after the code");
  }
  const bool begins_with_dashes = dashes != arguments.end() && dashes == arguments.begin() + 1;
  return {arguments.begin() + (begins_with_dashes ? 2 : 1), arguments.end()};
}

}  // namespace

Outcome evaluate(Runtime& runtime, const std::string& text, const std::string& chunk_name,
                 const std::vector<std::string>& arguments, const OnReturn& on_return) {
  return runtime.run_text(returning_values(runtime.vm().state(), text), chunk_name, arguments, on_return);
}

Outcome evaluate_line(Runtime& runtime, const std::string& text, const std::string& chunk_name) {
  KeptValues values;
  return values.print(runtime, evaluate(runtime, text, chunk_name, {}, values.keeper(false)));
}

Command eval_command(const Modules& modules) {
  auto options = std::make_shared<SessionOptions>();
  Command command{.name = "eval",
                  .summary = "run Lua code and show its result",
                  .arguments = "LUA [ARGUMENT...]",
                  .required_arguments = 1,
                  .arguments_are_the_scripts = true,
                  .options = session_options(options)};
  command.options.push_back(json_option(options, "print results and errors as JSON, one per line"));
  for (auto& option : mask_options()) command.options.push_back(std::move(option));
  const auto yes = std::make_shared<bool>(false);
  command.options.push_back(
      {"--yes", "", "do not ask before a change in production", [yes](const std::string&) { *yes = true; }});
  command.run = [options, yes, modules](const std::vector<std::string>& arguments) {
    const auto its_own = arguments_of_code(arguments);
    const auto runtime = open_session(*options, modules);
    if (const auto failed = read_inventory(*options, *runtime)) return *failed;
    const auto journal = PromptJournal::attach(*runtime, "eval");
    const ScriptOutput output(/*is_data=*/true, [&journal] { return !journal->has_changes(); });
    const OneLinerConsent consent(*options, *runtime, *yes);
    auto outcome = evaluate_and_print(*options, *runtime, arguments.front(), its_own);
    if (outcome.returned) outcome = overlooked_failures(*runtime).value_or(outcome);
    const int exit_code = outcome.returned ? 0 : outcome.exit_code;
    journal->finish(exit_code, exit_code == 0 ? nullptr : &outcome.error);
    if (outcome.returned) return 0;
    return report(outcome, *options, *runtime);
  };
  return command;
}

}  // namespace opshost::cli
