#include "host/runtime/natives/record_table.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <unordered_set>

#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/natives/shown_value.hpp"
#include "host/runtime/terminal/table.hpp"

namespace opshost::lua {

namespace {

using Form = ShownValue::Form;

/// In front in tables that no declaration describes.
constexpr std::array<std::string_view, 6> kNames{"name", "id", "host", "item", "status", "state"};

/// A key of records, which is number `key` in a list on Lua's stack.
struct FieldKey {
  int key = 0;
  std::string name{};
  std::size_t place = 0;  ///< in the record's declaration, or in kNames
  Unit unit = Unit::none;
};

/// What the declared results say of a field by its name. Scripts copy such fields into tables of their own.
class DeclaredNames {
 public:
  struct About {
    std::size_t place = 0;  ///< the first one in any record
    bool is_time = false;   ///< in all of them
  };

  explicit DeclaredNames(const ModuleList& modules) {
    for (const auto* module : modules.declared()) {
      for (const auto& function : module->functions) note(function->result);
      for (const auto& handle : module->handles) {
        for (const auto& method : handle.methods) note(method->result);
      }
    }
  }
  [[nodiscard]] const About* find(const std::string& name) const {
    const auto known = names_.find(name);
    return known == names_.end() ? nullptr : &known->second;
  }

 private:
  void note(const Type* result) {
    while (result != nullptr && result->element != nullptr) result = result->element;
    if (result == nullptr || result->kind != Kind::record) return;
    for (std::size_t place = 0; place < result->fields.size(); ++place) {
      const auto& field = result->fields[place];
      const bool is_time = unit_of(field) == Unit::time;
      auto& about = names_.try_emplace(field.name, About{.place = place, .is_time = is_time}).first->second;
      about.place = std::min(about.place, place);
      about.is_time = about.is_time && is_time;
    }
  }

  std::map<std::string, About> names_;
};

/// Finds the keys of records in the list at index `keys`, which it fills.
class KeyFinder {
 public:
  KeyFinder(lua_State* state, int keys) : state_(state), keys_(keys) {}

  void look_at(int record) {
    for (lua_pushnil(state_); lua_next(state_, record) != 0; lua_pop(state_, 1)) note(lua_gettop(state_) - 1);
  }
  void note(int key) {
    // Equal strings of Lua have the same address.
    if (lua_type(state_, key) == LUA_TSTRING && !seen_.insert(lua_tostring(state_, key)).second) return;
    std::string name = name_at(state_, key);
    if (lua_type(state_, key) != LUA_TSTRING && !others_.insert(name).second) return;
    const int number = static_cast<int>(found_.size()) + 1;
    lua_pushvalue(state_, key);
    lua_rawseti(state_, keys_, number);
    found_.push_back({.key = number, .name = std::move(name)});
  }

  /// The most telling first. `type`: their record; nullptr: it is not declared.
  std::vector<FieldKey> sorted(const Type* type) && {
    type == nullptr ? place_by_name() : place_by(*type);
    std::sort(found_.begin(), found_.end(), [](const FieldKey& one, const FieldKey& other) {
      return one.place != other.place ? one.place < other.place : one.name < other.name;
    });
    return std::move(found_);
  }

 private:
  void place_by(const Type& type) {
    for (auto& field : found_) {
      const auto declared = std::find_if(type.fields.begin(), type.fields.end(),
                                         [&field](const Field& one) { return one.name == field.name; });
      field.place = static_cast<std::size_t>(declared - type.fields.begin());
      if (declared != type.fields.end()) field.unit = unit_of(*declared);
    }
  }
  void place_by_name() {
    constexpr std::size_t kLast = 1000;
    const DeclaredNames names(ModuleList::of(state_));
    for (auto& field : found_) {
      const auto* about = names.find(field.name);
      if (about != nullptr && about->is_time) field.unit = Unit::time;
      const auto* name = std::find(kNames.begin(), kNames.end(), field.name);
      field.place = name != kNames.end() ? static_cast<std::size_t>(name - kNames.begin())
                    : about != nullptr   ? kNames.size() + about->place
                                         : kLast;
    }
  }

  lua_State* state_;
  int keys_;
  std::vector<FieldKey> found_;
  std::unordered_set<const char*> seen_;
  std::unordered_set<std::string> others_;
};

/// "restart_count" as "RESTART COUNT"; a name with other letters stays, because capitals would hide how it is written.
std::string title_of(const std::string& name) {
  const auto is_simple = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_'; };
  if (!std::all_of(name.begin(), name.end(), is_simple)) return printable(name);
  std::string title = name;
  for (char& c : title) c = c == '_' ? ' ' : c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
  return title;
}

/// The cells of one field, and what they have in common.
struct ShownColumn {
  FieldKey field;
  std::vector<ShownValue> cells;
  Form form = Form::nothing;

  void add(ShownValue cell) {
    if (form == Form::nothing) {
      form = cell.form;
    } else if (cell.form != Form::nothing && cell.form != form) {
      form = std::max(without_digest(form), without_digest(cell.form));
    }
    cells.push_back(std::move(cell));
  }
  [[nodiscard]] bool is_same_as(const ShownColumn& other) const {
    return std::equal(cells.begin(), cells.end(), other.cells.begin(),
                      [](const ShownValue& one, const ShownValue& two) { return one.text == two.text; });
  }
  /// Names and numbers before what is nested, ids last.
  [[nodiscard]] int rank() const { return form == Form::digest ? 2 : form == Form::nested ? 1 : 0; }
  [[nodiscard]] std::size_t narrowest() const {
    constexpr std::size_t kReadable = 20;
    constexpr std::size_t kReadableTable = 40;
    constexpr std::size_t kDigits = 13;
    if (form == Form::fixed) return Table::kWhole;
    return form == Form::digest ? kDigits : form == Form::nested ? kReadableTable : kReadable;
  }

