#include "host/cli/check/script_check.hpp"

#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/exit_code_of.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::cli {

void refuse_missing_modules(const lua::ScriptSource& script, Runtime& runtime) {
  if (script.built_in && runtime.vm().options().script_path.empty()) return;
  const ValueMap start{{"text", script.text}, {"file", script.chunk_name.substr(1)}, {"is_built_in", script.built_in}};
  (void)call_front_end(runtime, "library/needed_modules", {start});
}

std::optional<int> refuse_mistakes(const lua::ScriptSource& script, const std::string& name,
                                   const SessionOptions& options, Runtime& runtime) {
  if (SourceLexer(script.text).next().kind == Token::Kind::end) return {};
  Outcome outcome;
  try {
    refuse_missing_modules(script, runtime);
    // Built-in libraries were checked by the build.
    if (options.unchecked || script.built_in) return {};
    const auto mistake = call_front_end(runtime, "check/before_run", {script.text, name});
    if (mistake.is_null()) return {};
    outcome.error = Error("script.mistake", text_field(mistake, "message"));
    outcome.at = text_field(mistake, "at");
  } catch (const Error& error) {
    outcome.error = error;
  }
  const int signal = runtime.watchdog().interrupted_by();
  outcome.exit_code = signal != 0 ? 128 + signal : exit_code_of(outcome.error);
  return report(outcome, options, runtime);
}

Option unchecked_option(const std::shared_ptr<SessionOptions>& options) {
  return {.name = "--unchecked",
          .value_name = "",
          .doc = "run even if `opshost check` finds errors",
          .set = [options](const std::string&) { options->unchecked = true; },
          .behind = Behind::plain_script,
          .if_ignored = IfIgnored::harmless};
}

}  // namespace opshost::cli
