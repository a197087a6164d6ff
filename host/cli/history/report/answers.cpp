#include "host/cli/history/report/answers.hpp"

#include <algorithm>

#include "host/cli/history/report/changes.hpp"
#include "host/cli/history/report/words.hpp"
#include "host/cli/history/run_words.hpp"

namespace opshost::cli {

namespace {

using journal::Record;

/// A text as it is, another value in Lua's syntax.
std::string plain_text(const Story& story, const Value& field) {
  const auto* text = field.get_if<std::string>();
  return text == nullptr ? kept_text(story.folder(), field) : *text;
}

/// A decision about a step in doubt is by "terminal" or by an option. One at a repair prompt has the person's name.
bool is_of_repair(const Record& record) {
  const auto by = record.text("by");
  return record.kind == "decided" && by != "terminal" && !by.starts_with("--");
}

std::string who_answered(const Story& story, const Record& record) {
  const auto by = record.text("by");
  const auto who = story.session_of(record).who;
  const auto how = is_of_repair(record) ? who + " at the prompt"
                   : by == "terminal"   ? who + " at the terminal"
                                        : "by " + by + " of " + who;
  return how + ", " + story.clock(record.time) + " UTC";
}

void add_answer(const Story& story, const Record& record, Html& page) {
  const bool decides = record.kind == "decided";
  const std::string trouble = is_of_repair(record) ? "\" failed" : "\" was in doubt";
  const auto question = decides ? "The step \"" + record.text("path") + trouble : record.text("text");
  const auto* value = record.field(decides ? "answer" : "value");
  page.markup("<dt>").text(question, Html::Lines::kept).markup("</dt>\n<dd>");
  page.put("<strong>", value == nullptr ? std::string() : plain_text(story, *value), "</strong> ");
  page.put("<span class=\"note\">", who_answered(story, record), "");
  if (!decides) page.text(", " + record.text("path"));
  page.markup("</span></dd>\n");
}

/// Calls `add` for each record of these kinds, in a list with a title. Nothing if there is none.
template <class Add>
void add_list(const Story& story, Markup begin, std::initializer_list<std::string_view> kinds, Html& page, Add add) {
  bool is_empty = true;
  for (const auto& record : story.records()) {
    if (std::find(kinds.begin(), kinds.end(), record.kind) == kinds.end()) continue;
    if (is_empty) page.markup(begin).markup("<dl>\n");
    is_empty = false;
    add(record);
  }
  if (!is_empty) page.markup("</dl></section>\n");
}

std::string fact_text(const Story& story, const Record& record) {
  if (record.kind == "log") return record.text("text");
  if (const auto* error = record.field("error")) return "failed, and the run went on: " + error_text(*error);
  const auto* value = record.field(record.kind == "require" ? "seen" : "value");
  const auto text = value == nullptr ? std::string() : plain_text(story, *value);
  return record.kind == "require" ? (text.empty() ? "holds" : "holds: " + text) : text;
}

std::string ending_of(const Session& session, bool runs) {
  if (session.result == nullptr) return runs ? "still runs" : "killed";
  auto state = session.result->text("state");
  std::replace(state.begin(), state.end(), '_', ' ');
  return state;
}

std::string words_for_mode(const std::string& mode) {
  if (mode == "resume") return "Resumed";
  if (mode == "cleanup") return "Clean-ups run";
  if (mode == "rollback") return "Rolled back";
  return "Begun";
}

void add_scripts(const Story& story, Html& page) {
  const auto files = story.history().files();
  if (files.empty()) return;
  page.put("<details><summary>", counted(files.size(), "script"), "</summary>\n<ul>\n");
  for (const auto& file : files) {
    page.put("<li><code>", journal::bytes_field(file, "name"), "</code> ");
    page.put("<span class=\"note\">", text_field(file, "origin") + ", SHA-256 " + text_field(file, "sha256"),
             "</span></li>\n");
  }
  page.markup("</ul></details>\n");
}

}  // namespace

void add_answers(const Story& story, Html& page) {
  add_list(story, "<section><h2>Questions</h2>\n", {"answer", "decided"}, page,
           [&](const Record& record) { add_answer(story, record, page); });
}

void add_facts(const Story& story, Html& page) {
  const auto most = longest_text(story);
  add_list(story, "<section><h2>What it found</h2>\n", {"fact", "try", "require", "log"}, page,
           [&](const Record& record) {
             const auto path = record.text("path");
             page.put("<dt>", path.empty() ? "the procedure" : path, "</dt>\n<dd><code>");
             page.text(shortened(fact_text(story, record), most), Html::Lines::kept).markup("</code></dd>\n");
           });
}

void add_sessions(const Story& story, Html& page) {
  page.markup("<section><h2>Who worked on it</h2>\n<dl>\n");
  for (const auto& session : story.sessions()) {
    const bool runs = &session == &story.sessions().back() && story.is_running();
    page.put("<dt>", words_for_mode(session.mode) + ", then " + ending_of(session, runs), "</dt>\n<dd>");
    page.text(session.who + ", " + story.clock(session.began) + " to " + story.clock(session.ended) + " UTC, opshost " +
              session.version);
    for (const auto& file : session.edited_scripts) page.put("<br>edited before: <code>", file, "</code>");
    if (const auto* error = session.result == nullptr ? nullptr : session.result->field("error"))
      add_error(*error, longest_text(story), page);
    page.markup("</dd>\n");
  }
  page.markup("</dl></section>\n");
}

void add_origin(const Story& story, Html& page) {
  page.markup("<section><h2>What was run</h2>\n<dl>\n");
  const auto add = [&](const Record* record, const char* name, Markup title) {
    const auto* field = record == nullptr ? nullptr : record->field(name);
    if (field == nullptr) return;
    page.markup("<dt>").markup(title).markup("</dt>\n<dd><code>");
    page.text(shortened(plain_text(story, *field), longest_text(story))).markup("</code></dd>\n");
  };
  add(&story.start(), "procedure", "Procedure");
  add(&story.start(), "params", "Parameters");
  add(&story.start(), "arguments", "Arguments");
  add(&story.start(), "cwd", "Folder");
  add(story.history().result(), "value", "Result");
  page.markup("</dl>\n");
  add_scripts(story, page);
  page.markup("</section>\n");
}

}  // namespace opshost::cli
