// Text and terminal functions of the runtime, for the front end.
#include <unistd.h>

#include "host/cli/natives/certificate.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/color.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/timestamp.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/terminal/display_width.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/prompt.hpp"
#include "host/runtime/terminal/table.hpp"

namespace opshost::cli {

namespace {

template <auto Function>
auto on_text(const std::string& text) {
  return Function(text);
}

std::string json_of(const Any& value) { return json_text(value); }
std::string short_value(const Any& value) { return describe(value); }
std::string shortened_to(const std::string& text, std::size_t columns) { return shorten(text, columns); }
void write_unredacted(const std::string& text) { standard_output().write_verbatim(text); }
std::size_t output_width() { return terminal_width(STDOUT_FILENO); }

std::optional<bool> ask_yes_or_no(const std::string& question) {
  standard_output().flush();
  return confirm(question);
}

std::string sha256_base64(const std::string& text) { return base64_encoded(Sha256().add(text).bytes()); }

std::optional<std::size_t> secret_in_lua(const std::string& text) {
  const auto found = find_secret_values(text, TextKind::lua);
  return found.empty() ? std::nullopt : std::optional(found.front().begin + 1);
}

Any fitted_table(const std::vector<Any>& columns, const std::vector<std::vector<Any>>& rows,
                 std::optional<std::size_t> width) {
  constexpr std::size_t kNarrowest = 8;
  std::vector<Table::Column> heads;
  heads.reserve(columns.size());
  for (const auto& column : columns) {
    heads.push_back({.title = text_field(column, "title"),
                     .align = column.field("left") == nullptr ? Table::Align::automatic : Table::Align::left,
                     .narrowest = column.field("shrinks") == nullptr ? Table::kWhole : kNarrowest});
  }
  Table table(heads);
  for (const auto& row : rows) {
    std::vector<Table::Cell> cells;
    for (const auto& cell : row) {
      const auto* text = cell.get_if<std::string>();
      cells.push_back(text != nullptr ? Table::Cell(*text) : Table::Cell(text_field(cell, "warning"), Style::warning));
    }
    table.add_row(std::move(cells));
  }
  auto left_out = width ? list_of(table.fit(*width), [&heads](std::size_t i) { return heads[i].title; }) : ValueList();
  return ValueMap{{"text", table.text(wants_color(STDOUT_FILENO))}, {"left_out", std::move(left_out)}};
}

}  // namespace

void declare_formatting(lua::Module& natives) {
  natives.observe("shell_word", on_text<shell_word>, {{"text"}}, "The text quoted for a shell, if necessary");
  natives.observe("without_credentials", on_text<without_credentials>, {{"line"}}, "Hide what may be a password");
  natives.observe("parse_timestamp", on_text<parse_timestamp>, {{"text"}}, "RFC 3339 as seconds since 1970, or nil");
  natives.observe("parse_duration", on_text<parse_duration>, {{"text"}}, "Seconds, or nil");
  natives.observe("human_duration", humanize_duration, {{"duration"}}, "A rounded duration");
  natives.observe("json_text", json_of, {{"value"}}, "JSON on one line");
  natives.observe("short_value", short_value, {{"value"}}, "The value in Lua syntax, without long texts");
  natives.observe("shorten", shortened_to, {{"text"}, {"columns"}}, "Cut a text, with an ellipsis at its end");
  natives.observe("sha256_base64", sha256_base64, {{"text"}}, "The digest for a Content-Security-Policy");
  natives.observe("read_certificate", read_certificate, {{"der"}}, "{expires, subject, names}; nil: it is none");
  natives.observe("secret_in_lua", secret_in_lua, {{"text"}}, "The position of the first secret in Lua source");
  natives.observe("write_verbatim", write_unredacted, {{"text"}}, "Write to stdout without redaction");
  natives.observe("output_width", output_width, {}, "The columns of stdout");
  natives.observe("ask_yes_or_no", ask_yes_or_no, {{"question"}}, "Ask at the terminal; nil: there is none");
  natives.observe("fitted_table", fitted_table, {{"columns"}, {"rows"}, {"width"}},
                  "{text, left_out}. A column is {title, left, shrinks}, a cell a text or {warning = text}");
}

}  // namespace opshost::cli
