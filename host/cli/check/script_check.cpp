#include "host/cli/check/script_check.hpp"

#include <algorithm>
#include <filesystem>

#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/declare/normalize.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::cli {

namespace {

std::vector<std::string> folders_for(const std::string& script, lua::Vm& vm) {
  auto folders = vm.options().script_path;
  const auto folder = std::filesystem::path(script).parent_path().string();
  folders.insert(folders.begin(), folder.empty() ? "." : folder);
  return folders;
}

/// The globals under --unsafe-lua. Their fields are not listed anywhere, so they are not checked.
std::vector<GlobalInfo> unsafe_globals() {
  std::vector<GlobalInfo> globals;
  for (const GlobalInfo& global : global_names()) globals.push_back({.name = global.name, .fields = {}});
  for (const RemovedName& removed : removed_names()) {
    if (removed.name.find('.') == std::string_view::npos) globals.push_back({.name = removed.name, .fields = {}});
  }
  return globals;
}

std::string message_of(const std::vector<SourceFinding>& mistakes, const std::string& name) {
  std::string text = mistakes.front().text;
  if (!mistakes.front().suggestion.empty()) text += "; " + mistakes.front().suggestion;
  for (std::size_t i = 1; i < mistakes.size(); ++i) text += "\n  " + mistakes[i].located(name);
  return text;
}

}  // namespace

std::vector<SourceFinding> findings_in(const lua::ScriptSource& script, const std::string& name, lua::Vm& vm,
                                       const std::vector<ModuleInfo>& modules) {
  const auto folders = folders_for(name, vm);
  KnownNames known{
      .modules = modules,
      .module_values = {{"ops", {"args", "null"}}, {"ops.procedure", {"param"}}, {"ops.test", {"any", "hang"}}}};
  known.is_module = [&folders](std::string_view module) {
    try {
      return lua::find_script(std::string(module), folders).has_value();
    } catch (const Error&) {
      return true;  // it exists; the loader reports why it cannot be read
    }
  };
  known.literal_problem = [&vm](const Type& type, std::string_view literal, std::string_view field) {
    return lua::literal_problem(vm.state(), type, literal, field);
  };
  const bool is_unsafe = vm.options().unsafe_lua;
  const auto globals = is_unsafe ? unsafe_globals() : std::vector<GlobalInfo>();
  if (is_unsafe) {
    known.globals = globals;
    known.removed = {};
  }
  return check_source(script.text, known);
}

std::optional<int> refuse_mistakes(const lua::ScriptSource& script, const std::string& name,
                                   const SessionOptions& options, Runtime& runtime) {
  // Built-in libraries were checked by the build.
  if (options.unchecked || script.built_in) return std::nullopt;
  // First check with only the required modules, which is fast. Load all modules only if there are findings, to suggest
  // the nearest names.
  if (findings_in(script, name, runtime.vm(), runtime.declared_modules(required_modules(script.text))).empty()) {
    return std::nullopt;
  }
  std::vector<SourceFinding> mistakes;
  for (auto& finding : findings_in(script, name, runtime.vm(), runtime.declared_modules())) {
    if (finding.is_old_name) continue;
    if (finding.ends_run()) {
      mistakes.push_back(std::move(finding));
    } else {
      log(Level::warn, finding.located(name));
    }
  }
  if (mistakes.empty()) return std::nullopt;
  const auto& first = mistakes.front();
  const Outcome outcome{.error = Error("script.mistake", message_of(mistakes, name)),
                        .at = name + ":" + std::to_string(first.line) + ":" + std::to_string(first.column),
                        .exit_code = static_cast<int>(ExitCode::script_error)};
  report(outcome, options, runtime);
  return outcome.exit_code;
}

Option unchecked_option(const std::shared_ptr<SessionOptions>& options) {
  return {.name = "--unchecked",
          .value_name = "",
          .doc = "run it in spite of mistakes that `opshost check` finds",
          .set = [options](const std::string&) { options->unchecked = true; }};
}

}  // namespace opshost::cli
