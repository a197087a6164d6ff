#include "host/cli/plan/tree.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/gate/words.hpp"
#include "host/runtime/journal/history.hpp"

namespace opshost::gate {

namespace {

/// A diff with more changed lines is only counted.
constexpr std::size_t kFewLines = 2;

/// The changed lines of a diff, without its header.
std::vector<Detail> changed_lines(const std::string& diff) {
  std::vector<Detail> lines;
  std::string_view rest = diff;
  while (!rest.empty()) {
    const auto end = std::min(rest.find('\n'), rest.size());
    const auto line = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (line.starts_with("---") || line.starts_with("+++") || line.empty()) continue;
    if (line.front() == '-') lines.push_back({.kind = Detail::Kind::removed, .text = std::string(line.substr(1))});
    if (line.front() == '+') lines.push_back({.kind = Detail::Kind::added, .text = std::string(line.substr(1))});
  }
  return lines;
}

/// True if the diff is the preview of a `write_file` or `put`. Equal writes stay equal, whatever they replace.
bool has_preview(const Plan::Change& change) { return change.diff.starts_with("content: "); }

PageNode change_node(const Plan::Change& change) {
  PageNode node{.kind = NodeKind::change,
                .path = change.step,
                .text = change.words().text,
                .call = change.function + json_text(change.arguments) + change.compared.content +
                        (has_preview(change) ? "" : change.diff),
                .number = change.number,
                .comes_after = change.comes_after,
                .looks_again = change.unless_so,
                .destroys = change.effect == Effect::destroy,
                .place = place_name(change.subject)};
  auto lines = changed_lines(change.diff);
  if (lines.size() <= kFewLines) {
    node.below = std::move(lines);
  } else {
    node.text += " (" + std::to_string(lines.size()) + " lines change)";
  }
  return node;
}

NodeKind kind_of(const Plan::Remark& remark) {
  switch (remark.kind) {
    case Plan::RemarkKind::done:
      return NodeKind::done;
    case Plan::RemarkKind::by_hand:
      return NodeKind::by_hand;
    default:
      break;
  }
  if (remark.behind != 0) return NodeKind::now;
  // "before change 3 the file is refused"
  const bool is_unsure =
      remark.text.find("assumed") != std::string::npos || remark.text.find("before change ") != std::string::npos;
  return is_unsure ? NodeKind::unsure : NodeKind::note;
}

/// A remark without the change that it names: on the page, that one may have another number.
std::string without_number(const Plan::Remark& remark) {
  if (remark.behind == 0) return remark.text;
  auto text = remark.text.substr(0, remark.text.size() - std::to_string(remark.behind).size());
  for (const std::string_view end : {" after change ", " before change "}) {
    if (text.ends_with(end)) return text.substr(0, text.size() - end.size()) + (end[1] == 'b' ? " now" : "");
  }
  return text;
}

PageNode remark_node(const Plan& plan, const Plan::Remark& remark) {
  PageNode node{.kind = kind_of(remark), .path = remark.path, .text = without_number(remark)};
  for (const auto& question : plan.questions()) {
    if (node.kind == NodeKind::by_hand && question.path == remark.path) node.text = question.text;
  }
  return node;
}

PageNode read_node(const Plan::StaleRead& read) {
  return {.kind = NodeKind::now, .path = read.step, .text = "what follows goes by what is true now"};
}

PageNode unknown_node(const Plan::Unknown& unknown) {
  return {.kind = NodeKind::unsure, .path = unknown.path, .text = "unknown from here, because " + unknown.because};
}

// Groups

/// Puts lines into the groups of their steps, in the order of the plan.
class Builder {
 public:
  explicit Builder(const Plan& plan) : plan_(plan) {
    for (const auto& [path, step] : plan.steps()) {
      for (auto group = step.groups.begin(); group != step.groups.end(); ++group)
        groups_[*group] = std::vector<std::string>(step.groups.begin(), group + 1);
    }
  }