 private:
  static Form without_digest(Form form) { return form == Form::digest ? Form::text : form; }
};

class Columns {
 public:
  Columns(lua_State* state, int records, const RecordTableOptions& options)
      : state_(state), records_(records), options_(options) {
    const auto count = static_cast<std::int64_t>(lua_objlen(state, records));
    rows_ = static_cast<int>(options.most > 0 ? std::min(options.most, count) : count);
  }

  RecordTable table() {
    lua_createtable(state_, 16, 0);
    keys_ = lua_gettop(state_);
    for (auto& field : options_.columns.empty() ? found_fields() : asked_fields()) read(std::move(field));
    if (options_.columns.empty()) keep_telling();
    return written();
  }

 private:
  std::vector<FieldKey> found_fields() {
    KeyFinder finder(state_, keys_);
    const Type* type = nullptr;
    for (int row = 1; row <= rows_; ++row) {
      lua_rawgeti(state_, records_, row);
      if (row == 1) type = record_of(state_, lua_gettop(state_));
      finder.look_at(lua_gettop(state_));
      lua_pop(state_, 1);
    }
    return std::move(finder).sorted(type);
  }

  std::vector<FieldKey> asked_fields() {
    KeyFinder finder(state_, keys_);
    for (const auto& column : options_.columns) {
      lua_pushlstring(state_, column.data(), column.size());
      finder.note(lua_gettop(state_));
      lua_pop(state_, 1);
    }
    lua_rawgeti(state_, records_, 1);
    auto fields = std::move(finder).sorted(record_of(state_, lua_gettop(state_)));
    lua_pop(state_, 1);
    std::sort(fields.begin(), fields.end(),
              [](const FieldKey& one, const FieldKey& other) { return one.key < other.key; });
    return fields;
  }

  void read(FieldKey field) {
    ShownColumn column{.field = std::move(field), .cells = {}};
    column.cells.reserve(static_cast<std::size_t>(rows_));
    const auto& [number, name, place, unit] = column.field;
    const bool may_be_secret = is_secret_name(name);
    lua_rawgeti(state_, keys_, number);
    const int key = lua_gettop(state_);
    for (int row = 1; row <= rows_; ++row) {
      lua_rawgeti(state_, records_, row);
      lua_pushvalue(state_, key);
      lua_rawget(state_, -2);
      auto cell = may_be_secret ? reader_.read_field(name, key + 2, unit) : reader_.read(key + 2, unit);
      if (lua_isnil(state_, -1) && options_.of_query) cell = {.text = "NULL", .style = Style::faint};
      column.add(std::move(cell));
      lua_settop(state_, key);
    }
    lua_pop(state_, 1);
    columns_.push_back(std::move(column));
  }

  /// Leaves out empty columns, and a list of names that has only the name.
  void keep_telling() {
    std::stable_sort(columns_.begin(), columns_.end(),
                     [](const ShownColumn& one, const ShownColumn& other) { return one.rank() < other.rank(); });
    std::erase_if(columns_, [](const ShownColumn& column) { return column.form == Form::nothing; });
    if (columns_.empty()) return;
    const auto repeats = [this](const ShownColumn& column) {
      return column.form == Form::list && column.is_same_as(columns_.front());
    };
    columns_.erase(std::remove_if(columns_.begin() + 1, columns_.end(), repeats), columns_.end());
  }

  RecordTable written() {
    std::vector<Table::Column> titles;
    titles.reserve(columns_.size());
    for (const auto& column : columns_) {
      const auto& name = column.field.name;
      titles.push_back(
          {.title = options_.of_query ? printable(name) : title_of(name), .narrowest = column.narrowest()});
    }
    Table table(std::move(titles));
    for (std::size_t row = 0; row < static_cast<std::size_t>(rows_); ++row) {
      std::vector<Table::Cell> cells;
      cells.reserve(columns_.size());
      for (auto& column : columns_) {
        auto& cell = column.cells[row];
        if (column.form == Form::digest && cell.text.starts_with("sha256:")) cell.text.erase(0, 7);
        cells.emplace_back(std::move(cell.text), cell.style);
      }
      table.add_row(std::move(cells));
    }
    RecordTable result;
    for (const auto i : table.fit(static_cast<std::size_t>(options_.width))) {
      result.left_out.push_back(columns_[i].field.name);
    }
    result.text = table.text(options_.color);
    return result;
  }

  lua_State* state_;
  int records_;
  const RecordTableOptions& options_;
  int rows_ = 0;
  int keys_ = 0;
  ValueReader reader_{state_};
  std::vector<ShownColumn> columns_;
};

}  // namespace

RecordTable record_table(const RawValue& records, const RecordTableOptions& options) {
  return Columns(records.state, records.index, options).table();
}

OnStack field_names(const RawValue& record) {
  lua_State* state = record.state;
  lua_createtable(state, 8, 0);
  const int keys = lua_gettop(state);
  KeyFinder finder(state, keys);
  finder.look_at(record.index);
  const Type* type = record_of(state, record.index);
  const auto fields = std::move(finder).sorted(type);
  lua_createtable(state, static_cast<int>(fields.size()), 0);
  int place = 0;
  for (const auto& field : fields) {
    lua_rawgeti(state, keys, field.key);
    lua_rawseti(state, -2, ++place);
  }
  lua_remove(state, keys);
  return {};
}

}  // namespace opshost::lua
