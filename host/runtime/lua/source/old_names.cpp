#include "host/runtime/lua/source/old_names.hpp"

#include <array>

#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::lua {

namespace {

struct Renamed {
  std::string_view old_name;
  std::string_view name;
};

constexpr std::array kRenamed{
    Renamed{"ark.maintenance.broker_steps", "ark.broker_steps"},
    Renamed{"ark.maintenance.container_steps", "ark.container_steps"},
    Renamed{"ark.maintenance.database_steps", "ark.database_steps"},
    Renamed{"ark.maintenance.docker_steps", "ark.docker_steps"},
    Renamed{"ark.maintenance.drds_ports", "ark.drds_ports"},
    Renamed{"ark.maintenance.drds_steps", "ark.drds_steps"},
    Renamed{"ark.maintenance.guards", "ark.guards"},
    Renamed{"ark.maintenance.network_steps", "ark.network_steps"},
    Renamed{"ark.maintenance.site_access", "ark.site_access"},
    Renamed{"ark.maintenance.snapshot", "ark.snapshot"},
};

}  // namespace

std::string current_module_name(const std::string& name) {
  for (const auto& renamed : kRenamed) {
    if (renamed.old_name == name) return std::string(renamed.name);
  }
  return name;
}

std::vector<std::string> old_module_names(std::string_view name) {
  std::vector<std::string> names;
  for (const auto& renamed : kRenamed) {
    if (renamed.name == name) names.emplace_back(renamed.old_name);
  }
  return names;
}

std::string forwarder_to(std::string_view name) { return "return require \"" + std::string(name) + "\"\n"; }

bool is_forwarder_to(std::string_view name, std::string_view text) {
  SourceLexer lexer(text);
  return lexer.next().is("return") && lexer.next().text == "require" && lexer.next().text == name &&
         lexer.next().kind == Token::Kind::end;
}

}  // namespace opshost::lua
