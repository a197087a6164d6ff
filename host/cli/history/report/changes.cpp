#include "host/cli/history/report/changes.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "host/cli/history/report/words.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/runtime/base/size.hpp"
#include "host/runtime/base/text/call_text.hpp"

namespace opshost::cli {

namespace {

/// Journals have only the size and checksum of long arguments and of files. People need the size.
Value without_checksums(const Value& value) {
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList shown;
    for (const auto& element : *list) shown.push_back(without_checksums(element));
    return shown;
  }
  const auto* map = value.get_if<ValueMap>();
  if (map == nullptr) return value;
  const auto* size = value.field("bytes");
  if (map->size() == 2 && size != nullptr && value.field("sha256") != nullptr)
    return Opaque{"<" + describe(*size) + " bytes>"};
  ValueMap shown;
  for (const auto& [name, element] : *map) shown.emplace_back(name, without_checksums(element));
  return shown;
}

std::string words_of(const journal::Change& change) {
  const auto arguments = without_checksums(journal::from_journal_form(change.arguments));
  const auto* list = arguments.get_if<ValueList>();
  return whole_call_text(change.function, list == nullptr ? ValueList() : *list, change.subject);
}

/// The lines of a diff, each in the colour of its sign; the names of the files before the first "@@" have none.
void add_diff(const std::string& diff, std::size_t most, Html& page) {
  page.markup("<pre class=\"diff\">");
  const auto shown = shortened(diff, most);
  const auto head = shown.starts_with("---") ? shown.find("\n@@") : 0;
  for (std::size_t begin = 0; begin < shown.size();) {
    const auto end = std::min(shown.find('\n', begin), shown.size() - 1) + 1;
    const auto line = shown.substr(begin, end - begin);
    const char sign = begin < head ? ' ' : line.front();
    begin = end;
    if (sign == '+') {
      page.markup("<ins>").text(line, Html::Lines::kept).markup("</ins>");
    } else if (sign == '-') {
      page.markup("<del>").text(line, Html::Lines::kept).markup("</del>");
    } else {
      page.text(line, Html::Lines::kept);
    }
  }
  page.markup("</pre>\n");
}

/// The output that a command gave, of its result or of the details of its error. False: there is none.
bool add_output(const journal::Change& change, std::size_t most, Html& page) {
  const auto* detail = change.error ? change.error->field("detail") : nullptr;
  const Value* kept = detail != nullptr ? detail : change.result ? &*change.result : nullptr;
  if (kept == nullptr) return false;
  bool has_output = false;
  const auto source = journal::from_journal_form(*kept);
  constexpr std::array<std::string_view, 4> kOutputs{"stdout", "output", "stderr", "errors"};
  for (const auto name : kOutputs) {
    const auto text = text_field(source, name);
    if (text.empty()) continue;
    has_output = true;
    page.put("<p class=\"label\">", name, "</p><pre>");
    page.text(shortened(text, most), Html::Lines::kept).markup("</pre>\n");
  }
  return has_output;
}

/// What became of a change that was not simply made: "it ran and failed: local.exit, exit code 1".
std::string trouble_of(const journal::Change& change) {
  const auto* detail = change.error ? change.error->field("detail") : nullptr;
  const auto* code = detail == nullptr ? nullptr : detail->field("exit_code");
  return change.state() + (code == nullptr ? "" : ", exit code " + describe(*code));
}

}  // namespace

std::size_t longest_text(const Story& story) {
  constexpr std::size_t kOfPage = (6_MiB).bytes;
  constexpr std::size_t kShortest = 300;
  constexpr std::size_t kLongest = (16_KiB).bytes;
  const auto changes = std::max<std::size_t>(1, story.history().changes().size());
  return std::clamp(kOfPage / changes, kShortest, kLongest);
}

void add_change(const Story& story, const journal::Change& change, std::size_t most, Html& page) {
  page.put("<div class=\"change\"><code>", shortened(words_of(change), most), "</code>");
  const auto time = took(change.time, story.answered_at(change.id));
  if (!time.empty()) page.put(" <span class=\"note\">", time, "</span>");
  if (change.answered && !change.error) {
    page.markup("\n");
  } else {
    page.put(" <strong class=\"trouble\">", trouble_of(change), "</strong>\n");
  }
  if (!change.diff.empty()) add_diff(change.diff, most, page);
  const bool has_output = add_output(change, most, page);
  // The message of a command that failed has only the command and its output.
  const bool repeats = has_output && change.error && text_field(*change.error, "code").ends_with(".exit");
  if (change.error && !repeats) add_error(*change.error, most, page);
  page.markup("</div>\n");
}

void add_changes_of_script(const Story& story, Html& page) {
  if (!is_script(story.history()) || story.history().changes().empty()) return;
  page.markup("<section><h2>Changes</h2>\n");
  for (const auto& [id, change] : story.history().changes()) add_change(story, change, longest_text(story), page);
  page.markup("</section>\n");
}

void add_typed_changes(const Story& story, Html& page) {
  if (is_script(story.history())) return;
  const auto most = longest_text(story);
  bool is_empty = true;
  for (const auto& record : story.records()) {
    if (!is_typed(record)) continue;
    if (std::exchange(is_empty, false)) page.markup("<section><h2>Changed at the prompt</h2>\n");
    page.put("<p class=\"note\">", story.clock(record.time) + " UTC, " + story.session_of(record).who, "</p>\n");
    if (record.kind == "shell") {
      page.put("<div class=\"change\"><code>!", shortened(record.text("line"), most), "</code>");
      page.markup(" <span class=\"note\">in the shell; what it did is not recorded</span></div>\n");
    } else {
      add_change(story, *story.history().change(record.count("id")), most, page);
    }
  }
  if (!is_empty) page.markup("</section>\n");
}

}  // namespace opshost::cli
