#include <algorithm>
#include <array>
#include <utility>

#include "bindings/mysql/syntax/alter_table.hpp"
#include "bindings/mysql/syntax/statement_changes.hpp"
#include "bindings/mysql/syntax/table_elements.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::mysql::syntax {

namespace {

constexpr const char* kBodyNotRead = "its body was not read";
constexpr const char* kOnlyBeginRead = "only its first words were read";

class SchemaReader {
 public:
  SchemaReader(TokenReader& reader, SchemaChange change, std::vector<SchemaChange>& changes)
      : reader_(reader), change_(std::move(change)), changes_(changes) {}

  void read() {
    if (reader_.take("CREATE")) return read_create();
    if (reader_.take("ALTER")) return read_alter();
    if (reader_.take("DROP")) return read_drop();
    if (reader_.take("RENAME")) return read_rename();
    reader_.expect("TRUNCATE");
    reader_.take("TABLE");
    change_.object = "table";
    change_.changes_rows = true;
    take_name();
    skip_wait();
    finish();
  }

 private:
  void finish() {
    reader_.expect_end();
    changes_.push_back(change_);
  }

  void set_name(ObjectName name) {
    change_.database = std::move(name.database);
    change_.name = std::move(name.name);
  }
  void take_name() { set_name(reader_.object_name()); }

  void take_database() {
    change_.object = "database";
    change_.database = reader_.name();
    change_.name = change_.database;
  }

  /// MariaDB: how long to wait for a lock.
  void skip_wait() {
    if (reader_.take("WAIT")) reader_.integer();
    reader_.take("NOWAIT");
  }

  // CREATE ------------------------------------------------------------------------------------------------------------

  void read_create() {
    const bool replaces = reader_.take({"OR", "REPLACE"});
    if (replaces) change_.actions.push_back({.kind = ActionKind::or_replace});
    while (skip_modifier()) continue;
    const bool temporary = reader_.take("TEMPORARY");
    if (reader_.take("TABLE")) {
      change_.changes_rows = replaces && !temporary;
      return create_table(temporary ? "temporary table" : "table");
    }
    if (reader_.take({"UNIQUE", "INDEX"})) return create_index(ActionKind::add_unique);
    reader_.take_any({"FULLTEXT", "SPATIAL", "VECTOR"});
    if (reader_.take("INDEX")) return create_index(ActionKind::add_index);
    if (reader_.take_any({"DATABASE", "SCHEMA"})) {
      reader_.take({"IF", "NOT", "EXISTS"});
      take_database();
      return read_database_options();
    }
    read_program();
  }

  /// What stands between CREATE or ALTER and the kind of a view or a stored program.
  bool skip_modifier() {
    if (reader_.take("DEFINER")) {
      reader_.expect_symbol('=');
      reader_.step();
      if (reader_.at_symbol('(')) reader_.parenthesis();
      if (reader_.at_kind(TokenKind::variable)) reader_.step();  // @host
      return true;
    }
    if (reader_.take("ALGORITHM")) {
      reader_.expect_symbol('=');
      reader_.word();
      return true;
    }
    if (reader_.take({"SQL", "SECURITY"})) {
      reader_.word();
      return true;
    }
    return reader_.take("AGGREGATE");
  }

  void create_table(const char* object) {
    change_.object = object;
    reader_.take({"IF", "NOT", "EXISTS"});
    take_name();
    const bool has_list = reader_.at_symbol('(') && !at_select(1);
    if (has_list) reader_.step();
    if (reader_.take("LIKE")) {
      change_.actions.push_back({.kind = ActionKind::like, .name = reader_.object_name().text()});
      if (has_list) reader_.expect_symbol(')');
      return finish();
    }
    if (has_list) read_elements(reader_, change_.actions);
    while (read_table_option(reader_, change_.actions)) reader_.take_symbol(',');
    if (reader_.at({"PARTITION", "BY"})) {
      change_.actions.push_back({.kind = ActionKind::partition, .name = "PARTITION BY"});
      while (!reader_.at_end() && !at_select(0)) reader_.skip();
    }
    apply_primary_keys(change_.actions);
    if (!reader_.at_end()) read_select();
    finish();
  }

  /// True if a query begins there, or the words that may stand before it.
  [[nodiscard]] bool at_select(std::size_t ahead) {
    const std::size_t begin = reader_.position();
    for (std::size_t i = 0; i < ahead; ++i) reader_.step();
    const bool found = reader_.at_any({"SELECT", "WITH", "AS", "IGNORE", "REPLACE", "TABLE", "VALUES"});
    reader_.move_to(begin);
    return found;
  }

  void read_select() {
    reader_.take_any({"IGNORE", "REPLACE"});
    reader_.take("AS");
    const bool nested = reader_.at_symbol('(');
    if (!nested && !reader_.at_any({"SELECT", "WITH", "TABLE", "VALUES"})) reader_.fail();
    change_.actions.push_back({.kind = ActionKind::select});
    read_expressions(reader_, false, change_);
  }

  void create_index(ActionKind kind) {
    reader_.take({"IF", "NOT", "EXISTS"});
    SchemaAction index{.kind = kind, .name = reader_.name()};
    change_.object = "index";
    if (reader_.take("USING")) reader_.word();
    reader_.expect("ON");
    take_name();
    skip_wait();
    read_index_columns(reader_, std::move(index), change_.actions);
    while (skip_method(reader_)) continue;
    finish();
  }

