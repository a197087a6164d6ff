// opshost describe PROCEDURE: its parameters, `uses`, and the steps and questions found in its source.
#include "host/cli/scripts/describe.hpp"

#include <algorithm>

#include "host/cli/check/argument_use.hpp"
#include "host/cli/check/script_kind.hpp"
#include "host/cli/commands.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

int describe_procedure(const std::string& name, const SessionOptions& session, const Modules& modules) {
  const auto runtime = open_session(session, modules);
  runtime->begin_plan();
  const auto script = find_named_script(name, *runtime);
  ProcedureSlot procedure;
  std::vector<std::string> words;
  if (argument_use_of(script.text, runtime->vm()).declares_options) {
    (void)call_front_end(*runtime, "script_options/begin", {name, summary_of(script.text), ValueMap()});
    words.emplace_back("--help");
  }
  const auto outcome = runtime->run_text(script.text, script.chunk_name, words, procedure.keeper());
  if (!outcome.returned) return report(outcome, session, *runtime);
  if (!procedure.is_procedure()) {
    say("opshost: " + name + " is a plain script: its file returns no procedure.define{...}\n");
    return static_cast<int>(ExitCode::script_error);
  }
  return show_description(*runtime, procedure, name, script.text, session.json);
}

}  // namespace

bool asks_for_help(Runtime& runtime, const ProcedureSlot& procedure, const std::string& name,
                   const std::vector<std::string>& words) {
  const auto is_help = [](const auto& word) { return word == "--help" || word == "-h"; };
  if (std::none_of(words.begin(), words.end(), is_help)) return false;
  ValueList arguments(words.begin(), words.end());
  const auto asked =
      start_procedure(runtime, procedure, {{"mode", "help"}, {"name", name}, {"arguments", std::move(arguments)}});
  if (!asked.outcome.returned) throw Error(asked.outcome.error);
  const auto* answer = asked.returned.get_if<bool>();
  return answer != nullptr && *answer;
}

int show_description(Runtime& runtime, const ProcedureSlot& procedure, const std::string& name,
                     const std::string& script_text, bool json) {
  const auto about = about_procedure(runtime, procedure, name);
  const auto own = sha256_hex(script_text);
  ValueList files{ValueMap{{"text", script_text}}};
  for (const auto& file : runtime.vm().loaded_files()) {
    if (file.sha256 == own || file.name.starts_with("stdlib/")) continue;
    const auto text =
        file.built_in ? std::string(lua::embedded_text(file.name)) : lua::read_script_file(file.name).text;
    files.emplace_back(ValueMap{{"name", file.name}, {"text", text}});
  }
  standard_output().write(front_end_text(runtime, "front/describe", {about, files, json}));
  return 0;
}

Command describe_command(const Modules& modules) {
  auto session = std::make_shared<SessionOptions>();
  Command command{.name = "describe",
                  .summary = "show a procedure's parameters, steps and questions",
                  .arguments = "PROCEDURE",
                  .required_arguments = 1,
                  .options = session_options(session)};
  command.options.push_back(json_option(session, "as JSON"));
  command.run = [session, modules](const std::vector<std::string>& arguments) {
    return describe_procedure(arguments.front(), *session, modules);
  };
  return command;
}

}  // namespace opshost::cli
