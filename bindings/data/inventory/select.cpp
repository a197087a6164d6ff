#include <algorithm>

#include "bindings/data/inventory/inventory.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/wildcard.hpp"

namespace opshost::data::inventory {

namespace {

using Set = std::vector<bool>;

bool is_glob(std::string_view text) { return text.find_first_of("*?") != std::string_view::npos; }

void add_group(const Model& model, std::size_t number, Set& hosts, Set& seen) {
  if (seen[number]) return;
  seen[number] = true;
  const Group& group = model.groups()[number];
  for (const std::size_t host : group.hosts) hosts[host] = true;
  for (const std::size_t child : group.children) add_group(model, child, hosts, seen);
}

void add_group(const Model& model, std::size_t number, Set& hosts) {
  Set seen(model.groups().size());
  add_group(model, number, hosts, seen);
}

class Selection {
 public:
  Selection(const Model& model, std::string_view limit) : model_(model), limit_(limit) {}

  /// The order of terms does not matter: the union of the plain terms (all hosts if there is none), then "&", then "!".
  std::vector<std::size_t> run() {
    const std::size_t count = model_.hosts().size();
    Set wanted(count);
    Set kept(count, true);
    Set excluded(count);
    bool has_plain = false;
    std::string_view rest = limit_;
    for (bool is_last = false; !is_last;) {
      const std::size_t comma = std::min(rest.find(','), rest.size());
      auto term = opshost::trimmed(rest.substr(0, comma), " ");
      is_last = comma == rest.size();
      rest.remove_prefix(std::min(comma + 1, rest.size()));
      const char sign = !term.empty() && (term.front() == '!' || term.front() == '&') ? term.front() : '+';
      if (sign != '+') term.remove_prefix(1);
      if (term.empty() || term == "@") fail("there is nothing between two commas");
      const Set meant = hosts_of(term);
      has_plain = has_plain || sign == '+';
      for (std::size_t i = 0; i < count; ++i) {
        if (sign == '+') wanted[i] = wanted[i] || meant[i];
        if (sign == '&') kept[i] = kept[i] && meant[i];
        if (sign == '!') excluded[i] = excluded[i] || meant[i];
      }
    }
    std::vector<std::size_t> numbers;
    for (std::size_t i = 0; i < count; ++i) {
      if ((wanted[i] || !has_plain) && kept[i] && !excluded[i]) numbers.push_back(i);
    }
    return numbers;
  }

 private:
  [[noreturn]] void fail(const std::string& problem) const {
    throw Error("inventory.limit", "the limit " + in_quotes(limit_) + ": " + problem);
  }

  Set hosts_of(std::string_view term) {
    Set hosts(model_.hosts().size());
    if (term == "all") {
      hosts.assign(hosts.size(), true);
    } else if (term == "@ungrouped" && model_.find_group("ungrouped") == Model::npos) {
      // Ansible's name for hosts whose only group is "all".
      for (std::size_t i = 0; i < hosts.size(); ++i) hosts[i] = is_ungrouped(model_, model_.hosts()[i]);
    } else if (term.front() == '@') {
      add_groups(term.substr(1), hosts);
    } else {
      add_hosts(term, hosts);
    }
    return hosts;
  }

  std::vector<std::string> expanded(std::string_view pattern) const {
    std::string problem;
    auto patterns = expand_ranges(pattern, problem);
    if (patterns.empty()) fail(in_quotes(pattern) + ": " + problem);
    return patterns;
  }

  void add_groups(std::string_view pattern, Set& hosts) {
    for (const auto& name : expanded(pattern)) {
      bool some = false;
      if (is_glob(name)) {
        for (std::size_t i = 0; i < model_.groups().size(); ++i) {
          if (!matches_wildcard(name, model_.groups()[i].name)) continue;
          add_group(model_, i, hosts);
          some = true;
        }
      } else if (const std::size_t number = model_.find_group(name); number != Model::npos) {
        add_group(model_, number, hosts);
        some = true;
      }
      if (!some) {
        throw Error("inventory.unknown_group",
                    "there is no group " + in_quotes(name) + did_you_mean(name, model_.group_names()));
      }
    }
  }

  void add_hosts(std::string_view pattern, Set& hosts) {
    for (const auto& name : expanded(pattern)) {
      bool some = false;
      if (is_glob(name)) {
        for (std::size_t i = 0; i < model_.hosts().size(); ++i) {
          if (!matches_wildcard(name, model_.hosts()[i].name)) continue;
          hosts[i] = true;
          some = true;
        }
      } else if (const std::size_t number = model_.find_host(name); number != Model::npos) {
        hosts[number] = true;
        some = true;
      }
      if (!some) fail_unknown(name);
    }
  }

  [[noreturn]] void fail_unknown(const std::string& name) const {
    const bool is_group = model_.find_group(name) != Model::npos;
    throw Error("inventory.unknown_host",
                "there is no host " + in_quotes(name) +
                    (is_group ? "; it is a group: @" + name : did_you_mean(name, model_.host_names())));
  }

  const Model& model_;
  std::string_view limit_;
};

}  // namespace

std::vector<std::size_t> select_hosts(const Model& model, std::string_view limit) {
  return Selection(model, limit).run();
}

std::vector<std::size_t> ordered_hosts(const Model& model, std::size_t group) {
  std::vector<std::size_t> numbers;
  Set is_taken(model.hosts().size());
  const auto take = [&](std::size_t host) {
    if (!is_taken[host]) numbers.push_back(host);
    is_taken[host] = true;
  };
  std::vector<std::size_t> queue{group};
  Set is_queued(model.groups().size());
  for (std::size_t next = 0; next < queue.size(); ++next) {
    const Group& current = model.groups()[queue[next]];
    for (const std::size_t host : current.hosts) {
      if (queue[next] != 0 || !model.hosts()[host].is_above_sections) take(host);
    }
    // "ungrouped" is the first child of "all".
    for (std::size_t host = 0; queue[next] == 0 && host < model.hosts().size(); ++host) {
      if (is_ungrouped(model, model.hosts()[host])) take(host);
    }
    for (const std::size_t child : current.linked) {
      if (!is_queued[child]) queue.push_back(child);
      is_queued[child] = true;
    }
  }
  return numbers;
}

}  // namespace opshost::data::inventory
