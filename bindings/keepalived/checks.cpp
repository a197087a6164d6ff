// Problems that are not of one value alone.
#include <algorithm>
#include <array>
#include <initializer_list>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "bindings/keepalived/keywords.hpp"
#include "bindings/keepalived/meaning.hpp"

namespace opshost::keepalived {

namespace {

/// Keywords without a value.
constexpr std::array<std::string_view, 6> kAlone{
    "nopreempt", "preempt", "dont_track_primary", "vrrp_strict", "enable_script_security", "promote_secondaries"};

/// Keywords with a value of one word.
constexpr std::array<std::string_view, 12> kOneWord{"state",     "interface", "virtual_router_id", "priority",
                                                    "auth_type", "auth_pass", "advert_int",        "interval",
                                                    "rise",      "fall",      "router_id",         "vrrp_version"};

bool is_checked(Block block) { return block != Block::free && block != Block::none; }

/// Walks through all statements with what is allowed around them.
class StatementCheck {
 public:
  StatementCheck(const Findings& findings, Configuration& configuration)
      : findings_(findings), tree_(findings.tree()), configuration_(configuration) {
    for (const auto& problem : configuration.problems) {
      if (problem.code == "template" || problem.code == "merge_conflict") marked_.emplace(problem.file, problem.line);
    }
  }

  void run() {
    inside_.assign(tree_.statements.size(), Block::free);
    inside_.front() = Block::top;
    for (std::size_t i = 1; i < tree_.statements.size(); ++i) {
      const Statement& statement = tree_.statements[i];
      const Block around = inside_[statement.owner];
      if (!is_checked(around) || statement.kind != StatementKind::statement || statement.words.empty()) continue;
      if (!is_known(around, statement.keyword())) {
        report_unknown(statement);
        continue;
      }
      inside_[i] = block_begun_by(around, statement.keyword());
      check_words(statement, around);
      if (around != Block::top && !statement.has_block()) check_is_single(statement);
    }
  }

 private:
  void report_unknown(const Statement& statement) {
    if (marked_.contains({tree_.file_of(statement), statement.line})) return;
    const std::string& keyword = statement.keyword();
    configuration_.unread.push_back({.keyword = keyword, .line = statement.line, .file = tree_.file_of(statement)});
    const Statement& around = tree_.statements[statement.owner];
    const std::string place = statement.owner == 0 ? "outside of blocks" : "in " + around.keyword();
    if (statement.has_block() && statement.owner != 0) {
      findings_.add(statement, "unknown_block", Severity::error,
                    "keepalived does not know " + describe(Value(keyword)) + " " + place +
                        ", and its } ends the block around it: the rest of that block is lost; delete it with its {}");
    } else {
      findings_.add(statement, "unknown_keyword", Severity::warning,
                    "keepalived does not know " + describe(Value(keyword)) + " " + place +
                        ", and skips it; check its spelling, or delete it");
    }
  }

  /// Only the first statement of a line counts.
  void check_words(const Statement& statement, Block around) const {
    const bool is_alone = std::ranges::contains(kAlone, statement.keyword());
    for (std::size_t i = is_alone ? 1 : 2; i < statement.words.size(); ++i) {
      if (around == Block::top || !is_known(around, statement.word(i))) continue;
      return findings_.add(statement, "second_statement", Severity::warning,
                           "\"" + statement.word(i) + "\" is not read, because it follows \"" + statement.keyword() +
                               "\"; give it a line of its own");
    }
    if (statement.words.size() < 3 || !std::ranges::contains(kOneWord, statement.keyword())) {
      return;
    }
    findings_.add(statement, "ignored_words", Severity::warning,
                  "only the first word after \"" + statement.keyword() +
                      "\" counts; put the words in quotes (\"), or delete the others");
  }

  void check_is_single(const Statement& statement) {
    const std::string& keyword = statement.keyword();
    const auto [first, is_new] = seen_.emplace(std::pair(statement.owner, std::string_view(keyword)), &statement);
    if (is_new) return;
    const char* counts = "the last one counts";
    if (keyword == "state") counts = "MASTER wins over BACKUP";
    if (keyword.starts_with("notify")) counts = "the first one counts";
    findings_.add(statement, "duplicate", Severity::warning,
                  "\"" + keyword + "\" appears in line " + std::to_string(first->second->line) + " too, and " + counts +
                      "; delete one of them");
  }

