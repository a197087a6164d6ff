#include "host/cli/check/version_check.hpp"

#include <cctype>
#include <charconv>

#include "host/cli/check/script_check.hpp"
#include "host/cli/check/script_parts.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/declare/procedure.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// Throws Error("script.syntax"): no name can be found in a text that Lua cannot read.
void require_syntax(const lua::ScriptSource& source, Runtime& runtime) {
  auto* state = runtime.vm().state();
  const bool is_read = lua::load_chunk(state, source.text, source.chunk_name);
  const auto problem = is_read ? std::string() : lua::to_error(state, -1).message();
  lua_pop(state, 1);
  if (!is_read) throw Error("script.syntax", problem);
}

/// The `api` of a procedure that is written for a later opshost, as a line; empty: there is none.
std::string later_api(const ScriptPart& part) {
  const auto& text = part.source.text;
  if (text.find(".define") == std::string::npos) return {};
  const auto skip_blanks = [&text](std::size_t at) {
    return std::min(text.find_first_not_of(" \t\r\n", at), text.size());
  };
  for (auto at = text.find("api"); at != std::string::npos; at = text.find("api", at + 1)) {
    const bool is_in_name =
        at > 0 && (text[at - 1] == '_' || std::isalnum(static_cast<unsigned char>(text[at - 1])) != 0);
    const auto equals = skip_blanks(at + 3);
    if (is_in_name || text[equals] != '=') continue;
    int api = 0;
    if (std::from_chars(&text[skip_blanks(equals + 1)], &text[text.size()], api).ec != std::errc()) continue;
    if (api <= lua::kProcedureApi) return {};
    return "  " + part.name + ": api = " + std::to_string(api) + "; this opshost has api " +
           std::to_string(lua::kProcedureApi) + "\n";
  }
  return {};
}

/// What is missing, a name a line.
std::string missing_in(const std::string& script, const Modules& modules) {
  const auto session = session_of(script);
  const auto runtime = open_session(session, modules);
  const auto declared = runtime->declared_modules();
  std::string text;
  for (const auto& part : parts_of(script, *runtime)) {
    require_syntax(part.source, *runtime);
    text += later_api(part);
    for (const auto& finding : findings_in(part.source, part.name, runtime->vm(), declared)) {
      if (finding.is_missing) text += "  " + finding.located(part.name) + "\n";
    }
  }
  return text;
}

}  // namespace

int check_version(const std::vector<std::string>& scripts, const Modules& modules) {
  bool has_all = true;
  for (const auto& script : scripts) {
    const auto missing = missing_in(script, modules);
    has_all = has_all && missing.empty();
    standard_output().write(missing.empty() ? version_text() + " has every name that was found in " + script + "\n"
                                            : version_text() + " lacks what " + script + " uses:\n" + missing +
                                                  "A newer opshost may have it, if the name is not misspelt.\n");
  }
  return static_cast<int>(has_all ? ExitCode::done : ExitCode::refused);
}

}  // namespace opshost::cli
