// opshost version [--libs] [--check SCRIPT]
#include <fmt/core.h>
#include <gnu/libc-version.h>
#include <histedit.h>
#include <openssl/crypto.h>
#include <rapidjson/rapidjson.h>
#include <spdlog/version.h>
#include <utf8proc.h>
#include <CLI/Version.hpp>

#include <boost/version.hpp>
#include <lua.hpp>
#include <string_view>

#include "host/cli/commands.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/project.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/table.hpp"

namespace opshost::cli {

namespace {

std::string dotted(int major, int minor, int patch) {
  return std::to_string(major) + "." + std::to_string(minor) + "." + std::to_string(patch);
}

/// "LuaJIT 2.1.0-beta3"
std::string lua_version() {
  const std::unique_ptr<lua_State, decltype(&lua_close)> state(luaL_newstate(), lua_close);
  if (!state) return LUAJIT_VERSION;
  luaL_openlibs(state.get());
  lua_getglobal(state.get(), "jit");
  lua_getfield(state.get(), -1, "version");
  const char* version = lua_tostring(state.get(), -1);
  return version == nullptr ? LUAJIT_VERSION : version;
}

/// Those of the host; each binding names its own.
std::vector<Library> host_libraries() {
  return {
      {"C library", [] { return "glibc " + std::string(gnu_get_libc_version()); }},
      {"LuaJIT", [] { return lua_version().substr(std::string_view("LuaJIT ").size()); }},
      {"OpenSSL", [] { return std::string(OpenSSL_version(OPENSSL_VERSION_STRING)); }},
      {"Boost", [] { return dotted(BOOST_VERSION / 100000, BOOST_VERSION / 100 % 1000, BOOST_VERSION % 100); }},
      {"CLI11", [] { return std::string(CLI11_VERSION); }},
      {"fmt", [] { return dotted(FMT_VERSION / 10000, FMT_VERSION / 100 % 100, FMT_VERSION % 100); }},
      {"libedit", [] { return std::to_string(LIBEDIT_MAJOR) + "." + std::to_string(LIBEDIT_MINOR); }},
      {"RapidJSON", [] { return std::string(RAPIDJSON_VERSION_STRING); }},
      {"spdlog", [] { return dotted(SPDLOG_VER_MAJOR, SPDLOG_VER_MINOR, SPDLOG_VER_PATCH); }},
      {"utf8proc", [] { return std::string(utf8proc_version()); }},
  };
}

/// The packages tell which security fixes are in a static file. Shared libraries may be newer than what it was built
/// with, so the libraries are asked, too.
std::string libraries(const std::vector<Library>& of_bindings) {
  const auto& build = build_info();
  std::string text = "compiled by " + std::string(build.compiler) + ", " + std::string(build.linkage) +
                     ", with the libraries of these Debian packages:\n";
  std::string_view rest = build.libraries;
  while (!rest.empty()) {
    const auto end = rest.find(", ");
    text += "  " + std::string(rest.substr(0, end)) + "\n";
    rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 2);
  }
  text += "running with these versions:\n";
  auto all = host_libraries();
  all.insert(all.end(), of_bindings.begin(), of_bindings.end());
  for (const auto& library : all) text += "  " + std::string(library.name) + " " + library.version() + "\n";
  return text;
}

/// "opshost 0.1.0 (3c887c4)"
std::string version_text() {
  const auto& build = build_info();
  const std::string commit = build.commit.empty() ? "" : " (" + std::string(build.commit) + ")";
  return "opshost " + std::string(build.version) + commit;
}

int check_version(const std::vector<std::string>& scripts, const Modules& modules) {
  auto result = ExitCode::done;
  for (const auto& name : scripts) {
    SessionOptions session;
    session.project = kNoProject;
    const auto runtime = open_session(session, modules);
    const auto script = find_named_script(name, *runtime);
    if (call_front_end(*runtime, "check/version", {version_text(), name, script.built_in ? "" : script.text}) !=
        Value(true))
      result = ExitCode::refused;
  }
  return static_cast<int>(result);
}

}  // namespace

Command version_command(const Modules& modules, const std::vector<Binding>& bindings) {
  auto with_libraries = std::make_shared<bool>(false);
  auto scripts = std::make_shared<std::vector<std::string>>();
  std::vector<Library> of_bindings;
  for (const auto& binding : bindings)
    of_bindings.insert(of_bindings.end(), binding.libraries.begin(), binding.libraries.end());
  return {
      .name = "version",
      .summary = "show the version; --libs: also compiler and libraries; --check: whether it has what a script needs",
      .arguments = "",
      .options = {{.name = "--libs",
                   .value_name = "",
                   .doc = "the compiler, and the libraries it was built with and runs with",
                   .set = [with_libraries](const std::string&) { *with_libraries = true; }},
                  {.name = "--check",
                   .value_name = "SCRIPT",
                   .doc = "name the modules, functions and fields that the script uses and this version lacks",
                   .set = [scripts](const std::string& script) { scripts->push_back(script); }}},
      .run = [=](const std::vector<std::string>&) {
        if (!scripts->empty()) return check_version(*scripts, modules);
        standard_output().write(version_text() + "\n" + (*with_libraries ? libraries(of_bindings) : ""));
        return 0;
      }};
}

}  // namespace opshost::cli
