#pragma once
// What fuzz targets say of editors: what is set is there then, what is deleted is not, and whatever is refused leaves
// the text as it was.
#include <algorithm>
#include <initializer_list>
#include <string>

#include "host/runtime/base/error.hpp"
#include "tests/fuzz/property.hpp"

inline std::string take_line(std::string& text) {
  const std::size_t end = std::min(text.find('\n'), text.size());
  std::string line = text.substr(0, end);
  text.erase(0, end + 1);
  return line;
}

/// False: the change was refused.
template <class Editor, class Change>
bool changed(Editor& editor, const Change& change) {
  const std::string before = editor.text();
  try {
    change();
    return true;
  } catch (const opshost::Error& error) {
    const auto codes = {"data.edit",      "data.unwritable",    "data.limit",
                        "usage.argument", "data.duplicate_key", "data.not_top_level"};
    holds(std::any_of(codes.begin(), codes.end(), [&](const char* code) { return error.code() == code; }),
          "a change is refused for one of these reasons");
    holds(editor.text() == before, "what is refused changes nothing");
    return false;
  }
}

/// Sets and deletes at one place. `key`: a name or path.
template <class Editor, class Key, class Value>
void edit_text(const std::string& text, const Key& key, const Value& value) {
  try {
    Editor editor(text, "");
    holds(editor.text() == text, "reading changes nothing");
    if (changed(editor, [&] { editor.set(key, value); })) {
      holds(editor.get(key) == value, "what is set is there");
      holds(Editor(editor.text(), "").get(key) == value, "the text has it, too");
    }
    if (changed(editor, [&] { editor.erase(key); })) {
      holds(!editor.get(key), "what is deleted is not there");
      holds(Editor(editor.text(), "").text() == editor.text(), "what is left is a document");
    }
  } catch (const opshost::Error&) {
    // The text, or what is asked for, is wrong.
  }
}
