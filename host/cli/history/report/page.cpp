#include "host/cli/history/report/page.hpp"

#include <algorithm>
#include <filesystem>

#include "host/cli/history/report/answers.hpp"
#include "host/cli/history/report/changes.hpp"
#include "host/cli/history/report/steps.hpp"
#include "host/cli/history/report/style.hpp"
#include "host/cli/history/report/time_line.hpp"
#include "host/cli/history/report/words.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/runtime/base/build_info.hpp"
#include "host/runtime/journal/store/run_summary.hpp"

namespace opshost::cli {

namespace {

/// "ark.maintenance.stop on ark1"; of a file its name alone.
std::string title_of(const Story& story) {
  const auto procedure = story.start().text("procedure");
  std::string title = procedure.starts_with('/') ? std::filesystem::path(procedure).filename().string() : procedure;
  const auto targets = journal::targets_of(story.start());
  constexpr std::size_t kMostNamed = 4;
  for (std::size_t i = 0; i < std::min(targets.size(), kMostNamed); ++i) title += (i == 0 ? " on " : ", ") + targets[i];
  if (targets.size() > kMostNamed) title += " and " + counted(targets.size() - kMostNamed, "more host");
  return title;
}

/// The exit code of a run that went on to its end, although calls had failed on some hosts; 0: any other run.
std::uint64_t code_of_overlooked(const Story& story) {
  const auto* result = story.history().result();
  const bool is_other = result == nullptr || story.history().state() != "done" || !story.history().owed().empty();
  return is_other ? 0 : result->count("exit_code");
}

std::string state_of(const Story& story) {
  auto state = journal::state_text(story.folder(), story.history());
  std::replace(state.begin(), state.end(), '_', ' ');
  const auto code = code_of_overlooked(story);
  return code == 0 ? state : state + " with exit code " + std::to_string(code);
}

/// The policy stands first: it counts only for what follows it.
void add_head(const Story& story, Html& page) {
  page.markup(
      "<html lang=\"en\"><head><meta charset=\"utf-8\">\n<meta http-equiv=\"Content-Security-Policy\" content=\"");
  page.text(policy_for(kReportStyle)).markup("\">\n");
  page.markup("<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n");
  page.markup("<meta name=\"referrer\" content=\"no-referrer\">\n");
  page.put("<title>", title_of(story) + ", " + state_of(story), "</title>\n");
  page.markup("<style>").markup(kReportStyle).markup("</style></head>\n<body>\n");
}

Markup class_of_run(const Story& story) {
  if (code_of_overlooked(story) != 0) return "bad";
  if (story.history().state() == "done" && !story.history().unfinished()) return "good";
  return story.is_running() || story.history().rolled_back() ? Markup("wait") : Markup("bad");
}

void add_summary(const Story& story, Html& page) {
  const auto& start = story.start();
  page.put("<header><h1>", title_of(story), "</h1>\n");
  page.markup("<p class=\"badge ").markup(class_of_run(story)).markup("\">").text(state_of(story)).markup("</p>\n");
  if (const auto summary = start.text("summary"); !summary.empty()) page.put("<p>", summary, "</p>\n");
  const auto date = start.time.substr(0, std::min(start.time.find('T'), start.time.size()));
  page.put("<p>",
           date + " " + story.clock(start.time) + " UTC, took " + took(start.time, story.sessions().back().ended),
           "</p>\n");
  page.put("<p>By ", story.sessions().front().who, "</p>\n");
  if (const auto source = start.text("source"); !source.empty()) page.put("<p>Source: ", source, "</p>\n");
  page.markup("</header>\n");
}

void add_steps_in_trouble(const Story& story, Html& page) {
  constexpr std::size_t kMost = 10;
  const auto steps = steps_in_trouble(story);
  if (steps.empty()) return;
  page.markup("<p>Not done:</p>\n<ul>\n");
  for (std::size_t i = 0; i < std::min(steps.size(), kMost); ++i) {
    page.markup("<li>");
    add_link(*steps[i], page);
    if (steps[i]->seen) {
      const auto seen = describe_seen(journal::from_journal_form(*steps[i]->seen), std::string::npos);
      page.put(", last seen <code>", shortened(seen, longest_text(story)), "</code>");
    }
    page.markup("</li>\n");
  }
  if (steps.size() > kMost) page.put("<li>and ", std::to_string(steps.size() - kMost), " more</li>\n");
  page.markup("</ul>\n");
}

void add_owed(const Story& story, Html& page) {
  const auto owed = story.history().owed();
  if (owed.empty()) return;
  page.markup("<p>Owed clean-ups:</p>\n<ul>\n");
  for (const auto* cleanup : owed) {
    page.put("<li>", cleanup->path, "\n");
    if (cleanup->error) add_error(*cleanup->error, longest_text(story), page);
    page.markup("</li>\n");
  }
  page.markup("</ul>\n");
}

/// What a reader of a run that did not simply succeed wants first: why, where, what was seen, what to do.
void add_trouble(const Story& story, const std::string& advice, Html& page) {
  const auto& history = story.history();
  const bool has_overlooked = code_of_overlooked(story) != 0;
  if (history.state() == "done" && history.owed().empty() && !has_overlooked) return;
  const bool only_waits = story.is_running() || (history.state() == "done" && !has_overlooked);
  page.markup("<section class=\"box").markup(only_waits ? Markup(" wait\">") : Markup("\">"));
  const auto* last = story.sessions().back().result;
  if (story.is_running()) {
    page.markup("<h2>It is still running</h2>\n");
  } else if (last == nullptr) {
    page.put("<h2>Its process was killed</h2>\n<p>The last record is of ", story.clock(story.sessions().back().ended),
             " UTC.</p>\n");
  } else if (has_overlooked) {
    page.markup("<h2>It went on although calls had failed</h2>\n");
  }
  if (const auto* error = story.last_error()) {
    const bool is_new = last != nullptr && last->field("error") != nullptr;
    page.markup(is_new ? Markup("<h2>What failed</h2>\n") : Markup("<h2>What had failed before</h2>\n"));
    add_error(*error, longest_text(story), page);
    if (!advice.empty()) {
      page.markup("<p>What to do: ");
      add_words(advice, page);
      page.markup(".</p>\n");
    }
  }
  if (const auto* abandoned = history.abandoned()) page.put("<p>Abandoned: ", abandoned->text("reason"), "</p>\n");
  if (!history.rolled_back()) add_steps_in_trouble(story, page);
  add_owed(story, page);
  const auto command = story.is_running() ? std::string() : next_command(story.folder(), history);
  if (!command.empty()) page.put("<p>Go on with:</p>\n<code class=\"command\">", command, "</code>\n");
  page.markup("</section>\n");
}

}  // namespace

std::string report_page(const Story& story, const std::string& advice) {
  Html page;
  add_head(story, page);
  add_summary(story, page);
  add_trouble(story, advice, page);
  add_time_line(story, page);
  add_steps(story, page);
  add_changes_of_script(story, page);
  add_typed_changes(story, page);
  add_answers(story, page);
  add_facts(story, page);
  add_sessions(story, page);
  add_origin(story, page);
  page.put("<footer class=\"note\">Run ", story.folder().id, "").put(", report by opshost ", build_info().version, "");
  page.markup("</footer>\n</body></html>\n");
  return std::string(kReportBegins) + page.written();
}

}  // namespace opshost::cli
