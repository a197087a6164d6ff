#include "host/cli/progress/picture.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/text/color.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/display_width.hpp"
#include "host/runtime/terminal/human_text.hpp"

namespace opshost::progress {

namespace {

using namespace std::chrono_literals;

/// In a narrower terminal nothing could be read.
constexpr std::size_t kNarrowest = 12;

/// The order in which parts are left out of a small terminal, last first.
enum class Rank : std::uint8_t { waiting, over, running, failed };

/// A part that may get a line.
struct Entry {
  const Part* part;
  Rank rank;
  bool shown = false;
  std::vector<Entry> parts{};
};

bool has_failed(const Part& part) { return part.state == State::failed && !part.caught; }

Rank rank_of(const Part& part) {
  if (has_failed(part)) return Rank::failed;
  if (part.state == State::running) return Rank::running;
  return part.state == State::waiting ? Rank::waiting : Rank::over;
}

/// An item has one line. A group has lines for its parts while it runs, and where something in it failed.
bool is_open(const Part& part) {
  return part.kind == Part::Kind::group && (part.state == State::running || has_failed(part));
}

Entry entry_of(const Part& part) {
  Entry entry{.part = &part, .rank = rank_of(part)};
  if (!is_open(part)) return entry;
  for (const auto& inner : part.parts) {
    if (part.fan_out && part.over() && !has_failed(*inner)) continue;
    const bool is_empty = inner->kind == Part::Kind::group && inner->parts.empty() && inner->over();
    if (is_empty && !has_failed(*inner)) continue;
    entry.parts.push_back(entry_of(*inner));
    entry.rank = std::max(entry.rank, entry.parts.back().rank);
  }
  return entry;
}

void list(Entry& entry, std::vector<Entry*>& all) {
  all.push_back(&entry);
  for (auto& inner : entry.parts) list(inner, all);
}

/// True if a line tells how many parts are left out. That of a fan-out counts its items anyway.
bool tells_hidden(const Entry& entry) {
  return !entry.part->fan_out &&
         std::any_of(entry.parts.begin(), entry.parts.end(), [](const Entry& e) { return !e.shown; });
}

/// Number of lines: the shown entries, and one for each entry that hides some of its parts.
std::size_t lines_of(const std::vector<Entry*>& all) {
  std::size_t lines = 0;
  for (const auto* entry : all) {
    if (!entry->shown) continue;
    lines += tells_hidden(*entry) ? 2 : 1;
  }
  return lines;
}

/// Marks the entries that fit. An entry ranks as high as the highest of its parts and comes before them, so a shown
/// entry is always in a shown one.
void choose(Entry& root, std::size_t room) {
  std::vector<Entry*> all;
  list(root, all);
  std::stable_sort(all.begin(), all.end(),
                   [](const Entry* one, const Entry* other) { return one->rank > other->rank; });
  std::size_t count = std::min(all.size(), room);
  for (std::size_t i = 0; i < count; ++i) all[i]->shown = true;
  while (count > 1 && lines_of(all) > room) all[--count]->shown = false;
}

std::string whole_seconds(Duration duration) {
  return format_duration(std::chrono::floor<std::chrono::seconds>(std::max(duration, Duration{})));
}

std::string transfer_text(const Copied& transfer) {
  std::string text = humanize_size(transfer.done);
  if (transfer.total > 0) text += " of " + humanize_size(transfer.total);
  if (transfer.rate <= 0) return text;
  text += ", " + humanize_size(static_cast<std::uint64_t>(transfer.rate)) + "/s";
  if (transfer.total <= transfer.done) return text;
  const double left = static_cast<double>(transfer.total - transfer.done) / transfer.rate;
  const auto duration = seconds_to_duration(left);
  return duration ? text + ", " + whole_seconds(*duration + 1s) + " left" : text;
}

std::string call_text(const CallInFlight& call) {
  if (call.transfer) return transfer_text(*call.transfer);
  // Instead of the call, which alone may fill the line.
  if (!call.last_line.empty()) return "> " + call.last_line;
  return call.text + (call.text.empty() || call.seen.empty() ? "" : "; ") + call.seen;
}

std::string running_text(const Part& step) {
  auto now = step.seen.empty() ? call_text(step.call) : "waits; last seen: " + step.seen;
  if (!step.progress.empty()) now = step.progress + (now.empty() ? "" : "; ") + now;
  if (step.attempts < 2) return now;
  return "attempt " + std::to_string(step.attempts) + (step.error.empty() ? "" : ", after: " + step.error) +
         (now.empty() ? "" : "; ") + now;
}

/// The step that runs in an item, or that failed in it; nullptr: none.
const Part* telling_step(const Part& part, State state) {
  for (const auto& inner : part.parts) {
    if (inner->state != state || inner->caught) continue;
    if (inner->kind == Part::Kind::step) return inner.get();
    if (const auto* step = telling_step(*inner, state)) return step;
  }
  return nullptr;
}

std::string failure_text(const Part& part) { return part.error.empty() ? "failed" : "failed: " + part.error; }

std::string item_text(const Part& item) {
  const auto* step = telling_step(item, item.state);
  if (step == nullptr) return item.state == State::running ? call_text(item.call) : failure_text(item);
  const auto text = status(*step);
  return step->name + (text.empty() ? "" : ": " + text);
}

std::string group_text(const Part& group) {
  std::vector<const Part*> parts;
  for (const auto& part : group.parts) parts.push_back(part.get());
  auto text = counts(parts);
  if (text.empty()) return group.state == State::failed ? failure_text(group) : call_text(group.call);
  return text;
}

const char* word_for(State state) {
  switch (state) {
    case State::waiting:
      return "waiting";
    case State::running:
      return "running";
    case State::done:
      return "done";
    case State::undone:
      return "undone";
    case State::already:
      return "unchanged";
    case State::skipped:
      return "skipped";
    case State::stopped:
      return "stopped";
    case State::failed:
      return "failed";
  }
  return "";
}

Style style_for(const Part& part) {
  switch (part.state) {
    case State::done:
      return Style::good;
    case State::failed:
      return part.caught ? Style::faint : Style::bad;
    case State::skipped:
    case State::stopped:
      return Style::warning;
    case State::running:
      return Style::plain;
    case State::waiting:
    case State::already:
    case State::undone:
      return Style::faint;
  }
  return Style::plain;
}

/// Blanks secrets before the text is shortened: half of one would not be found.
std::string shown(const std::string& text) { return printable(displayed(text)); }

/// The action of a long command is often its last word, as in `psql ... -c "PAUSE app"`. Keeps that and the program.
std::string without_middle_words(const std::string& text) {
  constexpr std::string_view kBetween = R"(", ")";
  constexpr std::size_t kLeastSaved = 12;
  const auto begin = text.find(R"(({")");
  const auto end = text.find(R"("})", begin);
  if (end == std::string::npos) return text;
  const auto first = text.find(kBetween, begin);
  const auto last = text.rfind(kBetween, end);
  if (first > end || last < first + kLeastSaved) return text;
  return text.substr(0, first) + R"(", …, ")" + text.substr(last + kBetween.size());
}

/// The time at the end of a line; "": none to tell.
std::string time_text(const Part& part, TimePoint now) {
  if (part.before || part.state == State::waiting || part.state == State::already) return {};
  return part.ended ? short_time(part.took(now)) : whole_seconds(part.took(now));
}

class Drawing {
 public:
  Drawing(TimePoint now, const Screen& screen) : now_(now), color_(screen.color), width_(screen.width - 2) {}

