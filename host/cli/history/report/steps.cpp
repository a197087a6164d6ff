#include "host/cli/history/report/steps.hpp"

#include <algorithm>

#include "host/cli/history/report/changes.hpp"
#include "host/cli/history/report/words.hpp"
#include "host/cli/history/run_words.hpp"

namespace opshost::cli {

namespace {

using journal::Step;

/// Deeper groups are shown as one, because browsers limit how deep elements may be nested.
constexpr std::size_t kDeepest = 12;
/// The groups of a run with more steps are closed, and beyond a part of these its steps, too.
constexpr std::size_t kFewSteps = 60;
constexpr std::size_t kVeryFewSteps = 20;

/// A group of steps, or one step.
struct Node {
  std::string name;
  const Step* step = nullptr;
  std::vector<std::size_t> children{};
  std::size_t steps = 0;
  std::size_t in_trouble = 0;
};

bool is_in_trouble(const Step& step) { return !step.settled(); }

/// Makes the tree; the first node is the run itself.
class Tree {
 public:
  explicit Tree(const std::vector<const Step*>& steps) {
    for (const auto* step : steps) add(*step);
  }
  [[nodiscard]] const Node& node(std::size_t number) const { return nodes_[number]; }

 private:
  void add(const Step& step) {
    auto parts = path_parts(step.path);
    if (parts.empty()) parts.emplace_back();
    std::size_t at = 0;
    std::string path;
    count(at, step);
    for (std::size_t i = 0; i + 1 < parts.size() && i < kDeepest; ++i) {
      path += "/" + parts[i];
      at = group(at, path, parts[i]);
      count(at, step);
    }
    std::string name;
    for (std::size_t i = std::min(parts.size() - 1, kDeepest); i < parts.size(); ++i) {
      name += (name.empty() ? "" : "/") + parts[i];
    }
    nodes_[at].children.push_back(nodes_.size());
    nodes_.push_back({.name = std::move(name), .step = &step});
  }

  std::size_t group(std::size_t parent, const std::string& path, const std::string& name) {
    const auto [known, is_new] = groups_.emplace(path, nodes_.size());
    if (is_new) {
      nodes_[parent].children.push_back(nodes_.size());
      nodes_.push_back({.name = name});
    }
    return known->second;
  }

  void count(std::size_t at, const Step& step) {
    ++nodes_[at].steps;
    if (is_in_trouble(step)) ++nodes_[at].in_trouble;
  }

  std::vector<Node> nodes_{Node{}};
  std::map<std::string, std::size_t> groups_;
};

class StepsPart {
 public:
  StepsPart(const Story& story, Html& page)
      : story_(story), page_(page), tree_(story.steps()), most_(longest_text(story)), runs_(story.is_running()) {}

  void add() {
    page_.markup("<section><h2>Steps</h2>\n<ol>\n");
    for (const auto child : tree_.node(0).children) add_node(tree_.node(child));
    page_.markup("</ol></section>\n");
  }

 private:
  void add_node(const Node& node) { node.step == nullptr ? add_group(node) : add_step(node); }

  void add_group(const Node& node) {
    const bool is_open = node.in_trouble > 0 || story_.steps().size() <= kFewSteps;
    page_.markup("<li><details class=\"group\"").markup(is_open ? Markup(" open>") : Markup(">"));
    page_.put("<summary><b>", node.name, "</b> <span class=\"note\">").text(counted(node.steps, "step"));
    page_.markup("</span>");
    if (node.in_trouble > 0)
      page_.put(" <span class=\"trouble\">", std::to_string(node.in_trouble) + " not done", "</span>");
    page_.markup("</summary>\n<ol>\n");
    for (const auto child : node.children) add_node(tree_.node(child));
    page_.markup("</ol></details></li>\n");
  }

  void add_step(const Node& node) {
    const auto& step = *node.step;
    const bool has_diff = std::any_of(step.changes.begin(), step.changes.end(),
                                      [this](auto id) { return !story_.history().change(id)->diff.empty(); });
    const bool is_open = is_in_trouble(step) || (has_diff && story_.steps().size() <= kVeryFewSteps);
    page_.markup("<li id=\"s").number(step.begun).markup("\"><details");
    page_.markup(is_open ? Markup(" open>") : Markup(">")).markup("<summary><span class=\"state ");
    page_.markup(class_of_state(step.reopened ? "begun" : step.state)).markup("\">");
    page_.text(step.reopened ? "reopened" : words_for_state(step.state, runs_)).markup("</span> ");
    page_.put("<span class=\"name\">", node.name, "</span>");
    if (const auto time = took(step); !time.empty()) page_.put(" <span class=\"note\">", time, "</span>");
    page_.markup("</summary>\n");
    add_details(step);
    page_.markup("</details></li>\n");
  }

  void add_details(const Step& step) {
    std::string about = "began " + story_.clock(step.began_at);
    if (step.attempts > 1) about += ", " + counted(step.attempts, "attempt");
    if (step.reopened) about += ", was " + step.state + " before a clean-up that may have undone it";
    if (!step.by.empty()) about += ", decided by " + step.by;
    if (!step.at.empty()) about += ", " + step.at;
    if (step.changes.empty()) about += ", no change";
    page_.put("<p class=\"note\">", about, "</p>\n");
    if (step.seen) {
      const auto seen = describe_seen(journal::from_journal_form(*step.seen), std::string::npos);
      page_.put("<p>Seen: <code>", shortened(seen, most_), "</code></p>\n");
    }
    for (const auto id : step.changes) add_change(story_, *story_.history().change(id), most_, page_);
    if (step.error && !is_of_last_change(step)) add_error(*step.error, most_, page_);
  }

  /// True if the last change has shown this error already.
  [[nodiscard]] bool is_of_last_change(const Step& step) const {
    if (step.changes.empty()) return false;
    const auto& change = *story_.history().change(step.changes.back());
    return change.error && error_text(*change.error) == error_text(*step.error);
  }

  const Story& story_;
  Html& page_;
  const Tree tree_;
  const std::size_t most_;
  const bool runs_;
};

}  // namespace

void add_steps(const Story& story, Html& page) {
  if (!story.steps().empty()) StepsPart(story, page).add();
}

std::vector<const Step*> steps_in_trouble(const Story& story) {
  std::vector<const Step*> found;
  for (const auto* step : story.steps()) {
    if (is_in_trouble(*step)) found.push_back(step);
  }
  std::sort(found.begin(), found.end(), [](const Step* one, const Step* other) {
    return std::max(one->ended, one->begun) > std::max(other->ended, other->begun);
  });
  return found;
}

void add_link(const Step& step, Html& page) {
  page.markup("<a href=\"#s").number(step.begun).markup("\">").text(step.path).markup("</a>");
}

}  // namespace opshost::cli
