// opshost scripts [list | diff [NAME...] | export FOLDER [NAME...]]: lists what `opshost run` and `require` find by
// name, shows a site's changes to the built-in libraries, and exports copies.
#include <algorithm>
#include <filesystem>

#include "host/cli/check/script_kind.hpp"
#include "host/cli/commands.hpp"
#include "host/cli/scripts/new_file.hpp"
#include "host/cli/session.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/source/old_names.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/unused_overrides.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/table.hpp"

namespace opshost::cli {

namespace {

namespace fs = std::filesystem;
using Names = std::vector<std::string>;

/// Why the folder of a library is searched, if its path does not say so.
std::string named_by(const lua::ScriptListing& script, const Names& given) {
  if (std::find(given.begin(), given.end(), script.folder) != given.end()) return "--scripts";
  for (const auto& folder : lua::known_script_folders()) {
    if (folder.path == script.folder) return folder.named_by;
  }
  return {};
}

/// What `opshost run` or `require` takes instead of this library.
std::string taken_instead(const lua::ScriptListing& script, const Names& modules) {
  std::error_code ignored;
  if (fs::exists(script.name, ignored)) return "here `opshost run` takes ./" + script.name + " instead";
  if (std::find(modules.begin(), modules.end(), script.name) == modules.end()) return {};
  return "`require` takes the module " + script.name + " instead";
}

std::string hidden_text(const lua::ScriptListing& script) {
  std::string text;
  for (const auto& file : script.hidden) text += (text.empty() ? "" : ", ") + file;
  if (script.hides_built_in) text += (text.empty() ? "" : " and ") + std::string("the built-in one");
  return text.empty() ? text : "instead of " + text;
}

struct Shown {
  std::string kind;
  std::string summary;
  std::string problem;  ///< why it cannot be run
};

Shown look_at(const lua::ScriptListing& script, const std::vector<lua::BuiltInScript>& built_in) {
  const auto known = std::ranges::find(built_in, script.name, &lua::BuiltInScript::name);
  try {
    const auto text = script.folder.empty() ? std::string(known->text) : lua::read_script_file(script.path).text;
    const auto kind = kind_of(text);
    if (kind == ScriptKind::library) return {.kind = "library", .summary = {}, .problem = {}};
    return {.kind = kind == ScriptKind::procedure ? "procedure" : "script", .summary = summary_of(text), .problem = {}};
  } catch (const Error& error) {
    return {.kind = {}, .summary = {}, .problem = error.message()};
  }
}

/// A misspelt folder would only be noticed by what is missing.
void tell_missing_folders(const Names& given) {
  const auto check = [](const std::string& folder, const std::string& named_by) {
    std::error_code ignored;
    if (!fs::is_directory(folder, ignored)) log(Level::warn, named_by + " names " + folder + ", which is no folder");
  };
  for (const auto& folder : given) check(folder, "--scripts");
  for (const auto& folder : lua::known_script_folders()) {
    if (!folder.named_by.empty()) check(folder.path, folder.named_by);
  }
}

int list(const std::vector<lua::ScriptListing>& listings, const SessionOptions& options, const Modules& modules) {
  tell_missing_folders(options.script_folders);
  auto module_names = lua::stdlib_modules();
  for (const auto& module : modules) module_names.emplace_back(module.name);
  auto folders = options.script_folders;
  for (auto& folder : lua::default_script_folders()) folders.push_back(std::move(folder));
  for (const auto& message : lua::unused_overrides(folders, {})) log(Level::warn, message);
  const auto built_in = lua::built_in_scripts();
  ValueList documents;
  Table table({{""}, {""}, {""}});
  for (const auto& script : listings) {
    const auto shown = look_at(script, built_in);
    const auto source = named_by(script, options.script_folders);
    const auto instead = taken_instead(script, module_names);
    std::string notes;
    for (const auto& note : {source, hidden_text(script), instead, shown.problem}) {
      if (!note.empty()) notes += (notes.empty() ? "" : "; ") + note;
    }
    const auto about = shown.summary + (shown.summary.empty() || notes.empty() ? "" : "  ");
    table.add_row({script.name, script.path, about + (notes.empty() ? "" : "(" + notes + ")")});
    auto hidden = script.hidden;
    if (script.hides_built_in) hidden.emplace_back("built in");
    documents.emplace_back(ValueMap{{"name", script.name},
                                    {"path", script.path},
                                    {"named_by", source},
                                    {"kind", shown.kind},
                                    {"summary", shown.summary},
                                    {"hides", ValueList(hidden.begin(), hidden.end())},
                                    {"hidden_by", instead},
                                    {"problem", shown.problem}});
  }
  // Lines without titles, for scripts that read them.
  standard_output().write(options.json ? json_text(documents) + "\n" : table.text(false).substr(1));
  return 0;
}

/// No names: all.
bool is_wanted(const std::string& name, const Names& names) {
  return names.empty() || std::find(names.begin(), names.end(), name) != names.end();
}

/// Throws Error usage.name.
void check_names(const Names& names, const Names& known, const std::string& what) {
  for (const auto& name : names) {
    if (std::find(known.begin(), known.end(), name) != known.end()) continue;
    throw Error("usage.name", "there is no " + what + " \"" + printable(name) + "\"" + did_you_mean(name, known) +
                                  "; `opshost scripts` lists the libraries");
  }
}

/// Shows the differences between a site's file and the built-in one that it replaces, with ops.text.
int diff(const std::vector<lua::ScriptListing>& listings, const Names& names, const SessionOptions& options,
         const Modules& modules) {
  Names own;
  for (const auto& script : listings) {
    if (script.hides_built_in) own.push_back(script.name);
  }
  check_names(names, own, "site version of the built-in library");
  const auto all = lua::built_in_scripts();
  const auto runtime = open_session(options, modules);
  for (const auto& script : listings) {
    if (!script.hides_built_in || !is_wanted(script.name, names)) continue;
    const auto built_in =
        std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name == script.name; });
    const auto outcome = runtime->run_text(
        "local before, after, name = ...\n"
        "io.write(require('ops.text').diff(before, after, { before_name = 'built in', after_name = name }))",
        "=[opshost] scripts diff", {std::string(built_in->text), lua::read_script_file(script.path).text, script.path});
    if (outcome.returned) continue;
    report(outcome, options, *runtime);
    return outcome.exit_code;
  }
  return 0;
}