  const Findings& findings_;
  const Tree& tree_;
  Configuration& configuration_;
  std::vector<Block> inside_;
  std::map<std::pair<std::size_t, std::string_view>, const Statement*> seen_;
  std::set<std::pair<std::optional<std::string>, std::optional<std::uint64_t>>> marked_;
};

/// A problem of a record, which knows its line itself.
template <class Record>
Problem problem_of(const Record& record, const char* code, Severity severity, const std::string& text) {
  return {.code = code, .severity = severity, .text = text, .line = record.line, .file = record.file};
}

/// The names of the top-level blocks of a kind that have one of the keywords, and its value there.
std::map<std::string, std::string> blocks_with(const Tree& tree, std::string_view kind,
                                               std::initializer_list<std::string_view> keywords) {
  std::map<std::string, std::string> found;
  tree.each(0, [&](std::size_t position, const Statement& block) {
    if (!block.is(kind)) return;
    tree.each(position, [&](std::size_t, const Statement& statement) {
      for (const auto keyword : keywords) {
        if (statement.is(keyword)) found[block.word(1)] = statement.word(1);
      }
    });
  });
  return found;
}

/// Where the adverts of an instance go. Newer versions let instances share a VRID if none of these is the same.
std::vector<std::string> destinations_of(const VrrpInstance& instance,
                                         const std::map<std::string, std::string>& multicast) {
  std::vector<std::string> destinations;
  destinations.reserve(instance.unicast_peers.size() + 1);
  for (const auto& peer : instance.unicast_peers)
    destinations.push_back(instance.unicast_source.value_or("") + '>' + peer);
  const auto group = multicast.find(instance.name);
  if (destinations.empty()) destinations.push_back(group == multicast.end() ? "" : group->second);
  return destinations;
}

void check_vrids(const Tree& tree, Configuration& configuration) {
  struct Users {
    const VrrpInstance* first = nullptr;
    std::map<std::string, const VrrpInstance*> by_destination{};
  };
  const auto multicast = blocks_with(tree, "vrrp_instance", {"mcast_dst_ip"});
  std::map<std::tuple<std::string, std::uint32_t, int>, Users> seen;
  for (const auto& instance : configuration.instances) {
    if (!instance.vrid) continue;
    const int family = instance.addresses.empty() ? 4 : address_family(instance.addresses.front().address);
    Users& users = seen[std::tuple(instance.interface.value_or(""), *instance.vrid, family)];
    const VrrpInstance* rival = nullptr;
    for (auto& destination : destinations_of(instance, multicast)) {
      const VrrpInstance* user = users.by_destination.emplace(std::move(destination), &instance).first->second;
      if (user != &instance) rival = user;
    }
    if (users.first == nullptr) {
      users.first = &instance;
      continue;
    }
    std::optional<std::string> since;
    if (rival == nullptr) {
      rival = users.first;
      since = rival->unicast_peers.empty() == instance.unicast_peers.empty() ? "2.2.5" : "2.1.0";
    }
    Problem problem =
        problem_of(instance, "duplicate_vrid", Severity::error,
                   "\"" + instance.name + "\" and \"" + rival->name + "\" have the same \"virtual_router_id\", " +
                       std::to_string(*instance.vrid) + ", and keepalived" + (since ? " before " + *since : "") +
                       " exits; give each its own id");
    problem.since = std::move(since);
    configuration.problems.push_back(std::move(problem));
  }
}

/// keepalived drops scripts with a weight where the priority must not change.
void check_weights(const Tree& tree, Configuration& configuration) {
  constexpr std::uint32_t kOwnerPriority = 255;
  const auto allowing = blocks_with(tree, "vrrp_sync_group", {"sync_group_tracking_weight", "global_tracking"});
  std::map<std::string_view, std::string_view> group_of;
  for (const auto& group : configuration.sync_groups) {
    if (allowing.contains(group.name)) continue;
    for (const auto& name : group.instances) group_of.emplace(name, group.name);
  }
  for (const auto& instance : configuration.instances) {
    const auto group = group_of.find(instance.name);
    if (group == group_of.end() && instance.priority != kOwnerPriority) continue;
    const std::string why = group == group_of.end() ? "has priority 255; set a lower priority"
                                                    : "is in the vrrp_sync_group \"" + std::string(group->second) +
                                                          "\"; add `sync_group_tracking_weight` to the group";
    for (const auto& script : instance.scripts) {
      if (script.weight == 0) continue;
      Problem problem =
          problem_of(instance, "not_tracked", Severity::error,
                     "keepalived ignores the script \"" + script.name + "\", because it has a weight and \"" +
                         instance.name + "\" " + why + ", or delete the weight");
      problem.line = script.line;
      configuration.problems.push_back(std::move(problem));
    }
  }
}

}  // namespace

void check_statements(const Findings& findings, Configuration& configuration) {
  StatementCheck(findings, configuration).run();
}

void check_relations(const Findings& findings, Configuration& configuration) {
  const auto& instances = configuration.instances;
  check_vrids(findings.tree(), configuration);
  check_weights(findings.tree(), configuration);
  if (!findings.tree().is_whole) return;
  for (const auto& instance : instances) {
    if (!instance.addresses.empty()) continue;
    configuration.problems.push_back(
        problem_of(instance, "no_address", Severity::note, "\"" + instance.name + "\" has no virtual address"));
  }
  std::set<std::string_view> names;
  for (const auto& instance : instances) names.insert(instance.name);
  for (const auto& group : configuration.sync_groups) {
    for (const auto& name : group.instances) {
      if (names.contains(name)) continue;
      configuration.problems.push_back(problem_of(group, "unknown_instance", Severity::warning,
                                                  "there is no vrrp_instance \"" + name + "\"; check the spelling"));
    }
  }
  if (configuration.router_id || instances.empty()) return;
  configuration.problems.push_back(
      {.code = "no_router_id",
       .severity = Severity::warning,
       .text =
           "there is no \"router_id\", so keepalived looks up the name of the host, and sends no adverts while name "
           "servers do not respond; add it to global_defs"});
}

}  // namespace opshost::keepalived
