#include "host/cli/history/report/time_line.hpp"

#include <algorithm>
#include <tuple>

#include "host/cli/history/report/words.hpp"
#include "host/cli/history/run_words.hpp"

namespace opshost::cli {

namespace {

/// Units of the drawing's width; the browser scales them.
constexpr std::size_t kWidth = 10000;
/// So that a short step can be seen.
constexpr std::size_t kNarrowestBar = 40;
/// Beyond these, the lines of hosts are folded.
constexpr std::size_t kMostOpenLanes = 40;

class Axis {
 public:
  explicit Axis(const std::vector<Session>& sessions) {
    std::int64_t active = 0;
    for (const auto& session : sessions) {
      const auto from = millis_of(session.began);
      spans_.push_back({.from = from, .until = std::max(from + 1, millis_of(session.ended)), .begin = 0, .end = 0});
      active += spans_.back().until - from;
    }
    const auto pause = std::min<std::size_t>(200, kWidth / 4 / spans_.size());
    const auto room = static_cast<double>(kWidth - pause * (spans_.size() - 1));
    double begin = 0;
    for (auto& span : spans_) {
      span.begin = static_cast<std::size_t>(begin);
      begin += room * static_cast<double>(span.until - span.from) / static_cast<double>(active);
      span.end = std::max(span.begin, static_cast<std::size_t>(begin));
      begin += static_cast<double>(pause);
    }
  }

  [[nodiscard]] std::size_t at(std::int64_t millis) const {
    auto span = std::find_if(spans_.begin(), spans_.end(), [millis](const Span& one) { return millis <= one.until; });
    if (span == spans_.end()) span = std::prev(spans_.end());
    const auto part = static_cast<double>(std::clamp(millis, span->from, span->until) - span->from) /
                      static_cast<double>(span->until - span->from);
    return span->begin + static_cast<std::size_t>(part * static_cast<double>(span->end - span->begin));
  }

  void add_pauses(Html& page) const {
    for (std::size_t i = 1; i < spans_.size(); ++i) {
      page.markup("<rect class=\"pause\" x=\"").number(spans_[i - 1].end).markup("\" width=\"");
      page.number(spans_[i].begin - spans_[i - 1].end).markup("\" height=\"10\"/>");
    }
  }

 private:
  struct Span {
    std::int64_t from;
    std::int64_t until;
    std::size_t begin;
    std::size_t end;
  };
  std::vector<Span> spans_;
};

struct Bar {
  std::size_t begin;
  std::size_t end;
  std::string state;
};

struct Lane {
  std::string host;
  std::vector<Bar> bars{};
  std::map<std::string, std::size_t> counts{};  ///< of steps, by their last state

  [[nodiscard]] bool has_trouble() const { return counts.contains("failed") || counts.contains("begun"); }
};

/// In the order in which the hosts first appear.
std::vector<Lane> lanes_of(const Story& story, const Axis& axis) {
  std::vector<Lane> lanes;
  std::map<std::string, std::size_t> known;
  std::map<const journal::Step*, const Stretch*> last;
  for (const auto& stretch : story.stretches()) last[stretch.step] = &stretch;
  for (const auto& stretch : story.stretches()) {
    const auto begin = std::min(axis.at(stretch.from), kWidth - kNarrowestBar);
    const auto end = std::max(axis.at(stretch.until), begin + kNarrowestBar);
    const auto hosts = stretch.hosts.empty() ? std::vector<std::string>{"the procedure itself"} : stretch.hosts;
    for (const auto& host : hosts) {
      const auto [place, is_new] = known.emplace(host, lanes.size());
      if (is_new) lanes.push_back({.host = host});
      auto& lane = lanes[place->second];
      if (stretch.step == nullptr || last[stretch.step] == &stretch) ++lane.counts[stretch.state];
      lane.bars.push_back({.begin = begin, .end = end, .state = stretch.state});
    }
  }
  return lanes;
}

/// Joins bars that touch, so that a host with thousands of steps needs few of them. Bars of trouble come last, which
/// paints them over the others.
std::vector<Bar> painted(std::vector<Bar> bars) {
  const auto rank = [](const Bar& bar) { return bar.state == "failed" ? 2 : bar.state == "begun" ? 1 : 0; };
  std::stable_sort(bars.begin(), bars.end(), [&rank](const Bar& one, const Bar& other) {
    return std::tuple(rank(one), one.state, one.begin) < std::tuple(rank(other), other.state, other.begin);
  });
  std::vector<Bar> joined;
  for (auto& bar : bars) {
    if (!joined.empty() && joined.back().state == bar.state && bar.begin <= joined.back().end) {
      joined.back().end = std::max(joined.back().end, bar.end);
    } else {
      joined.push_back(std::move(bar));
    }
  }
  return joined;
}

void add_lane(const Lane& lane, const Axis& axis, bool runs, Html& page) {
  page.put("<div class=\"lane\"><span class=\"host\">", lane.host, "</span><span class=\"counts\">");
  const char* comma = "";
  for (const auto& [state, count] : lane.counts) {
    page.markup("<span class=\"").markup(class_of_state(state)).markup("\">");
    page.text(comma + std::to_string(count) + " " + words_for_state(state, runs)).markup("</span>");
    comma = ", ";
  }
  page.markup("</span><svg viewBox=\"0 0 10000 10\" preserveAspectRatio=\"none\" aria-hidden=\"true\">");
  axis.add_pauses(page);
  for (const auto& bar : painted(lane.bars)) {
    page.markup("<rect class=\"").markup(class_of_state(bar.state)).markup("\" x=\"").number(bar.begin);
    page.markup("\" width=\"").number(bar.end - bar.begin).markup("\" height=\"10\"/>");
  }
  page.markup("</svg></div>\n");
}

}  // namespace

void add_time_line(const Story& story, Html& page) {
  const Axis axis(story.sessions());
  auto lanes = lanes_of(story, axis);
  if (lanes.empty()) return;
  const bool runs = story.is_running();
  page.markup("<section><h2>Time line</h2>\n<div class=\"axis\">");
  page.put("<span>", story.clock(story.start().time), "</span>");
  page.put("<span>", story.clock(story.sessions().back().ended) + " UTC", "</span></div>\n");
  const bool folds = lanes.size() > kMostOpenLanes;
  if (folds) std::stable_partition(lanes.begin(), lanes.end(), [](const Lane& lane) { return lane.has_trouble(); });
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    if (folds && i == kMostOpenLanes) {
      page.put("<details><summary>", counted(lanes.size() - i, "more host"), "</summary>\n");
    }
    add_lane(lanes[i], axis, runs, page);
  }
  if (folds) page.markup("</details>\n");
  if (story.sessions().size() > 1) {
    page.markup("<p class=\"note\">Grey bands are the pauses between the sessions below; they are not to scale.</p>\n");
  }
  page.markup("</section>\n");
}

}  // namespace opshost::cli