  void add(PageNode node) {
    const auto step = plan_.steps().find(node.path);
    if (step != plan_.steps().end()) {
      node.name = step->second.name;
      return place(step->second.groups, std::move(node));
    }
    const bool is_cleanup = node.path.starts_with(journal::kCleanupStep);
    const auto path = is_cleanup ? node.path.substr(journal::kCleanupStep.size()) : node.path;
    const auto around = groups_around(path);
    const auto inside = around.empty() ? path : path.substr(std::min(around.back().size() + 1, path.size()));
    node.name = (is_cleanup ? std::string(journal::kCleanupStep) : "") + inside;
    place(around, std::move(node));
  }

  PageNode take() && { return std::move(root_); }

 private:
  /// The groups that this path of a fact, guard, item or clean-up is in.
  [[nodiscard]] std::vector<std::string> groups_around(const std::string& path) const {
    std::vector<std::string> around;
    for (const auto& [group, chain] : groups_) {
      const bool is_around = path == group || path.starts_with(group + "/");
      if (is_around && chain.size() > around.size()) around = chain;
    }
    return around;
  }

  void place(const std::vector<std::string>& groups, PageNode node) {
    auto* around = &root_;
    std::size_t outer = 0;  // length of the path of the group around, with its slash
    for (const auto& group : groups) {
      auto& parts = around->parts;
      if (parts.empty() || !is_group(parts.back()) || parts.back().path != group) {
        parts.push_back({.kind = NodeKind::group, .path = group, .name = group.substr(std::min(outer, group.size()))});
      }
      around = &parts.back();
      outer = group.size() + 1;
    }
    around->parts.push_back(std::move(node));
  }