  std::vector<std::string> of(const RunTree& run, const Entry& root) {
    std::string title = run.procedure();
    for (const auto& target : run.targets()) title += (&target == &run.targets().front() ? "  " : ", ") + target;
    if (!run.mode().empty()) title += "  " + run.mode();
    // Between steps: what the script itself waits for.
    std::string doing = root.part->call.text.empty() ? "" : "  " + shown(call_text(root.part->call));
    const auto with_id = display_width(shown(title)) + run.id().size() + 10;  // and the time
    if (doing.empty() && with_id <= width_) doing = "  " + run.id();
    line(shown(title), Style::strong, doing, Style::faint, whole_seconds(root.part->took(now_)));
    names_ = std::min(widest(root, 1), std::max<std::size_t>(width_ * 2 / 5, 10));
    add_parts(root, 1);
    return std::move(lines_);
  }

 private:
  static constexpr std::size_t kIndent = 2;

  static std::size_t widest(const Entry& entry, std::size_t depth) {
    std::size_t width = 0;
    for (const auto& inner : entry.parts) {
      if (!inner.shown) continue;
      width = std::max(width, depth * kIndent + display_width(shown(inner.part->name)));
      width = std::max(width, widest(inner, depth + 1));
    }
    return width;
  }

  void add_parts(const Entry& entry, std::size_t depth) {
    std::vector<const Part*> hidden;
    const std::string indent(depth * kIndent, ' ');
    for (const auto& inner : entry.parts) {
      if (!inner.shown) {
        hidden.push_back(inner.part);
        continue;
      }
      const auto& part = *inner.part;
      auto name = shorten(indent + shown(part.name), names_);
      name.append(names_ - std::min(names_, display_width(name)), ' ');
      line(name + "  ", Style::plain, shown(status(part)), style_for(part), time_text(part, now_));
      add_parts(inner, depth + 1);
    }
    if (!tells_hidden(entry)) return;
    line(indent, Style::plain, std::to_string(hidden.size()) + " more: " + counts(hidden), Style::faint, "");
  }

