#include "host/cli/repl/site.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <string_view>

#include "host/cli/natives/front_end.hpp"
#include "host/cli/repl/natives.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

/// "north" for north.yml and for north/hosts.yml.
std::string name_of_file(const std::string& file) {
  constexpr std::array<std::string_view, 5> kUsual{"hosts", "inventory", "main", "production", "site"};
  std::error_code ignored;
  const auto path = std::filesystem::absolute(file, ignored).lexically_normal();
  const auto name = path.stem().string();
  const auto folder = path.parent_path().filename().string();
  const bool is_usual = std::ranges::contains(kUsual, name);
  return printable(is_usual && !folder.empty() ? folder : name);
}

std::map<std::string, std::string>& server_names() {
  static std::map<std::string, std::string> names;
  return names;
}

}  // namespace

void name_server(const std::string& address, const std::string& name) {
  const auto [known, is_new] = server_names().emplace(address, printable(name));
  if (!is_new && known->second != printable(name)) known->second.clear();
}

std::string server_name_in(const std::string& text) {
  std::string name;
  for (auto at = text.find('@'); at != std::string::npos; at = text.find('@', at + 1)) {
    const auto end = text.find_first_not_of("0123456789", text.find(':', at) + 1);
    const auto found = server_names().find(text.substr(at + 1, end - at - 1));
    if (found == server_names().end()) continue;
    // A statement may mention another server.
    if (!name.empty() && name != found->second) return {};
    name = found->second;
  }
  return name;
}

std::string with_server_name(std::string text) {
  const auto name = server_name_in(text);
  return name.empty() ? std::move(text) : name + ": " + text;
}

Site read_site(const SessionOptions& options, Runtime& runtime) {
  const auto& inventory = chosen_inventory().file;
  if (!inventory) return {};
  Value found;
  const auto outcome = run_front_end(runtime, "prompt/site", {}, found);
  Site site{.name = printable(text_field(found, "name"))};
  if (site.name.empty()) site.name = name_of_file(*inventory);
  if (!outcome.returned) {
    report(outcome, options, runtime);
    say("The site is unknown, so changes need confirmation.\n");
    site.is_production = true;
    return site;
  }
  const auto* is_production = found.field("production");
  site.is_production = is_production != nullptr && *is_production == Value(true);
  site.hosts = text_list_field(found, "hosts");
  return site;
}

}  // namespace opshost::cli
