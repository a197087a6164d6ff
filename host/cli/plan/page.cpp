#include "host/cli/plan/page.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

#include "host/cli/plan/tree.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/base/text/color.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/plan/signed_form.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost::gate {

namespace {

/// Longer lines are hard to read.
constexpr std::size_t kWidestPage = 120;
/// More of them are only counted.
constexpr std::size_t kMostListed = 12;

std::string enumeration(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < names.size() && i < kMostListed; ++i) text += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > kMostListed) text += " and " + std::to_string(names.size() - kMostListed) + " more";
  return text;
}

/// A script in the current folder by its name there.
std::string short_name(const std::string& name) {
  std::error_code ignored;
  const auto folder = std::filesystem::current_path(ignored).string() + "/";
  return name.starts_with(folder) ? name.substr(folder.size()) : name;
}

/// Texts of questions and errors may have several lines.
std::string as_one_line(std::string text) {
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

std::string safe_text(const std::string& text) { return without_credentials(redact(text)); }

/// Leaves out what a file that is handed on must not have.
void make_safe(PageNode& node) {
  node.text = safe_text(node.text);
  const auto lines =
      std::erase_if(node.below, [](const Detail& detail) { return detail.kind != Detail::Kind::unsure; });
  if (lines > 0) node.text += " (" + std::to_string(lines) + (lines == 1 ? " line changes)" : " lines change)");
  for (auto& detail : node.below) detail.text = safe_text(detail.text);
  for (auto& part : node.parts) make_safe(part);
}

/// True if the words of a change name the step already: "stop web" in "stop the container web".
bool is_said(const std::string& name, const std::string& words) {
  const auto text = lower_case(words);
  std::string_view rest = name;
  while (!rest.empty()) {
    const auto end = std::min(rest.find_first_of(" /"), rest.size());
    const auto word = lower_case(rest.substr(0, end));
    if (!word.empty() && find_word(text, word) == std::string::npos) return false;
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return true;
}

/// How much of a word fits: up to a slash or comma. Without one there, nothing, or as much as there is room for if it
/// `must` be parted.
std::size_t fitting_part(std::string_view word, std::size_t columns, bool must) {
  std::size_t size = 0;
  std::size_t good = 0;
  while (size < word.size()) {
    const auto letter = decode_utf8(word.substr(size));
    const auto next = size + (letter ? letter->length : 1);
    if (display_width(word.substr(0, next)) > columns) break;
    size = next;
    if (word[size - 1] == '/' || word[size - 1] == ',') good = size;
  }
  if (good > 0 || !must) return good;
  return std::max<std::size_t>(size, 1);
}

/// Takes as many words as fit. One that is longer than the `longest` line is parted.
std::string take_line(std::string_view& rest, std::size_t columns, std::size_t longest) {
  std::size_t size = 0;
  std::size_t used = 0;
  while (size < rest.size()) {
    const auto end = std::min(rest.find(' ', size), rest.size());
    const auto word = rest.substr(size, end - size);
    const auto width = display_width(word);
    if (used + width > columns) {
      const auto room = columns - std::min(used, columns);
      if (width > longest || size == 0) size += fitting_part(word, room, size == 0);
      break;
    }
    size = std::min(rest.find_first_not_of(' ', end), rest.size());
    used += width + size - end;
  }
  std::string line(rest.substr(0, size));
  rest.remove_prefix(size);
  while (line.ends_with(' ')) line.pop_back();
  return line;
}

class Page {
 public:
  Page(const Plan& plan, const PageOptions& options)
      : plan_(plan),
        tree_(tree_of(plan)),
        options_(options),
        width_(std::clamp<std::size_t>(options.width, 40, kWidestPage)),
        marks_(std::max<std::size_t>(std::to_string(plan.changes().size()).size(), 2)) {
    if (options.is_kept) make_safe(tree_.root);
  }

  std::string text() && {
    add_head();
    const auto& place = tree_.root.place;
    if (!place.empty()) add_wrapped("", 0, "All of this runs on " + place + ".");
    add_questions();
    text_ += "\n";
    add_group(tree_.root, 0, place);
    add_end();
    return std::move(text_);
  }

 private:
  void add_head() {
    const auto& about = plan_.about();
    if (!about.summary.empty()) add_wrapped("", 0, about.summary, Style::strong);
    std::string line = short_name(about.procedure);
    for (const auto& [flag, value] : options_.is_kept ? signed_parameters(about) : about.parameters) {
      if (!about.is_script) line += " " + flag;
      if (!value.empty()) line += " " + shell_word(value);
    }
    if (!line.empty()) add_wrapped("", 4, line);
    if (!about.source.empty()) add_wrapped("", 4, "Source: " + about.source);
    if (options_.failed) {
      add_wrapped("", 0, "An error ended this plan: what would follow is missing.", Style::bad);
    } else if (!plan_.exact()) {
      add_wrapped(
          "", 0,
          "The run may differ where a question mark stands: it looks again there, and may leave a change out or "
          "make it with other values.",
          Style::warning);
    }
  }

  void add_questions() {
    std::vector<const Plan::Question*> questions;
    for (const auto& question : plan_.questions()) {
      if (question.kind != "manual") questions.push_back(&question);
    }
    if (questions.empty()) return;
    text_ += "\n" + styled("Questions", Style::strong, options_.color) + "\n";
    for (const auto* question : questions) {
      add_wrapped("  ", 4, question->path + ": " + (options_.is_kept ? safe_text(question->text) : question->text));
      const auto how = question->by.empty() ? "assumed; the run asks" : "from " + question->by;
      const bool is_known = !question->answer.empty();
      const auto answer = options_.is_kept ? safe_text(question->answer) : question->answer;
      add_wrapped("      ", 6, is_known ? answer + "  (" + how + ")" : "? only the run will know the answer",
                  is_known ? Style::strong : Style::warning);
    }
  }

  void add_group(const PageNode& group, std::size_t indent, const std::string& place) {
    for (const auto& part : group.parts) {
      if (part.kind != NodeKind::group) {
        add_line(part, indent, place);
        continue;
      }
      const auto* only = part.parts.size() == 1 && part.shared.empty() ? &part.parts.front() : nullptr;
      if (only != nullptr && only->kind != NodeKind::group) {
        auto line = *only;
        line.name = part.name + (line.name.empty() ? "" : "/" + line.name);
        add_line(line, indent, place);
        continue;
      }
      const bool is_elsewhere = !part.place.empty() && part.place != place;
      add_wrapped(std::string(indent, ' '), indent + 4, heading_of(part, is_elsewhere), Style::strong);
      add_group(part, indent + 2, is_elsewhere ? part.place : place);
    }
  }

  /// How many of the groups begin together.
  static std::string pace_of(const PageNode& group) {
    const auto count = group.shared.size();
    if (group.batches == 0) return "";
    if (group.batches == 1) return ", several at a time";
    if (group.batches == count) return ", one after the other";
    return ", " + std::to_string((count + group.batches - 1) / group.batches) + " at a time";
  }

  static std::string heading_of(const PageNode& group, bool is_elsewhere) {
    if (!group.shared.empty()) {
      const bool has_one_place = is_elsewhere && group.place != kItsName;
      return enumeration(group.shared) + " (" + std::to_string(group.shared.size()) + ")" + pace_of(group) +
             (has_one_place ? ", on " + group.place : "") + ":";
    }
    if (!is_elsewhere) return group.name + ":";
    const bool is_its_own = group.place.find(group.name) != std::string::npos;
    return (is_its_own ? group.place : group.name + ", on " + group.place) + ":";
  }

  void add_line(const PageNode& line, std::size_t indent, const std::string& place) {
    const std::string before(indent, ' ');
    const auto column = indent + marks_ + 2;
    switch (line.kind) {
      case NodeKind::change:
        add_wrapped(before + mark(std::to_string(line.number), line.looks_again ? '?' : ' '), column,
                    words_with_name(line) + place_of_line(line, place), line.destroys ? Style::bad : Style::plain);
        break;
      case NodeKind::now:
      case NodeKind::unsure:
        add_wrapped(before + mark("", '?'), column, named(line, line.text), Style::warning);
        break;
      case NodeKind::by_hand:
        add_wrapped(before + mark(">"), column, "by hand: " + line.text, Style::strong);
        break;
      case NodeKind::done:
        add_wrapped(before + mark("-"), column,
                    line.shared.empty() ? named(line, line.text) : "already done: " + enumeration(line.shared),
                    Style::faint);
        break;
      default:
        add_wrapped(before + mark("-"), column, named(line, line.text));
    }
    for (const auto& below : line.below) add_detail(below, column);
  }

  void add_detail(const Detail& detail, std::size_t column) {
    const std::string before(column, ' ');
    switch (detail.kind) {
      case Detail::Kind::unsure:
        return add_wrapped(before + "? ", column + 2, detail.text, Style::warning);
      case Detail::Kind::removed:
        return add_wrapped(before + "- ", column + 2, detail.text, Style::bad);
      case Detail::Kind::added:
        return add_wrapped(before + "+ ", column + 2, detail.text, Style::good);
    }
  }

  static std::string named(const PageNode& line, const std::string& text) {
    const auto name = line.shared.empty() ? line.name : enumeration(line.shared);
    return name.empty() ? text : name + ": " + text;
  }

  static std::string words_with_name(const PageNode& change) {
    const auto words = change.text + (change.destroys ? " (cannot be undone)" : "");
    return is_said(change.name, change.text) ? words : change.name + ": " + words;
  }

  static std::string place_of_line(const PageNode& change, const std::string& place) {
    if (!change.shared.empty())
      return ", on " + enumeration(change.shared) + " (" + std::to_string(change.shared.size()) + ")";
    return change.place.empty() || change.place == place ? "" : ", on " + change.place;
  }

  void add_end() {
    const auto& changes = plan_.changes();
    if (!changes.empty()) {
      text_ += "\n";
      add_irreversible();
      if (!plan_.about().is_script && !options_.is_of_rollback) add_rollback();
      add_shortened();
    }
    add_wrapped("", 2, plan_.conclusion(), plan_.exact() ? Style::strong : Style::warning);
  }

  /// Adds "TEXT changes 1, 4, 9", with the numbers that the page has of these changes.
  void add_numbers(const std::string& text, const std::vector<std::size_t>& changes, Style style) {
    std::vector<std::string> shown;
    std::set<std::size_t> numbers;
    for (const auto change : changes) {
      const auto number = tree_.shown_as.at(change);
      if (numbers.insert(number).second) shown.push_back(std::to_string(number));
    }
    add_wrapped("", 2, text + (shown.size() == 1 ? "change " : "changes ") + enumeration(shown), style);
  }

  void add_shortened() {
    std::vector<std::size_t> shortened;
    for (const auto& change : plan_.changes()) {
      if (!is_shown_whole(change) || (options_.is_kept && !change.diff.empty())) shortened.push_back(change.number);
    }
    if (!shortened.empty()) add_numbers("Not shown in full here, but by --details: ", shortened, Style::warning);
  }

  void add_irreversible() {
    std::vector<std::size_t> destroyed;
    bool runs_anything = false;
    for (const auto& change : plan_.changes()) {
      if (change.effect == Effect::destroy) destroyed.push_back(change.number);
      runs_anything = runs_anything || change.place.reach == Reach::anything;
    }
    if (!destroyed.empty()) add_numbers("Cannot be undone: ", destroyed, Style::bad);
    if (runs_anything) add_wrapped("", 2, "No plan can tell whether commands, SQL and requests can be undone.");
  }

  /// Clean-ups put things back themselves.
  void add_rollback() {
    std::vector<std::size_t> kept;
    bool some_undone = false;
    for (const auto& change : plan_.changes()) {
      const auto step = plan_.steps().find(change.step);
      if (step == plan_.steps().end() || step->second.is_cleanup) continue;
      if (step->second.can_be_undone && change.effect != Effect::destroy) {
        some_undone = true;
      } else {
        kept.push_back(change.number);
      }
    }
    if (!some_undone && kept.empty()) return;
    if (kept.empty()) return add_wrapped("", 2, "A rollback takes back every change.");
    if (!some_undone) return add_wrapped("", 2, "A rollback takes back nothing: no step has an `undo`.");
    add_numbers("A rollback does not take back ", kept, Style::plain);
  }

  /// The number of a change, and the sign behind it.
  [[nodiscard]] std::string mark(const std::string& number, char sign = ' ') const {
    return std::string(marks_ - std::min(marks_, number.size()), ' ') + number + sign + " ";
  }

  /// Adds a paragraph behind `before`; its further lines begin at column `indent`. Redacted first, because the line
  /// breaks would split a secret.
  void add_wrapped(const std::string& before, std::size_t indent, const std::string& paragraph,
                   Style style = Style::plain) {
    const auto safe = printable(as_one_line(redact(paragraph)));
    std::string_view rest = safe;
    std::string start = before;
    do {
      const auto room = width_ - std::min(start.size(), width_ - 1);
      text_ +=
          start + styled(take_line(rest, room, width_ - std::min(indent, width_ - 1)), style, options_.color) + "\n";
      start = std::string(indent, ' ');
    } while (!rest.empty());
  }

  const Plan& plan_;
  PageTree tree_;
  PageOptions options_;
  std::size_t width_;
  std::size_t marks_;  ///< columns of the numbers
  std::string text_;
};

}  // namespace

std::string page_of(const Plan& plan, const PageOptions& options) { return Page(plan, options).text(); }

}  // namespace opshost::gate