/// Exports copies of the built-in libraries. An existing file must have the same content.
int export_to(const std::string& folder, const Names& names) {
  const auto built_in = lua::built_in_scripts();
  Names known;
  for (const auto& script : built_in) known.push_back(script.name);
  check_names(names, known, "built-in library");
  std::size_t count = 0;
  for (const auto& script : built_in) {
    if (!is_wanted(script.name, names)) continue;
    const auto path = fs::path(folder) / script.path;
    std::error_code ignored;
    if (!fs::exists(path, ignored)) {
      write_new_file(path.string(), script.text);
      ++count;
    } else if (lua::read_script_file(path.string()).text != script.text) {
      throw Error("script.exists", printable(path.string()) + " exists already and differs from the built-in " +
                                       script.name + "; compare them with `opshost scripts diff`, or export elsewhere");
    }
  }
  standard_output().write(std::to_string(count) + (count == 1 ? " file" : " files") + " written to " +
                          printable(folder) + "\n");
  return 0;
}

int run_scripts(const SessionOptions& options, const Modules& modules, Names arguments) {
  auto folders = options.script_folders;
  for (auto& folder : lua::default_script_folders()) folders.push_back(std::move(folder));
  const std::string what = arguments.empty() ? "list" : arguments.front();
  if (!arguments.empty()) arguments.erase(arguments.begin());
  if (what == "list" && arguments.empty()) return list(lua::list_scripts(folders), options, modules);
  const auto current = [](Names names) {
    std::ranges::transform(names, names.begin(), lua::current_module_name);
    return names;
  };
  if (what == "diff") return diff(lua::list_scripts(folders), current(arguments), options, modules);
  if (what == "export" && !arguments.empty()) {
    const std::string folder = arguments.front();
    arguments.erase(arguments.begin());
    return export_to(folder, current(arguments));
  }
  throw Error("usage.arguments", "opshost scripts takes list, diff [NAME...] or export FOLDER [NAME...]");
}

}  // namespace

Command scripts_command(const Modules& modules) {
  auto options = std::make_shared<SessionOptions>();
  return {.name = "scripts",
          .summary = "list procedures and libraries with their origin, show a site's changes, or export copies",
          .arguments = "[list | diff [NAME...] | export FOLDER [NAME...]]",
          .options = {{.name = "--scripts",
                       .value_name = "FOLDER",
                       .doc = "search this folder first",
                       .set = [options](const std::string& folder) { options->script_folders.push_back(folder); }},
                      json_option(options, "the list as JSON")},
          .run = [options, modules](const Names& arguments) { return run_scripts(*options, modules, arguments); }};
}

}  // namespace opshost::cli
