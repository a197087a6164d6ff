#include "bindings/keepalived/meaning.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace opshost::keepalived {

namespace {

void read_globals(const Findings& findings, std::size_t block, Configuration& configuration) {
  findings.tree().each(block, [&](std::size_t, const Statement& statement) {
    if (statement.is("router_id")) {
      auto name = findings.value(statement, "keepalived ignores it");
      if (name) configuration.router_id = std::move(name);
    }
    if (statement.is("vrrp_version")) {
      const auto version = findings.number(statement, 2, 3, "keepalived ignores it; write a number in that range");
      if (version) configuration.vrrp_version = static_cast<std::uint32_t>(*version);
    }
    const bool is_strict = statement.is("vrrp_strict");
    if (!is_strict && !statement.is("enable_script_security")) return;
    const std::string& value = statement.word(1);
    const bool says_off = value == "0" || value == "off" || value == "no" || value == "false";
    // From 2.3.0 on `vrrp_strict` has a value.
    const auto since = is_strict && says_off && value != "0" ? std::optional<std::string>("2.3.0") : std::nullopt;
    if (is_strict) {
      configuration.strict = true;
      findings.add(
          statement, "strict_blocks", Severity::warning,
          "\"vrrp_strict\" drops packets to the virtual addresses, and refuses unicast and passwords; delete it",
          since);
    }
    if (!says_off) return;
    findings.add(
        statement, "switched_on", Severity::warning,
        "\"" + statement.keyword() + " " + value + "\" enables it, because the value is ignored; delete the line",
        since);
  });
}

/// The lines of blocks by their names.
using Names = std::map<std::string, std::size_t, std::less<>>;

/// False: keepalived skips the block, and the problem is reported.
bool has_good_name(const Findings& findings, const Statement& block, Names& names) {
  const std::string& name = block.word(1);
  const bool is_script = block.is("vrrp_script");
  if (block.words.size() > 2 && is_script) {
    findings.add(block, "wrong_name", Severity::warning,
                 "the name of the script is only \"" + name + "\"; write it without blanks, or in quotes (\")");
  } else if (block.words.size() != 2) {
    findings.add(block, "wrong_name", Severity::error,
                 "keepalived skips the block, because \"" + block.keyword() +
                     "\" needs a name of one word; write it without blanks, or in quotes (\")");
    return false;
  }
  const auto [first, is_new] = names.emplace(name, block.line);
  if (is_new) return true;
  findings.add(block, "duplicate_name", Severity::error,
               "line " + std::to_string(first->second) + " has a " + block.keyword() + " \"" + name +
                   "\" too, and only the first one counts; give them different names");
  return false;
}

SyncGroup read_group(const Findings& findings, std::size_t position) {
  const Statement& block = findings.tree().statements[position];
  SyncGroup group{.name = block.word(1), .line = block.line, .file = findings.tree().file_of(block)};
  findings.tree().each(position, [&](std::size_t i, const Statement& statement) {
    if (!statement.is("group")) return;
    findings.tree().each(i, [&](std::size_t, const Statement& members) {
      if (members.kind != StatementKind::statement) return;
      for (const auto& word : members.words) group.instances.push_back(word.text);
    });
  });
  return group;
}

}  // namespace

Configuration read_configuration(std::string_view text, const ConfOptions& options, MustStop must_stop) {
  const Tree tree = read_statements(text, options, must_stop);
  Configuration configuration{.includes = tree.includes, .problems = tree.problems};
  const Findings findings(tree, configuration.problems);
  Surroundings surroundings;
  Names scripts;
  Names instances;
  Names groups;
  const auto each_block = [&](std::string_view keyword, const auto& read) {
    tree.each(0, [&](std::size_t i, const Statement& statement) {
      if (statement.is(keyword)) read(i, statement);
    });
  };
  each_block("global_defs", [&](std::size_t i, const Statement&) { read_globals(findings, i, configuration); });
  surroundings.version = configuration.vrrp_version;
  surroundings.strict = configuration.strict;
  each_block("vrrp_script", [&](std::size_t i, const Statement& block) {
    if (!has_good_name(findings, block, scripts)) return;
    const VrrpScript& script = configuration.scripts.emplace_back(read_script(findings, i));
    surroundings.scripts[script.name] = {
        .weight = script.weight, .reverse = script.reverse, .line = script.line, .position = i};
  });
  each_block("vrrp_instance", [&](std::size_t i, const Statement& block) {
    if (!has_good_name(findings, block, instances)) return;
    configuration.instances.push_back(read_instance(findings, i, surroundings));
  });
  each_block("vrrp_sync_group", [&](std::size_t i, const Statement& block) {
    if (has_good_name(findings, block, groups)) configuration.sync_groups.push_back(read_group(findings, i));
  });
  check_statements(findings, configuration);
  check_relations(findings, configuration);
  std::stable_sort(configuration.problems.begin(), configuration.problems.end(),
                   [](const Problem& one, const Problem& other) {
                     return std::tie(one.file, one.line) < std::tie(other.file, other.line);
                   });
  return configuration;
}

}  // namespace opshost::keepalived
