#pragma once
// What the statements of a script do to a schema, as far as their text tells. Contacts no server.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/mysql/syntax/lexer.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::mysql::syntax {

enum class ActionKind : std::uint8_t {
  add_column,
  modify_column,
  change_column,
  rename_column,
  drop_column,
  set_default,
  drop_default,
  add_index,
  add_unique,
  add_primary_key,
  add_foreign_key,
  add_check,
  rename_index,
  drop_index,
  drop_primary_key,
  drop_foreign_key,
  drop_constraint,
  rename_table,
  convert_charset,
  default_charset,
  engine,
  table_option,
  partition,
  or_replace,
  like,
  select,
  on_duplicate_key_update,
  into,
  set_variable,
  call_function,
  other,
};
OPSHOST_ENUM(ActionKind, "One thing that a statement does", (add_column, "add_column"),
             (modify_column, "modify_column"), (change_column, "change_column"), (rename_column, "rename_column"),
             (drop_column, "drop_column"), (set_default, "set_default"), (drop_default, "drop_default"),
             (add_index, "add_index"), (add_unique, "add_unique"), (add_primary_key, "add_primary_key"),
             (add_foreign_key, "add_foreign_key"), (add_check, "add_check"), (rename_index, "rename_index"),
             (drop_index, "drop_index"), (drop_primary_key, "drop_primary_key"), (drop_foreign_key, "drop_foreign_key"),
             (drop_constraint, "drop_constraint"), (rename_table, "rename_table"), (convert_charset, "convert_charset"),
             (default_charset, "default_charset"), (engine, "engine"), (table_option, "table_option"),
             (partition, "partition"), (or_replace, "or_replace"), (like, "like"), (select, "select"),
             (on_duplicate_key_update, "on_duplicate_key_update"), (into, "into"), (set_variable, "set_variable"),
             (call_function, "call_function"), (other, "other"))

struct SchemaAction {
  ActionKind kind = ActionKind::other;
  std::optional<std::string> column{};
  std::optional<std::string> new_name{};
  std::optional<std::string> name{};
  std::vector<std::string> columns{};
  std::optional<std::string> type{};
  std::optional<std::int64_t> length{};
  std::optional<std::int64_t> scale{};
  std::optional<bool> is_unsigned{};
  std::vector<std::string> values{};
  std::optional<bool> nullable{};
  std::optional<std::string> default_value{};
  std::optional<bool> default_is_expression{};
  std::optional<bool> auto_increment{};
  std::optional<bool> generated{};
  std::optional<std::string> charset{};
  std::optional<std::string> collation{};
  std::optional<std::string> after{};
  std::optional<bool> first{};
  std::optional<bool> stored{};
  std::optional<bool> on_update{};
  std::optional<bool> zerofill{};
  std::optional<bool> invisible{};
  std::optional<bool> boolean{};
  std::optional<std::string> references{};

  bool operator==(const SchemaAction&) const = default;
};
OPSHOST_RECORD(
    SchemaAction, "One thing that a statement does to its object",
    (kind, "what it does; \"other\": `name` has its keywords"),
    (column, "the column, by its name before the statement"), (new_name, "the new name of the column, index or table"),
    (name, "name of the index, constraint, engine, table option, variable or called function"),
    (columns, "the columns of a new index or key"),
    (type,
     "the column's type as information_schema.columns has it in data_type: \"int\" for INTEGER. MariaDB stores "
     "\"json\" as longtext"),
    (length,
     "length in characters, bytes or digits, or the fractional seconds precision. Nil: the type has none. Integers "
     "have none either, because their display width changes nothing"),
    (scale, "digits after the point"), (is_unsigned, "nil: the type has no sign", named("unsigned")),
    (values, "values of ENUM or SET; the value of a table option"),
    (nullable,
     "nil: the statement does not specify it. For TIMESTAMP the server decides (explicit_defaults_for_timestamp)"),
    (default_value, "the default, without quotes; nil: none, or NULL", named("default")),
    (default_is_expression, "true: `default` is an expression, as the statement has it"),
    (auto_increment, "true: the column has AUTO_INCREMENT"), (generated, "true: it is a generated column"),
    (charset, "character set; nil: the table's, also for a column that had another one"),
    (collation, "collation; nil: that of the character set or table"), (after, "the column moves after this one"),
    (first, "true: the column moves to the front"), (stored, "true: it is a stored generated column"),
    (on_update, "true: the server sets the column to the time of each change of its row (ON UPDATE)"),
    (zerofill, "true: the column has ZEROFILL"), (invisible, "true: SELECT * leaves the column out"),
    (boolean, "true: the type is TINYINT(1) or BOOL, which clients such as Java's read as a boolean"),
    (references, "the table that a foreign key refers to: \"t\" or \"database.t\""))

struct SchemaChange {
  std::int64_t line = 0;
  std::string text{};
  std::string verb{};
  std::string object{};
  std::optional<std::string> database{};
  std::optional<std::string> name{};
  std::vector<SchemaAction> actions{};
  bool changes_rows = false;
  std::vector<std::string> skips{};
  std::optional<std::string> why{};

  bool operator==(const SchemaChange&) const = default;
};
OPSHOST_RECORD(
    SchemaChange, "What one statement does to one object", (line, "the line where the statement starts, from 1"),
    (text, "the statement without its delimiter"),
    (verb, "its first keyword, or the main one after WITH: \"ALTER\"; \"unknown\": it was not fully parsed, see `why`"),
    (object,
     "\"table\", \"temporary table\", \"index\", \"view\", \"trigger\", \"database\", \"user\", ...; for SET "
     "\"session\" or \"global\"; empty: none"),
    (database, "the database, if the statement names it"),
    (name, "the object's name; for an index that of its table; nil: none, or several"),
    (actions, "what it does, in order"),
    (changes_rows, "true: it may change or delete existing rows. Column types that convert values are in `actions`"),
    (skips,
     "comments like \"/*!50110\" whose text is left out here, as servers of other versions do. If that makes a "
     "difference, the statement is in the list once for each way to read it"),
    (why, "what cannot be determined from the text, or why the statement is unknown"))

/// One entry for each object of a statement, and for each way in which servers read its executable comments. Throws
/// SqlFault like split_script; a statement that is not understood to its last token is "unknown".
std::vector<SchemaChange> schema_changes(std::string_view script);

}  // namespace opshost::mysql::syntax
