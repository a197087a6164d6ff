// opshost new NAME: writes a procedure to begin with.
#include <algorithm>
#include <filesystem>

#include "host/cli/commands.hpp"
#include "host/cli/scripts/new_file.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// It runs as it is, can be planned, resumed and rolled back, and changes one file in the current folder. "NAME"
/// becomes the procedure's name.
constexpr std::string_view kTemplate = R"(-- What this procedure is for, and when to run it.
-- `opshost plan NAME.lua` shows what it would change, `run` does it, `resume last --rollback` undoes it.
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"

return procedure.define {
  summary = "Put a notice into a file", api = 1, uses = { ["local"] = "change" },
  params = {
    file = procedure.param.string { default = "NAME.txt", doc = "the file" },
    notice = procedure.param.string { default = "under maintenance", doc = "what it is to say" },
  },
  run = function(ctx, p)
    -- For a server: ensure.on(ctx, ssh.connect { host = "web1", as_user = "root" }), with ssh = "change" in `uses`.
    local on = ensure.on(ctx, machine)
    on:file(p.file, p.notice .. "\n", { name = "write the notice" })
    -- `opshost help ops.ensure` lists the other ready steps, and `opshost help Context:step` explains your own.
  end,
}
)";

std::string with_name(std::string_view text, std::string_view name) {
  constexpr std::string_view kName = "NAME";
  std::string named;
  while (true) {
    const auto at = std::min(text.find(kName), text.size());
    named += text.substr(0, at);
    if (at == text.size()) return named;
    named += name;
    text.remove_prefix(at + kName.size());
  }
}

/// The name by which other scripts call it, so it has to be one for `require`.
void check_name(const std::string& name) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  };
  if (!name.empty() && std::all_of(name.begin(), name.end(), fits)) return;
  std::string better = name;
  std::replace_if(better.begin(), better.end(), [&fits](char c) { return !fits(c); }, '_');
  throw Error("usage.argument",
              "the name of a procedure has letters, digits and _, so that other scripts can call it; "
              "got \"" +
                  printable(name) + "\"" + (name.empty() ? "" : "; did you mean \"" + better + "\"?"));
}

int write_procedure(const std::string& given) {
  std::filesystem::path path(given);
  if (path.extension() == ".lua") path.replace_extension();
  const auto name = path.filename().string();
  check_name(name);
  path += ".lua";
  write_new_file(path.string(), with_name(kTemplate, name));
  const auto shown = printable(path.string());
  standard_output().write("wrote " + shown + "; see what it would change with: opshost plan " + shown +
                          "\n`opshost help procedures` explains its parts.\n");
  return 0;
}

}  // namespace

Command new_command(const Modules&) {
  return {.name = "new",
          .summary = "write a procedure to begin with, which runs as it is",
          .arguments = "NAME",
          .required_arguments = 1,
          .run = [](const std::vector<std::string>& arguments) { return write_procedure(arguments.front()); }};
}

}  // namespace opshost::cli
