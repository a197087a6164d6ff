#pragma once
// What the statements of a keepalived.conf mean, with what keepalived makes of missing and wrong values.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/keepalived/findings.hpp"
#include "bindings/keepalived/records.hpp"

namespace opshost::keepalived {

/// Throws Error keepalived.syntax and data.limit.
Configuration read_configuration(std::string_view text, const ConfOptions& options, MustStop must_stop = nullptr);

/// What blocks take from the rest of the file.
struct Surroundings {
  std::uint32_t version = 2;
  bool strict = false;
  struct Script {
    std::int64_t weight = 0;
    bool reverse = false;
    std::size_t line = 0;
    std::size_t position = 0;  ///< in the tree
  };
  std::map<std::string, Script, std::less<>> scripts{};
};

/// Of the vrrp_instance at that position of the tree.
VrrpInstance read_instance(const Findings& findings, std::size_t position, const Surroundings& surroundings);
VrrpScript read_script(const Findings& findings, std::size_t position);
/// The program and its arguments, as keepalived starts them.
std::vector<std::string> read_command(const Findings& findings, const Statement& statement);
/// The entries of a track_script.
void read_tracked_scripts(const Findings& findings, std::size_t block, const Surroundings& surroundings,
                          std::vector<Tracked>& tracked);
/// The entries of a track_interface.
void read_tracked_interfaces(const Findings& findings, std::size_t block, std::vector<Tracked>& tracked);

/// Problems of single statements: unknown keywords, second statements on a line, statements that are there twice.
void check_statements(const Findings& findings, Configuration& configuration);
/// Problems between instances, scripts and groups.
void check_relations(const Findings& findings, Configuration& configuration);

/// 4 or 6; 0: the word is no address.
int address_family(std::string_view word);

}  // namespace opshost::keepalived
