// keepalived.conf. The first line of the input is a path with "/" between its steps, the second a value, the rest the
// file: what is set is there then, what is deleted is not, and whatever is refused leaves the text as it was.
#include <algorithm>
#include <optional>

#include "bindings/keepalived/editor.hpp"
#include "bindings/keepalived/meaning.hpp"
#include "host/runtime/base/error.hpp"
#include "tests/fuzz/property.hpp"

namespace {

using opshost::keepalived::Editor;
using opshost::keepalived::Path;

/// False: it was refused.
template <class Change>
bool changed(Editor& editor, const Change& change) {
  const std::string before = editor.text();
  try {
    change();
    return true;
  } catch (const opshost::Error& error) {
    holds(error.code() == "keepalived.edit" || error.code() == "usage.argument" || error.code() == "data.limit",
          "a change is refused for one of these reasons");
    holds(editor.text() == before, "what is refused changes nothing");
    return false;
  }
}

/// nullopt: the editor cannot tell, because a file is included.
std::optional<bool> is_there(const Editor& editor, const Path& path) {
  try {
    return editor.get(path).has_value();
  } catch (const opshost::Error& error) {
    holds(error.code() == "keepalived.edit", "a look is refused for this reason only");
    return std::nullopt;
  }
}

std::string take_line(std::string& text) {
  const std::size_t end = std::min(text.find('\n'), text.size());
  std::string line = text.substr(0, end);
  text.erase(0, end + 1);
  return line;
}

Path path_of(const std::string& line) {
  Path path;
  for (std::size_t begin = 0; begin <= line.size();) {
    const std::size_t end = std::min(line.find('/', begin), line.size());
    path.push_back(line.substr(begin, end - begin));
    begin = end + 1;
  }
  return path;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  std::string text = text_of(bytes, size);
  const Path path = path_of(take_line(text));
  const std::string value = take_line(text);
  const opshost::keepalived::ConfOptions options{.config_id = "a"};
  std::optional<Editor> editor;
  try {
    editor.emplace(text, options);
    (void)opshost::keepalived::read_configuration(text, options);
    (void)editor->masked();
  } catch (const opshost::Error& error) {
    holds(error.code() == "keepalived.syntax" || error.code() == "data.limit",
          "a text is refused for its syntax or size only");
    return 0;
  }
  if (changed(*editor, [&] { editor->set(path, value); })) {
    holds(is_there(*editor, path).value_or(false), "what is set is there");
  }
  if (changed(*editor, [&] { editor->erase(path); })) {
    holds(!is_there(*editor, path).value_or(false), "what is deleted is not there");
  }
  return 0;
}
