#include "host/runtime/lua/source/old_names.hpp"

#include <array>

#include <algorithm>
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::lua {

namespace {

/// These helpers were in ark/maintenance/ before they were in ark/.
constexpr std::array<std::string_view, 10> kOfMaintenance{
    "broker_steps", "container_steps", "database_steps", "docker_steps", "drds_ports",
    "drds_steps",   "guards",          "network_steps",  "site_access",  "snapshot"};

/// The libraries whose helpers have moved. A site's own modules may have the name of any later library.
constexpr std::array<std::string_view, 3> kWithOldNames{"ark", "hotdb", "tianqing"};

bool is_of_maintenance(std::string_view name, std::string_view prefix) {
  return name.starts_with(prefix) && std::ranges::count(kOfMaintenance, name.substr(prefix.size())) > 0;
}

bool is_built_in_module(std::string name) {
  std::ranges::replace(name, '.', '/');
  return !embedded_text("scripts/" + name + ".lua").empty();
}

}  // namespace

// A helper LIBRARY.lib.NAME was LIBRARY.NAME.
std::string current_module_name(const std::string& name) {
  if (is_of_maintenance(name, "ark.maintenance.")) return "ark.lib" + name.substr(name.rfind('.'));
  const auto dot = name.find('.');
  const bool has_old_names = std::ranges::count(kWithOldNames, std::string_view(name).substr(0, dot)) > 0;
  if (dot == std::string::npos || !has_old_names || is_built_in_module(name)) return name;
  const auto helper = name.substr(0, dot) + ".lib" + name.substr(dot);
  return is_built_in_module(helper) ? helper : name;
}

std::vector<std::string> old_module_names(std::string_view name) {
  const auto lib = name.find(".lib.");
  if (lib == std::string_view::npos) return {};
  const std::string rest(name.substr(lib + 4));
  std::vector<std::string> names{std::string(name.substr(0, lib)) + rest};
  if (current_module_name(names.front()) != name) return {};
  if (is_of_maintenance(name, "ark.lib.")) names.push_back("ark.maintenance" + rest);
  return names;
}

std::string forwarder_to(std::string_view name) { return "return require \"" + std::string(name) + "\"\n"; }

bool is_forwarder_to(std::string_view name, std::string_view text) {
  SourceLexer lexer(text);
  return lexer.next().is("return") && lexer.next().text == "require" &&
         current_module_name(std::string(lexer.next().text)) == name && lexer.next().kind == Token::Kind::end;
}

}  // namespace opshost::lua
