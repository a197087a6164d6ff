// Groups of a plan's page that do the same: the lines of several hosts as those of one.
#include <optional>

#include "host/cli/plan/tree.hpp"

namespace opshost::gate {

namespace {

void replace_name(std::string& text, const std::string& name) {
  for (auto at = find_word(text, name); at != std::string::npos; at = find_word(text, name, at + kItsName.size()))
    text.replace(at, name.size(), kItsName);
}

/// Writes `{name}` for the name of the group, in all its lines.
void generalize(PageNode& node, const std::string& name) {
  replace_name(node.text, name);
  replace_name(node.call, name);
  replace_name(node.name, name);
  for (auto& below : node.below) replace_name(below.text, name);
  for (auto& other : node.shared) replace_name(other, name);
  // "ark1" or "10.0.0.1 (ark1)", but not ark1-db2, which is another machine.
  const bool is_its_own =
      node.place == name || node.place.starts_with(name + " (") || node.place.ends_with("(" + name + ")");
  if (is_its_own) node.place = kItsName;
  for (auto& part : node.parts) generalize(part, name);
}

/// nullptr: the group has no change.
const PageNode* first_change(const PageNode& node) {
  if (is_change(node)) return &node;
  for (const auto& part : node.parts) {
    if (const auto* change = first_change(part); change != nullptr) return change;
  }
  return nullptr;
}

std::size_t first_number(const PageNode& node) {
  const auto* change = first_change(node);
  return change == nullptr ? 0 : change->number;
}

/// The change as counted from the first one of its group.
std::string relative(std::size_t change, std::size_t first) {
  return change == 0 ? std::string() : std::to_string(change - first);
}

/// Equal for groups that do the same, also if the plan knows less of the later ones.
std::string signature(const PageNode& node, std::size_t first) {
  constexpr char kEnd = '\0';
  std::string text = std::to_string(static_cast<int>(node.kind)) + node.text + kEnd + node.call + kEnd + node.name +
                     kEnd + node.place + kEnd + relative(node.number, first) + kEnd + (node.destroys ? "!" : "") + kEnd;
  for (const auto& below : node.below) text += below.text + kEnd;
  for (const auto& other : node.shared) text += other + kEnd;
  for (const auto& part : node.parts) text += signature(part, first);
  return text + "}";
}

void note_numbers(const PageNode& node, const PageNode& same, std::vector<std::size_t>& shown_as) {
  if (is_change(node)) shown_as.at(node.number) = same.number;
  for (std::size_t i = 0; i < node.parts.size(); ++i) note_numbers(node.parts[i], same.parts[i], shown_as);
}

/// What is uncertain for one of the groups is so in the lines that they share.
void add_doubts(PageNode& lines, const PageNode& same) {
  lines.looks_again = lines.looks_again || same.looks_again;
  for (std::size_t i = 0; i < lines.parts.size(); ++i) add_doubts(lines.parts[i], same.parts[i]);
}

bool is_part_of_word(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

}  // namespace

std::size_t find_word(std::string_view text, std::string_view word, std::size_t from) {
  if (word.empty()) return std::string_view::npos;
  for (auto at = text.find(word, from); at != std::string_view::npos; at = text.find(word, at + 1)) {
    const auto end = at + word.size();
    if ((at == 0 || !is_part_of_word(text[at - 1])) && (end == text.size() || !is_part_of_word(text[end]))) return at;
  }
  return std::string_view::npos;
}

void join_groups(std::vector<PageNode>& parts, std::vector<std::size_t>& shown_as) {
  std::vector<PageNode> joined;
  std::optional<PageNode> last;  // the last group of `joined`, generalized
  std::string last_signature;
  ChangeNumbers begun_after;  // the changes right before the group that was added last
  for (auto& part : parts) {
    if (!is_group(part) || part.path.ends_with('\n')) {
      joined.push_back(std::move(part));
      last.reset();
      continue;
    }
    auto general = part;
    general.name.clear();
    generalize(general, part.name);
    auto own = signature(general, first_number(part));
    const auto* first_of_part = first_change(part);
    const auto after = first_of_part == nullptr ? ChangeNumbers() : first_of_part->comes_after;
    const bool is_next_batch = after != begun_after;
    begun_after = after;
    if (!last || own != last_signature) {
      joined.push_back(std::move(part));
      last = std::move(general);
      last_signature = std::move(own);
      continue;
    }
    auto& first = joined.back();
    if (first.shared.empty()) {
      first.shared.push_back(last->place == kItsName ? first.place : first.name);
      first.batches = first_of_part == nullptr ? 0 : 1;
      first.parts = last->parts;
      if (last->place == kItsName) first.place = kItsName;
    }
    first.shared.push_back(last->place == kItsName ? part.place : part.name);
    if (first.batches != 0 && is_next_batch) ++first.batches;
    note_numbers(part, *last, shown_as);
    add_doubts(first, part);
  }
  parts = std::move(joined);
}

}  // namespace opshost::gate
