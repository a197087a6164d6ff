#include "host/cli/repl/editor/edited_text.hpp"

#include <algorithm>
#include <utility>

#include "host/runtime/base/text/utf8.hpp"

namespace opshost {

namespace {

bool is_blank(wchar_t letter) { return letter == L' ' || letter == L'\t' || letter == L'\n'; }
/// Letters beyond ASCII belong to words, too.
bool is_of_word(wchar_t letter) {
  return (letter >= L'a' && letter <= L'z') || (letter >= L'A' && letter <= L'Z') ||
         (letter >= L'0' && letter <= L'9') || letter >= 0x80;
}

}  // namespace

std::wstring to_wide(std::string_view text) {
  std::wstring wide;
  while (!text.empty()) {
    const auto code_point = decode_utf8(text);
    if (code_point) wide += static_cast<wchar_t>(code_point->value);  // a byte that is not UTF-8 is dropped
    text.remove_prefix(code_point ? code_point->length : 1);
  }
  return wide;
}

std::string to_utf8(std::wstring_view text) {
  std::string bytes;
  for (const wchar_t letter : text) append_utf8(bytes, static_cast<char32_t>(letter));
  return bytes;
}

std::size_t EditedText::line_begin() const {
  const auto before = cursor == 0 ? std::wstring::npos : text.rfind(L'\n', cursor - 1);
  return before == std::wstring::npos ? 0 : before + 1;
}

std::size_t EditedText::line_end() const { return std::min(text.find(L'\n', cursor), text.size()); }

std::size_t EditedText::word_begin(bool by_blanks) const {
  const auto belongs = [by_blanks](wchar_t letter) { return by_blanks ? !is_blank(letter) : is_of_word(letter); };
  std::size_t begin = cursor;
  while (begin > 0 && !belongs(text[begin - 1])) --begin;
  while (begin > 0 && belongs(text[begin - 1])) --begin;
  return begin;
}

std::size_t EditedText::word_end() const {
  std::size_t end = cursor;
  while (end < text.size() && !is_of_word(text[end])) ++end;
  while (end < text.size() && is_of_word(text[end])) ++end;
  return end;
}

void EditedText::insert(std::wstring_view inserted) {
  text.insert(cursor, inserted);
  cursor += inserted.size();
}

bool EditedText::move_up() {
  const std::size_t begin = line_begin();
  if (begin == 0) return false;
  const std::size_t column = cursor - begin;
  cursor = begin - 1;
  cursor = std::min(line_begin() + column, begin - 1);
  return true;
}

bool EditedText::move_down() {
  const std::size_t column = cursor - line_begin();
  const std::size_t end = line_end();
  if (end == text.size()) return false;
  cursor = end + 1;
  cursor = std::min(cursor + column, line_end());
  return true;
}

void KilledText::kill(EditedText& edited, std::size_t to) {
  const auto [begin, end] = std::minmax({edited.cursor, to});
  if (begin == end) return;
  const std::wstring killed = edited.text.substr(begin, end - begin);
  if (edited != after_) text_.clear();
  text_ = to < edited.cursor ? killed + text_ : text_ + killed;
  edited.text.erase(begin, end - begin);
  edited.cursor = begin;
  after_ = edited;
}

void UndoneText::begin(const EditedText& edited) {
  states_.clear();
  last_ = edited;
  is_typing_ = false;
}

void UndoneText::note(const EditedText& edited) {
  if (edited.text == last_.text) {
    last_.cursor = edited.cursor;
    return;
  }
  const bool is_typed = edited.text.size() == last_.text.size() + 1 && edited.cursor == last_.cursor + 1 &&
                        !is_blank(edited.text[last_.cursor]);
  if (!is_typed || !is_typing_) states_.push_back(last_);
  is_typing_ = is_typed;
  last_ = edited;
}

EditedText UndoneText::undo(const EditedText& edited) {
  note(edited);
  if (states_.empty()) return edited;
  last_ = std::move(states_.back());
  states_.pop_back();
  is_typing_ = false;
  return last_;
}

}  // namespace opshost
