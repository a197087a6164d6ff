// What the prompt does with a line.
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "host/cli/ask.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/repl/lua.hpp"
#include "host/cli/repl/natives.hpp"
#include "host/cli/repl/prompt.hpp"
#include "host/cli/repl/prompt_source.hpp"
#include "host/cli/repl/shell.hpp"
#include "host/cli/run/eval.hpp"
#include "host/cli/run/print_values.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/transcript.hpp"

namespace opshost::cli {

bool ReplPrompt::run_word(const std::string& text) {
  const auto end = std::min(text.find(' '), text.size());
  const std::string name = text.substr(0, end);
  const std::string argument(trimmed(text.substr(end)));
  if (name == ":help") return show_help(argument);
  if (name == ":save") return save(argument);
  return name == ":quit" ? quit() : run_command(text);
}

bool ReplPrompt::run_command(const std::string& text) {
  consent_.begin_line();
  Value result;
  Outcome outcome;
  // Ctrl-C is the usual end of a read. Its message about changes in flight waits for the first change.
  runtime_.watchdog().set_at_prompt(!is_in_run_);
  try {
    const Value prompt = ValueMap{{"site", site_.name}, {"is_in_run", is_in_run_}, {"is_production", is_production()}};
    outcome = run_front_end(runtime_, "prompt/commands", {text, prompt}, result);
  } catch (const Error& error) {
    outcome.error = error;
  }
  runtime_.watchdog().set_at_prompt(false);
  const auto* failed = result.field("failed");
  const bool succeeded = outcome.returned && (failed == nullptr || *failed == Value(false));
  const bool is_shell_line = text.starts_with(":") ? text.starts_with(":sh") : mode_.starts_with("sh");
  if (const auto script = text_field(result, "script"); !script.empty()) {
    lines_.emplace_back(
        ValueMap{{"text", script}, {"failed", !succeeded}, {"shell_line", text_field(result, "typed")}});
  } else if (is_shell_line && !outcome.returned) {
    // It may have changed something before it was stopped, so `:save` needs it.
    const auto typed = redact(text.starts_with(":") ? text : mode_ + "> " + text);
    lines_.emplace_back(ValueMap{{"text", typed}, {"failed", true}, {"shell_line", typed}});
  }
  const bool was_interrupted = outcome.error.code() == "interrupted";
  // Ctrl-C is the usual end of :watch and of :logs -f.
  if (was_interrupted && !outcome.error.is_maybe_applied()) {
    say("\n");
  } else if (!outcome.returned) {
    report(outcome, options_, runtime_);
  }
  if (was_interrupted || is_interrupted()) end_unless_forgotten();
  return succeeded;
}

bool ReplPrompt::run_lua(const std::string& text) {
  consent_.begin_line();
  const std::string source = prompt_source(text);
  int shown = 0;
  bool is_nil = false;
  const auto outcome = evaluate(runtime_, source, kReplChunk, {}, [&](lua_State* thread, int count) {
    print_values(thread, count);
    keep_last(thread, count);
    shown = count;
    is_nil = count == 1 && lua_isnil(thread, -1);
  });
  lines_.emplace_back(ValueMap{{"text", text}, {"values", shown}, {"failed", !outcome.returned}});
  if (outcome.returned && is_interrupted()) {  // Ctrl-C while a log was shown
    end_unless_forgotten();
    return false;
  }
  if (outcome.returned) {
    if (is_nil) call_helper("prompt/hints", {text});
    return true;
  }
  const auto& code = outcome.error.code();
  const bool is_mistyped = code == "script.syntax" || code == "script.undeclared" || code == "usage.unknown_method";
  if (!is_mistyped) report(outcome, options_, runtime_);
  if (code == "exit") {
    end_ = outcome.exit_code;
  } else if (code == "interrupted") {
    end_unless_forgotten();
  } else if (code != "script.memory") {
    const auto failure = present_fields({{"code", code},
                                         {"message", outcome.error.message()},
                                         {"host", text_field(outcome.error.detail(), "host")},
                                         {"is_mistyped", is_mistyped}});
    call_helper("prompt/hints", {text, failure, text_list(site_.hosts)});
  }
  return false;
}

Value ReplPrompt::call_helper(const char* file, const ValueList& arguments) {
  try {
    return call_front_end(runtime_, file, arguments);
  } catch (const Error& error) {
    error.code() == "interrupted" ? end_unless_forgotten() : say(error.message() + "\n");
    return {};
  }
}

/// Asks for each line, because nobody can tell what a shell will do.
bool ReplPrompt::confirm_shell_line(const std::string& line) {
  const std::string question =
      site_.name + " is in production. A shell command may change it:\n  !" + printable(redact(line)) + "\nRun it?";
  standard_output().flush();
  standard_error().flush();
  runtime_.watchdog().set_at_prompt(true);
  const bool agreed = confirm_at_rest(runtime_.scheduler(), question, [this] { return is_interrupted(); });
  runtime_.watchdog().set_at_prompt(false);
  if (agreed) return true;
  if (is_interrupted()) end_unless_forgotten();
  say("The line was not confirmed; nothing was run.\n");
  return false;
}

bool ReplPrompt::run_shell_line(const std::string& line) {
  if (trimmed(line).empty()) {
    say("Type a shell command after the !, such as !df -h\n");
    return false;
  }
  if (options_.observe_only) {
    say("--observe-only does not allow shell commands, because they can make changes.\n");
    return false;
  }
  if (site_.is_production && !confirm_shell_line(line)) return false;
  if (!admit_shell_line(line)) return false;
  standard_output().flush();
  standard_error().flush();
  int code = 0;
  try {
    code = run_in_shell(runtime_.scheduler(), line);
  } catch (const Error& error) {
    say(error.message() + "\n");
    return false;
  }
  transcribe("(the output of a ! line is not recorded; that of :sh local LINE is)\n");
  // The line may have left the cursor anywhere: blanks for a whole row lead to the next one, unless it stands at the
  // begin of one.
  if (editor_) standard_error().write(std::string(terminal_width(STDERR_FILENO), ' ') + "\r");
  constexpr int kInterrupted = 130;
  if (code != 0 && code != kInterrupted) say("exit code " + std::to_string(code) + "\n");
  lines_.emplace_back(ValueMap{{"text", line}, {"is_shell", true}, {"failed", code != 0}});
  return code == 0;
}

void ReplPrompt::read_state(std::size_t lines_before) {
  const Value state = call_helper("prompt/state", {});
  if (state.is_null()) return;
  mode_ = printable(text_field(state, "mode"));
  const auto* has_changed = state.field("has_changed");
  if (has_changed != nullptr && *has_changed == Value(true) && lines_.size() > lines_before)
    changing_lines_.emplace_back(static_cast<std::int64_t>(lines_.size()));
}

bool ReplPrompt::show_help(const std::string& about) { return !call_helper("prompt/help", {about, true}).is_null(); }

bool ReplPrompt::save(const std::string& file) {
  const auto session = present_fields({{"lines", lines_},
                                       {"changing", changing_lines_},
                                       {"modules", text_list(runtime_.vm().bindings())},
                                       {"saved", saved_},
                                       {"inventory", chosen_inventory().file.value_or("")}});
  const auto path = call_helper("prompt/save", {file, session});
  if (!path.is_null()) saved_.push_back(path);
  return !path.is_null();
}

}  // namespace opshost::cli
