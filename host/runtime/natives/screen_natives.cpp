// Values on a terminal, for stdlib's printer.
#include <unistd.h>

#include <algorithm>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/record_table.hpp"
#include "host/runtime/natives/shown_value.hpp"
#include "host/runtime/terminal/display_width.hpp"
#include "host/runtime/terminal/screen.hpp"

namespace opshost {
OPSHOST_ENUM(Style, "How a text looks on a terminal", (plain, "plain"), (strong, "strong"), (faint, "faint"),
             (good, "good"), (warning, "warning"), (bad, "bad"))
OPSHOST_RECORD(Screen, "The terminal that stdout leads to", (width, "columns"), (height, "lines"),
               (color, "false: NO_COLOR is set, or it has none"))
}  // namespace opshost

namespace opshost::lua {

namespace {

struct SafeLines {
  std::string text{};
  std::size_t left_out = 0;
};
OPSHOST_RECORD(SafeLines, "The lines of a text, safe for a terminal", (text, "the lines, each with its end"),
               (left_out, "number of lines that are missing at the end"))

std::optional<Screen> screen() { return screen_of(STDOUT_FILENO); }

/// The first `most` lines, without bytes that may begin a secret whose rest is left out; 0: all.
std::string_view first_lines(std::string_view text, std::size_t most) {
  if (most == 0 || text.empty()) return text;
  constexpr std::size_t kLongestLine = 4096;
  std::size_t end = 0;
  for (std::size_t line = 0; line < most && end < text.size(); ++line) {
    end = std::min(text.find('\n', end), text.size() - 1) + 1;
  }
  end = std::min(end, most * kLongestLine);
  if (end < text.size()) end -= begun_secret_at_end(text.substr(0, end));
  return text.substr(0, end);
}

/// Escapes all control characters but line ends, and replaces tabs by blanks, so that the text can be indented.
std::string safe_text(std::string_view text) {
  constexpr std::size_t kTab = 8;
  std::string safe;
  safe.reserve(text.size() + 1);
  std::size_t column = 0;
  std::size_t measured = 0;
  while (!text.empty()) {
    if (text.starts_with("\r\n")) text.remove_prefix(1);
    if (text.front() != '\n' && text.front() != '\t') {
      text.remove_prefix(append_printable(safe, text));
      continue;
    }
    column += display_width(std::string_view(safe).substr(measured));
    safe.append(text.front() == '\n' ? std::string(1, '\n') : std::string(kTab - column % kTab, ' '));
    column = text.front() == '\n' ? 0 : (column / kTab + 1) * kTab;
    measured = safe.size();
    text.remove_prefix(1);
  }
  if (!safe.empty() && !safe.ends_with('\n')) safe += '\n';
  return safe;
}

SafeLines safe_lines(const RawString& text, std::size_t most) {
  const auto shown = first_lines(text.text, most);
  const auto rest = text.text.substr(shown.size());
  SafeLines lines{.text = safe_text(redact(shown))};
  lines.left_out = static_cast<std::size_t>(std::count(rest.begin(), rest.end(), '\n'));
  if (!rest.empty() && rest.back() != '\n') ++lines.left_out;
  return lines;
}

std::string value_text(const RawValue& value) { return printable(ValueReader(value.state).read(value.index).text); }

/// The value of a record's field on one line.
std::string value_of_field(const RawValue& record, const RawValue& key) {
  lua_State* state = record.state;
  const auto name = name_at(state, key.index);
  Unit unit = Unit::none;
  if (const auto* type = record_of(state, record.index)) {
    for (const auto& field : type->fields) {
      if (field.name == name) unit = unit_of(field);
    }
  }
  lua_pushvalue(state, key.index);
  lua_rawget(state, record.index);
  auto shown = ValueReader(state).read_field(name, lua_gettop(state), unit);
  lua_pop(state, 1);
  return printable(shown.text);
}

std::string styled_text(const RawString& text, Style style) { return styled(text.text, style, true); }

std::size_t width_of(const RawString& text) { return display_width(text.text); }

bool is_item_stream(const RawValue& value) { return is_stream(value.state, value.index); }

}  // namespace

void declare_screen_natives(Module& natives) {
  natives.observe("screen", screen, {}, "The terminal; nil if stdout is none");
  natives.observe("safe_lines", safe_lines, {{"text"}, {"most"}}, "The lines of a text; `most` 0: all");
  natives.observe("value_text", value_text, {{"value"}}, "A value on one line");
  natives.observe("field_text", value_of_field, {{"record"}, {"key"}}, "The value of a record's field on one line");
  natives.observe("field_names", field_names, {{"record"}}, "Its keys, the most telling first");
  natives.observe("record_table", record_table, {{"records"}, {"options"}}, "Records as a table");
  natives.observe("styled", styled_text, {{"text"}, {"style"}}, "The text with colours");
  natives.observe("display_width", width_of, {{"text"}}, "The columns that a text takes");
  natives.observe("is_stream", is_item_stream, {{"value"}},
                  "True for a function that returns the next item of a stream");
}

}  // namespace opshost::lua
