// What the keys of the line editor do.
#include <histedit.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "host/cli/repl/editor/line_editor.hpp"
#include "host/cli/repl/editor/text_above_entry.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost {

namespace {

constexpr wchar_t kEscape = 0x1B;
constexpr wchar_t kDelete = 0x7F;
constexpr wchar_t control(char letter) { return static_cast<wchar_t>(letter & 0x1F); }

std::string_view common_beginning(const std::vector<std::string>& names) {
  std::string_view common = names.front();
  for (const std::string_view name : names) {
    const auto differs = std::mismatch(common.begin(), common.end(), name.begin(), name.end()).first;
    common = common.substr(0, static_cast<std::size_t>(differs - common.begin()));
  }
  return common;
}

std::string padded(const std::string& text, std::size_t columns) {
  const std::size_t width = display_width(text);
  return text + std::string(columns > width ? columns - width : 0, ' ');
}

/// Pasted text as it is typed: with line breaks of one kind, without the last ones, without control characters.
std::wstring cleaned(const std::wstring& pasted) {
  std::wstring text;
  for (std::size_t i = 0; i < pasted.size(); ++i) {
    // The terminal's editing mode exchanges CR and NL, so the CR NL of a text arrives as NL CR.
    const bool is_pair = i > 0 && pasted[i] == L'\r' && pasted[i - 1] == L'\n';
    const wchar_t letter = pasted[i] == L'\r' ? L'\n' : pasted[i];
    if (!is_pair && (letter == L'\n' || letter == L'\t' || (letter >= L' ' && letter != kDelete))) text += letter;
  }
  while (text.ends_with(L'\n')) text.pop_back();
  return text;
}

}  // namespace

EditedText LineEditor::edited() const {
  const LineInfoW* line = el_wline(editor_.get());
  return {.text = {line->buffer, line->lastchar}, .cursor = static_cast<std::size_t>(line->cursor - line->buffer)};
}

void LineEditor::set(const EditedText& edited) {
  EditLine* const editor = editor_.get();
  // libedit does not replace a text by an empty one.
  el_wreplacestr(editor, edited.text.empty() ? L" " : edited.text.c_str());
  const int cursor = el_cursor(editor, 0);
  el_cursor(editor, static_cast<int>(edited.cursor) - cursor);
  if (!edited.text.empty()) return;
  el_cursor(editor, 1);
  el_deletestr(editor, 1);
}

unsigned char LineEditor::change(const EditedText& edited) {
  set(edited);
  return CC_REFRESH;
}

unsigned char LineEditor::enter() {
  EditedText now = edited();
  if (hooks_.enter) {
    const auto entered = hooks_.enter(to_utf8(now.text), waiting_bytes() > 0);
    if (!entered.is_whole && now.cursor < now.text.size()) return break_line();
    now = {.text = to_wide(entered.text)};
    now.cursor = now.text.size();
    set(now);
    if (!entered.is_whole) return CC_REFRESH;
  }
  el_cursor(editor_.get(), static_cast<int>(now.text.size()));
  return el_winsertstr(editor_.get(), L"\n") == 0 ? CC_NEWLINE : CC_ERROR;
}

/// Indents the new line like the one that is broken.
unsigned char LineEditor::break_line() {
  EditedText now = edited();
  const std::size_t begin = now.line_begin();
  const std::size_t text = std::min(now.text.find_first_not_of(L' ', begin), now.cursor);
  now.insert(L'\n' + now.text.substr(begin, text - begin));
  return change(now);
}

unsigned char LineEditor::go_in_history(std::optional<std::wstring> entry) {
  if (!entry) return CC_ERROR;
  const std::size_t end = entry->size();
  return change({.text = std::move(*entry), .cursor = end});
}

unsigned char LineEditor::go_up() {
  EditedText now = edited();
  return now.move_up() ? change(now) : go_in_history(entries_.older(now.text));
}

unsigned char LineEditor::go_down() {
  EditedText now = edited();
  return now.move_down() ? change(now) : go_in_history(entries_.newer(now.text));
}

unsigned char LineEditor::go_to_begin() {
  EditedText now = edited();
  now.cursor = now.line_begin();
  return change(now);
}

unsigned char LineEditor::go_to_end() {
  EditedText now = edited();
  now.cursor = now.line_end();
  return change(now);
}

unsigned char LineEditor::kill(std::size_t (*target)(const EditedText& edited)) {
  EditedText now = edited();
  killed_.kill(now, target(now));
  return change(now);
}

unsigned char LineEditor::kill_to_begin() {
  return kill([](const EditedText& now) { return now.line_begin(); });
}
/// At the end of a line: its line break.
unsigned char LineEditor::kill_to_end() {
  return kill([](const EditedText& now) {
    return now.line_end() > now.cursor ? now.line_end() : std::min(now.cursor + 1, now.text.size());
  });
}
unsigned char LineEditor::kill_blank_word() {
  return kill([](const EditedText& now) { return now.word_begin(true); });
}
unsigned char LineEditor::kill_word_before() {
  return kill([](const EditedText& now) { return now.word_begin(false); });
}
unsigned char LineEditor::kill_word() {
  return kill([](const EditedText& now) { return now.word_end(); });
}

unsigned char LineEditor::yank() {
  EditedText now = edited();
  now.insert(killed_.text());
  return change(now);
}