  const Plan& plan_;
  std::map<std::string, std::vector<std::string>> groups_;  ///< path -> itself and the groups around it
  PageNode root_{.kind = NodeKind::group};
};

// Steps

/// True for equal changes in different places: what a step does on several hosts.
bool is_same_elsewhere(const PageNode& one, const PageNode& other) {
  const auto same_details = [](const Detail& a, const Detail& b) { return a.kind == b.kind && a.text == b.text; };
  return is_change(one) && is_change(other) && one.path == other.path && one.text == other.text &&
         one.call == other.call && one.looks_again == other.looks_again && one.place != other.place &&
         !one.place.empty() && !other.place.empty() &&
         std::equal(one.below.begin(), one.below.end(), other.below.begin(), other.below.end(), same_details);
}

void join_places(std::vector<PageNode>& parts, std::vector<std::size_t>& shown_as) {
  std::vector<PageNode> joined;
  for (auto& part : parts) {
    if (joined.empty() || !is_same_elsewhere(joined.back(), part)) {
      joined.push_back(std::move(part));
      continue;
    }
    auto& first = joined.back();
    if (first.shared.empty()) first.shared.push_back(first.place);
    first.shared.push_back(part.place);
    shown_as.at(part.number) = first.number;
  }
  parts = std::move(joined);
}

/// The lines of one step: its only change with the rest below it, or a group.
void add_step(std::vector<PageNode>& out, std::vector<PageNode> lines) {
  const auto changes = std::count_if(lines.begin(), lines.end(), is_change);
  if (changes == 0 || lines.front().path.empty()) {
    for (auto& line : lines) out.push_back(std::move(line));
    return;
  }
  // What is true now is told by the mark of the changes.
  const auto looks_again = std::erase_if(lines, [](const PageNode& line) { return line.kind == NodeKind::now; }) > 0;
  for (auto& line : lines) line.looks_again = line.looks_again || (is_change(line) && looks_again);
  if (changes > 1) {
    // Its lines have the path of the step, which no other group has.
    PageNode step{.kind = NodeKind::group, .path = lines.front().path + '\n', .name = lines.front().name};
    for (auto& line : lines) {
      line.name.clear();
      step.parts.push_back(std::move(line));
    }
    out.push_back(std::move(step));
    return;
  }
  auto change = std::move(*std::find_if(lines.begin(), lines.end(), is_change));
  for (auto& line : lines) {
    if (!is_change(line)) change.below.push_back({.kind = Detail::Kind::unsure, .text = std::move(line.text)});
  }
  out.push_back(std::move(change));
}

void gather_steps(std::vector<PageNode>& parts) {
  std::vector<PageNode> gathered;
  for (std::size_t i = 0; i < parts.size();) {
    if (is_group(parts[i])) {
      gathered.push_back(std::move(parts[i++]));
      continue;
    }
    std::vector<PageNode> lines;
    const auto path = parts[i].path;
    while (i < parts.size() && !is_group(parts[i]) && parts[i].path == path) lines.push_back(std::move(parts[i++]));
    add_step(gathered, std::move(lines));
  }
  parts = std::move(gathered);
}

/// True for steps of which the page says the same: that they need no change, or may need one.
bool is_said_together(const PageNode& one, const PageNode& other) {
  if (one.kind != other.kind) return false;
  if (one.kind == NodeKind::done) return true;
  return (one.kind == NodeKind::now || one.kind == NodeKind::unsure) && one.text == other.text &&
         one.name.empty() == other.name.empty();
}

void fold_steps(std::vector<PageNode>& parts) {
  std::vector<PageNode> folded;
  for (auto& part : parts) {
    if (folded.empty() || !is_said_together(folded.back(), part)) {
      folded.push_back(std::move(part));
      continue;
    }
    auto& first = folded.back();
    if (part.name == (first.shared.empty() ? first.name : first.shared.back())) continue;  // several reads in a row
    if (first.shared.empty()) first.shared.push_back(first.name);
    first.shared.push_back(part.name);
  }
  parts = std::move(folded);
}

/// Sets the place of each group in which all changes have the same one.
void find_places(PageNode& node) {
  if (!is_group(node)) return;
  std::optional<std::string> common;
  for (auto& part : node.parts) {
    find_places(part);
    const bool says_one = is_change(part) || is_group(part);
    if (!says_one) continue;
    const auto place = part.shared.empty() ? part.place : "";
    if (common && *common != place) common = "";
    if (!common) common = place;
  }
  node.place = common.value_or("");
}

void arrange(PageNode& node, std::vector<std::size_t>& shown_as) {
  for (auto& part : node.parts) arrange(part, shown_as);
  join_places(node.parts, shown_as);
  gather_steps(node.parts);
  fold_steps(node.parts);
  find_places(node);
  join_groups(node.parts, shown_as);
}

/// Steps with changes that may not be needed any more in the run. Their changes get the mark, also if the line of a
/// guard stands between them and that remark.
std::set<std::string> steps_still_to_do(const Plan& plan) {
  std::set<std::string> to_do;
  for (const auto& remark : plan.remarks()) {
    if (remark.kind == Plan::RemarkKind::to_do) to_do.insert(remark.path);
  }
  std::set<std::string> with_changes;
  for (const auto& change : plan.changes()) {
    if (to_do.contains(change.step)) with_changes.insert(change.step);
  }
  return with_changes;
}

}  // namespace

bool is_shown_whole(const Plan::Change& change) {
  const auto& words = change.words();
  // A preview says nothing about the mode and the owner.
  const bool has_lines = !change.diff.empty() && !has_preview(change) && changed_lines(change.diff).size() <= kFewLines;
  return (words.has_all || has_lines) && words.text.find("…") == std::string::npos;
}

PageTree tree_of(const Plan& plan) {
  Builder builder(plan);
  const auto unsure = steps_still_to_do(plan);
  for (const auto& line : plan.lines()) {
    switch (line.kind) {
      case Plan::Line::Kind::change: {
        auto node = change_node(plan.changes()[line.index]);
        node.looks_again = node.looks_again || unsure.contains(node.path);
        builder.add(std::move(node));
        break;
      }
      case Plan::Line::Kind::remark: {
        const auto& remark = plan.remarks()[line.index];
        const bool is_marked = remark.kind == Plan::RemarkKind::to_do && unsure.contains(remark.path);
        if (remark.kind != Plan::RemarkKind::question && !is_marked) builder.add(remark_node(plan, remark));
        break;
      }
      case Plan::Line::Kind::read:
        builder.add(read_node(plan.stale_reads()[line.index]));
        break;
      case Plan::Line::Kind::unknown:
        builder.add(unknown_node(plan.unknowns()[line.index]));
        break;
    }
  }
  PageTree tree{.root = std::move(builder).take()};
  for (std::size_t i = 0; i <= plan.changes().size(); ++i) tree.shown_as.push_back(i);
  arrange(tree.root, tree.shown_as);
  // Groups within groups: the change that stands for another one may itself be shown as an earlier one.
  for (auto& number : tree.shown_as) number = tree.shown_as[number];
  return tree;
}

}  // namespace opshost::gate
