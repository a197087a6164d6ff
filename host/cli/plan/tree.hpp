#pragma once
// The lines of a plan's page, in groups as the procedure has them. Hosts that do the same share their lines.
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/plan/plan.hpp"

namespace opshost::gate {

/// Stands for the name of each group in the lines that groups share.
inline constexpr std::string_view kItsName = "{name}";

/// A line below another one.
struct Detail {
  enum class Kind : std::uint8_t { unsure, removed, added } kind;
  std::string text;
};

enum class NodeKind : std::uint8_t {
  group,
  change,
  unsure,   ///< what only the run will know
  now,      ///< what is true now, and what the run looks at again
  note,     ///< anything else beside the changes
  done,     ///< a step that needs no change
  by_hand,  ///< a task for a person
};

/// A line, or a group of lines.
struct PageNode {
  NodeKind kind = NodeKind::note;
  std::string path{};           ///< of the group or step
  std::string name{};           ///< of the group or step, as the procedure calls it
  std::string text{};           ///< of a line, without the name
  std::string call{};           ///< of a change: all that its words may leave out; only compared
  std::size_t number = 0;       ///< of the change; of several equal ones, the first
  ChangeNumbers comes_after{};  ///< as in Plan::Change
  bool looks_again = false;     ///< of a change: the run may leave it out, or make it with other values
  bool destroys = false;        ///< it cannot be undone
  std::string place{};          ///< where it happens (place_name); of a group: where all of it does, or empty
  std::vector<Detail> below{};
  std::vector<PageNode> parts{};      ///< of a group
  std::vector<std::string> shared{};  ///< names of groups or steps, or places of changes, that share it; empty: one
  std::size_t batches = 0;  ///< of groups that share their lines: how many begin one after the other; 0: unknown
};

inline bool is_change(const PageNode& node) { return node.kind == NodeKind::change; }
inline bool is_group(const PageNode& node) { return node.kind == NodeKind::group; }

struct PageTree {
  PageNode root{};
  /// Change -> the number under which the page shows it: groups that share lines have the numbers of the first one.
  std::vector<std::size_t> shown_as{};
};

PageTree tree_of(const Plan& plan);

/// False if a person has to look at the calls to know all that the change does.
bool is_shown_whole(const Plan::Change& change);

/// Joins neighbouring groups that do the same, but for their names: `{name}` stands for each of them in the lines.
/// `shown_as`: see PageTree.
void join_groups(std::vector<PageNode>& parts, std::vector<std::size_t>& shown_as);

/// Where `word` stands in the text as a whole word, from `from` on.
std::size_t find_word(std::string_view text, std::string_view word, std::size_t from = 0);

}  // namespace opshost::gate