unsigned char LineEditor::undo() { return change(undone_.undo(edited())); }

/// Pressed again, it goes on to the entry before.
unsigned char LineEditor::insert_last_word() {
  EditedText now = edited();
  const bool goes_on = words_back_ > 0 && now == with_last_word_;
  if (!goes_on) words_back_ = 0;
  const auto word = entries_.last_word(words_back_);
  if (!word) return CC_ERROR;
  if (const auto before = goes_on ? entries_.last_word(words_back_ - 1) : std::nullopt) {
    now.cursor -= before->size();
    now.text.erase(now.cursor, before->size());
  }
  now.insert(*word);
  ++words_back_;
  with_last_word_ = now;
  return change(now);
}

/// Any key but those of the search takes the entry and then does what it always does: Enter runs it.
unsigned char LineEditor::search() {
  const EditedText before = edited();
  std::wstring pattern;
  std::optional<LineHistory::Found> found;
  bool is_missing = false;
  wchar_t key = 0;
  while (true) {
    note_ = "search: " + to_utf8(pattern) + (is_missing ? "  (nothing more)" : "");
    if (el_wgetc(editor_.get(), &key) != 1) return CC_ERROR;
    std::size_t from = found ? found->entry + 1 : entries_.size();
    if (key == control('R')) {
      if (found) from = found->entry;
    } else if (key == control('H') || key == kDelete) {
      if (!pattern.empty()) pattern.pop_back();
      from = entries_.size();
    } else if (key >= L' ') {
      pattern += key;
    } else {
      break;
    }
    const auto next = pattern.empty() ? std::nullopt : entries_.find_older(pattern, from);
    is_missing = !next && !pattern.empty();
    if (next) found = next;
    if (next) set({.text = entries_.entry(next->entry), .cursor = next->offset});
  }
  note_.clear();
  if (key == control('G')) return change(before);
  if (found) entries_.go_to(found->entry, before.text);
  const bool is_alone = key == kEscape && waiting_bytes() == 0;
  const std::array<wchar_t, 2> again{key, L'\0'};
  if (key < L' ' && !is_alone) el_wpush(editor_.get(), again.data());
  return CC_REFRESH;
}

unsigned char LineEditor::paste() {
  constexpr std::wstring_view kEnd = L"\x1b[201~";
  std::wstring pasted;
  wchar_t key = 0;
  while (!pasted.ends_with(kEnd)) {
    if (el_wgetc(editor_.get(), &key) != 1) return CC_ERROR;
    pasted += key;
  }
  pasted.resize(pasted.size() - kEnd.size());
  EditedText now = edited();
  now.insert(cleaned(pasted));
  return change(now);
}

unsigned char LineEditor::clear_screen() {
  hooks_.show("\x1b[H\x1b[2J");
  view_.forget();
  return CC_REFRESH;
}

unsigned char LineEditor::complete() {
  EditedText now = edited();
  const std::wstring_view line = std::wstring_view(now.text).substr(now.line_begin(), now.cursor - now.line_begin());
  // No completion for an indentation, or if more input is waiting than a second Tab: then the text is pasted.
  if (line.find_first_not_of(L" \t") == std::wstring_view::npos || waiting_bytes() > 1) {
    now.insert(L"\t");
    return change(now);
  }
  if (has_listed_) return CC_ERROR;  // people press it twice, as in bash
  const auto found = [&] {
    const TextAboveEntry above(view_.erased(), view_.again());  // servers are asked for names meanwhile
    return hooks_.complete(to_utf8(std::wstring_view(now.text).substr(0, now.cursor)));
  }();
  const std::string_view common = found.names.empty() ? std::string_view() : common_beginning(found.names);
  if (common.size() > found.typed) {
    now.insert(to_wide(common.substr(found.typed)));
    return change(now);
  }
  if (found.names.size() > 1 || !found.about.empty()) {
    list(found);
    has_listed_ = true;
  } else if (draws_) {
    hooks_.show("\a");
  }
  return draws_ ? CC_REFRESH : CC_REDISPLAY;
}

void LineEditor::list(const Completion& found) {
  constexpr std::size_t kBetween = 2;
  constexpr std::size_t kMostRows = 20;
  const std::size_t width = terminal_width(input_);
  std::size_t widest = 0;
  for (const auto& name : found.names) widest = std::max(widest, display_width(name));
  widest += kBetween;
  const bool explains = found.notes.size() == found.names.size() && found.names.size() <= kMostRows;
  const std::size_t columns = explains ? 1 : std::max<std::size_t>(1, width / widest);
  const std::size_t shown = std::min(found.names.size(), columns * kMostRows);

  std::string text = draws_ ? view_.leave() : "\n";
  if (found.names.size() <= 1) text += found.about + "\n";
  for (std::size_t i = 0; found.names.size() > 1 && i < shown; ++i) {
    const bool ends_row = (i + 1) % columns == 0 || i + 1 == shown;
    if (explains) {
      text += shorten(padded(found.names[i], widest) + found.notes[i], width - 1) + "\n";
    } else {
      text += ends_row ? found.names[i] + "\n" : padded(found.names[i], widest);
    }
  }
  if (shown < found.names.size()) text += "and " + std::to_string(found.names.size() - shown) + " more\n";
  hooks_.show(text);
}

}  // namespace opshost