  /// `name` and `text` at the left, `time` at the right edge.
  void line(const std::string& name, Style name_style, const std::string& text, Style text_style,
            const std::string& time) {
    constexpr std::size_t kTime = 6;  // "59m59s": longer texts do not move when the time grows
    const auto for_time = time.empty() ? 0 : std::max(time.size(), kTime) + 2;
    const auto room = width_ - std::min(width_, for_time);
    const auto left = shorten(name, room);
    const auto used = display_width(left);
    const auto right = shorten(display_width(text) > room - used ? without_middle_words(text) : text, room - used);
    const auto blanks = room - used - display_width(right);
    auto drawn = styled(left, name_style, color_) + styled(right, text_style, color_);
    if (!time.empty()) drawn += std::string(blanks + for_time - time.size(), ' ') + time;
    drawn.erase(drawn.find_last_not_of(' ') + 1);
    lines_.push_back(std::move(drawn));
  }

  TimePoint now_;
  bool color_;
  std::size_t width_;
  std::size_t names_ = 0;
  std::vector<std::string> lines_;
};

}  // namespace

std::string short_time(Duration duration) {
  using Seconds = std::chrono::duration<double>;
  if (duration >= 9950ms) return format_duration(std::chrono::round<std::chrono::seconds>(duration));
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), "%.1fs", Seconds(duration).count());
  return text.data();
}

std::string counts(const std::vector<const Part*>& parts) {
  static constexpr std::array kOrder{State::failed,  State::stopped, State::done,    State::undone,
                                     State::already, State::skipped, State::running, State::waiting};
  std::string text;
  for (const auto state : kOrder) {
    const auto count = std::count_if(parts.begin(), parts.end(),
                                     [state](const Part* part) { return !part->caught && part->state == state; });
    if (count == 0) continue;
    const auto* around = parts.front()->parent;
    const bool never_begins = state == State::waiting && around != nullptr && around->over();
    text += (text.empty() ? "" : ", ") + std::to_string(count) + " " + (never_begins ? "not begun" : word_for(state));
  }
  return text;
}

std::string status(const Part& part) {
  if (part.caught && part.state == State::failed) return "failed, which the procedure expected";
  if (part.kind == Part::Kind::group) return group_text(part);
  const bool tells_step =
      part.kind == Part::Kind::item && (part.state == State::running || part.state == State::failed);
  if (tells_step) return item_text(part);
  if (part.state == State::running) return running_text(part);
  std::string text = word_for(part.state);
  if (part.state == State::skipped && !part.by.empty()) text += " by " + part.by;
  if (part.before && part.state != State::undone) text += " before";
  return part.error.empty() ? text : text + ": " + part.error;
}

std::vector<std::string> picture(const RunTree& run, TimePoint now, const Screen& screen) {
  if (screen.height == 0 || screen.width < kNarrowest) return {};
  auto root = entry_of(run.root());
  choose(root, screen.height);
  return Drawing(now, screen).of(run, root);
}

}  // namespace opshost::progress
