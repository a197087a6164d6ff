#include "host/cli/help/prompt_help.hpp"

#include <sstream>
#include <vector>

#include "host/cli/help/words.hpp"

namespace opshost::docs {

namespace {

/// `require("ssh").connect` as `ssh.connect`. A module alone stays: `local` would be a keyword.
std::string without_require(std::string line) {
  constexpr std::string_view kBegin = "require(\"";
  constexpr std::string_view kEnd = "\").";
  for (auto begin = line.find(kBegin); begin != std::string::npos; begin = line.find(kBegin, begin + 1)) {
    const auto end = line.find('"', begin + kBegin.size());
    if (end == std::string::npos || line.compare(end, kEnd.size(), kEnd) != 0) continue;
    line.erase(end, kEnd.size() - 1).erase(begin, kBegin.size());
  }
  return line;
}

}  // namespace

std::string_view prompt_text() {
  return R"(Type Lua, and see what it gives. Modules are there without `require`, and a value needs no `return`.

    local.read{"uptime"}
    engine = docker.connect()
    engine:containers()

- `help X` explains a module (`help docker`), a function, a variable of yours, a field (`help lag`) or an error code. It also finds what you want to do: `help copy a file`.
- Tab completes names, options after `{`, hosts of the inventory, and names that a server knows: containers, nodes, files, tables. After `(` it shows what the function takes.
- `!df -h` runs a line in the shell. Ctrl-C ends only that line.
- `_` is the last value that was shown. Variables stay for the next lines, with or without `local`.
- Enter runs what is complete, and goes on below what is not. Alt-Enter always adds a line. Up and Ctrl-R bring earlier entries back.
- Ctrl-C ends the line, typed or running; connections and variables stay. Ctrl-D ends opshost.
- `:save FILE` writes the session as a script that runs.

With `--inventory FILE` the prompt shows the site: the variable `opshost_site` of its hosts, or the name of the file. If `opshost_production` is true for a host, the prompt is red, and each line asks before it changes something. A line for the shell (`!`) always asks.

Lines from a file or a pipe are plain Lua: `!`, `:`, `_` and variables that stay `local` are for terminals.
)";
}

std::string prompt_help(const Catalog& catalog, const TextStyle& style) {
  Page page(style);
  page.paragraph("Type Lua, and see what it gives. Modules need no `require`.");
  page.blank();
  page.code("local.read{\"uptime\"}\nengine = docker.connect()\nengine:containers()");
  page.blank();
  page.rows({
      {.name = "help X", .type = "", .text = "module, function, error, field, variable; or a task: copy a file"},
      {.name = "Tab", .type = "", .text = "names, options after {, hosts, containers, files, tables"},
      {.name = "!df -h", .type = "", .text = "a line for the shell"},
      {.name = "_", .type = "", .text = "the last value"},
      {.name = "Alt-Enter", .type = "", .text = "adds a line; Enter runs what is complete"},
      {.name = "Ctrl-C", .type = "", .text = "ends a line and keeps connections; Ctrl-D ends opshost"},
      {.name = ":save FILE", .type = "", .text = "writes the session as a script"},
  });
  std::vector<std::string> modules;
  for (const ModuleInfo& module : catalog.modules()) modules.push_back(module.name);
  std::vector<std::string> topics;
  for (const Topic& topic : catalog.topics()) topics.push_back(topic.name);
  page.blank();
  page.paragraph("Modules: " + joined(modules, ", "));
  page.paragraph("Topics: " + joined(topics, ", "));
  return page.text();
}

std::string as_prompt_lines(const std::string& page) {
  constexpr std::string_view kCommand = "opshost eval '";
  std::string text;
  std::istringstream lines(page);
  for (std::string line; std::getline(lines, line);) {
    const auto begin = line.find_first_not_of(' ');
    if (begin != std::string::npos && line.compare(begin, kCommand.size(), kCommand) == 0 && line.ends_with('\'')) {
      line.pop_back();
      line = without_require(line.erase(begin, kCommand.size()));
    }
    text += line + "\n";
  }
  return text;
}

}  // namespace opshost::docs