  void read_database_options() {
    while (!reader_.at_end()) {
      if (read_default_charset(reader_, change_.actions)) continue;
      reader_.take("DEFAULT");
      if (!reader_.take_any({"ENCRYPTION", "COMMENT"})) reader_.fail();
      reader_.take_symbol('=');
      reader_.string();
    }
    finish();
  }

  /// A view, a stored program, a user, ...: the verb, the object and its name.
  void read_program() {
    change_.object = lower_case(reader_.word());
    if (!is_program()) {
      skip_rest(reader_, kOnlyBeginRead, change_);
      return finish();
    }
    if (!reader_.take({"IF", "NOT", "EXISTS"})) reader_.take({"IF", "EXISTS"});
    take_name();
    skip_rest(reader_, kBodyNotRead, change_);
    finish();
  }

  [[nodiscard]] bool is_program() const {
    for (const char* object : {"view", "trigger", "procedure", "function", "event", "sequence"}) {
      if (change_.object == object) return true;
    }
    return false;
  }

  // ALTER, DROP, RENAME -----------------------------------------------------------------------------------------------

  void read_alter() {
    while (skip_modifier()) continue;
    reader_.take("ONLINE");
    // It deletes rows that are twice in a new key, and shortens values that do not fit.
    const bool ignores = reader_.take("IGNORE");
    if (ignores) change_.actions.push_back({.name = "IGNORE"});
    if (reader_.take("TABLE")) {
      change_.object = "table";
      reader_.take({"IF", "EXISTS"});
      take_name();
      skip_wait();
      read_alterations(reader_, change_.actions);
      change_.changes_rows = ignores || loses_rows();
      return finish();
    }
    if (!reader_.take_any({"DATABASE", "SCHEMA"})) return read_program();
    if (reader_.at_any({"DEFAULT", "CHARACTER", "CHARSET", "COLLATE", "ENCRYPTION", "COMMENT"})) {
      change_.object = "database";  // the one of the session
    } else {
      take_database();
    }
    read_database_options();
  }

  /// Some changes of partitions and tablespaces delete rows, or replace them.
  [[nodiscard]] bool loses_rows() const {
    return std::ranges::any_of(change_.actions, [](const SchemaAction& action) {
      if (action.kind != ActionKind::partition && action.kind != ActionKind::other) return false;
      const std::string verb = action.name->substr(0, action.name->find(' '));
      if (action.kind == ActionKind::other) return verb == "DISCARD" || verb == "IMPORT";
      constexpr std::array kLosing = {"CONVERT", "DISCARD", "DROP", "EXCHANGE", "IMPORT", "TRUNCATE"};
      return std::ranges::contains(kLosing, verb);
    });
  }

  void read_drop() {
    const bool temporary = reader_.take("TEMPORARY");
    if (reader_.take_any({"TABLE", "TABLES"})) {
      change_.changes_rows = !temporary;
      return drop_all(temporary ? "temporary table" : "table");
    }
    if (reader_.take("VIEW")) return drop_all("view");
    if (reader_.take("INDEX")) return drop_index();
    if (reader_.take_any({"DATABASE", "SCHEMA"})) {
      reader_.take({"IF", "EXISTS"});
      take_database();
      change_.changes_rows = true;
      return finish();
    }
    read_program();
  }

  void drop_all(const char* object) {
    change_.object = object;
    reader_.take({"IF", "EXISTS"});
    std::vector<ObjectName> names;
    do {
      names.push_back(reader_.object_name());
    } while (reader_.take_symbol(','));
    skip_wait();
    reader_.take_any({"RESTRICT", "CASCADE"});
    for (ObjectName& name : names) {
      set_name(std::move(name));
      finish();
    }
  }

  void drop_index() {
    reader_.take({"IF", "EXISTS"});
    change_.object = "index";
    change_.actions.push_back({.kind = ActionKind::drop_index, .name = reader_.name()});
    reader_.expect("ON");
    take_name();
    skip_wait();
    while (skip_method(reader_)) continue;
    finish();
  }

  void read_rename() {
    if (!reader_.take_any({"TABLE", "TABLES"})) return read_program();
    change_.object = "table";
    reader_.take({"IF", "EXISTS"});
    std::vector<std::pair<ObjectName, ObjectName>> names;
    do {
      ObjectName old_name = reader_.object_name();
      skip_wait();
      reader_.expect("TO");
      names.emplace_back(std::move(old_name), reader_.object_name());
    } while (reader_.take_symbol(','));
    for (auto& [old_name, new_name] : names) {
      set_name(std::move(old_name));
      change_.actions.clear();
      change_.actions.push_back({.kind = ActionKind::rename_table, .new_name = new_name.text()});
      finish();
    }
  }

  TokenReader& reader_;
  SchemaChange change_;
  std::vector<SchemaChange>& changes_;
};

}  // namespace

void read_schema_statement(TokenReader& reader, SchemaChange change, std::vector<SchemaChange>& changes) {
  SchemaReader(reader, std::move(change), changes).read();
}

}  // namespace opshost::mysql::syntax
