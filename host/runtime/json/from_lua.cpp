#include "host/runtime/json/from_lua.hpp"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/json_string.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/callable.hpp"
#include "host/runtime/json/text_writer.hpp"
#include "host/runtime/lua/int64.hpp"
#include "host/runtime/lua/markers.hpp"
#include "host/runtime/lua/returned_lists.hpp"
#include "host/runtime/lua/unknown.hpp"

namespace opshost::json {

namespace {

constexpr std::size_t kDeepest = 500;
/// Stack slots for each table, beside its kept values. Lua allows 8000 slots in one call.
constexpr int kStackRoom = 8;
/// Maximum number of kept values; further ones are read from the table again.
constexpr int kMostKept = 3000;

class Writer {
 public:
  Writer(lua_State* state, const WriteOptions& options) : state_(state), options_(options) {}

  std::string take() && { return std::move(json_); }

  void value(int index) {
    switch (lua_type(state_, index)) {
      case LUA_TSTRING:
        return string(string_at(index));
      case LUA_TNUMBER:
        return number(lua_tonumber(state_, index));
      case LUA_TBOOLEAN:
        json_ += lua_toboolean(state_, index) != 0 ? "true" : "false";
        return;
      case LUA_TTABLE:
        return table(index);
      case LUA_TNIL:
        json_ += "null";
        return;
      default:
        return special(index);
    }
  }

 private:
  /// The path from the root to the current value, for messages.
  struct Step {
    const void* table;
    std::string_view name;  ///< the object's field, else empty
    std::size_t position;   ///< the list's element, from 1
  };

  struct Field {
    std::string_view name;  ///< owned by the table
    std::uint64_t begin;    ///< first bytes of the name, for fast comparison
    int value;              ///< its slot on the stack; 0: not kept

    friend bool operator<(const Field& one, const Field& other) {
      return one.begin != other.begin ? one.begin < other.begin : one.name < other.name;
    }
  };

  /// The first eight bytes in big-endian order, so that the numbers compare like the texts.
  static std::uint64_t begin_of(std::string_view name) {
    std::uint64_t begin = 0;
    for (std::size_t i = 0; i < 8; ++i)
      begin = begin << 8U | (i < name.size() ? static_cast<unsigned char>(name[i]) : 0U);
    return begin;
  }

  std::string_view string_at(int index) {
    std::size_t length = 0;
    const char* text = lua_tolstring(state_, index, &length);
    return {text, length};
  }

  void string(std::string_view text) {
    if (is_plain_json_string(text)) return append_plain_json_string(json_, text);
    if (options_.bytes == Bytes::refuse) {
      const std::size_t bad = find_ill_formed(text);
      if (bad != std::string_view::npos) {
        refuse("byte " + std::to_string(bad + 1) +
               " of the text is not UTF-8, which JSON requires; bytes = " + "\"raw\" writes it unchanged");
      }
    }
    append_json_bytes(json_, text);
  }

  void number(double number) {
    if (!std::isfinite(number)) refuse("JSON cannot represent " + describe(Value(number)));
    append_number(json_, number);
  }

  void special(int index) {
    if (lua::is_null(state_, index)) {
      json_ += "null";
      return;
    }
    if (const auto digits = lua::int64_text(state_, index); !digits.empty()) {
      json_ += digits;
      return;
    }
    if (std::string label; lua::is_unknown(state_, index, &label)) throw lua::PlanUnknown(label);
    Secret secret;
    if (lua::Mismatch ignored; lua::read_secret(state_, index, secret, ignored)) {
      if (options_.reveals_secrets) return string(secret.reveal());
      refuse(
          "JSON cannot represent a Secret; use the filter to_json of ops.template.render, which returns a secret text");
    }
    refuse("JSON cannot represent a " + lua::describe_value(state_, index));
  }

  void table(int index) {
    const void* self = lua_topointer(state_, index);
    enter(self);
    lua::lay_open(state_, index);
    const std::size_t count = lua_objlen(state_, index);
    const int top = lua_gettop(state_);
    const std::size_t first = fields_.size();
    const std::size_t others = collect_fields(index, count);
    if (count > 0 || (others == 0 && (lua::is_marked_list(state_, index) || lua::is_returned_list(state_, index)))) {
      if (others > 0) refuse_mixture(first);
      list(index, count);
    } else {
      object(index, first);
    }
    fields_.resize(first);
    lua_settop(state_, top);
    way_.pop_back();
  }

  void enter(const void* table) {
    const bool inside = std::any_of(way_.begin(), way_.end(), [&](const Step& step) { return step.table == table; });
    if (inside) throw Error("data.limit", where() + " contains itself; JSON has no references");
    if (way_.size() >= kDeepest) {
      throw Error("data.limit", where() + " is nested deeper than " + std::to_string(kDeepest) + " levels");
    }
    luaL_checkstack(state_, kStackRoom, "nested too deeply for Lua's stack");
    way_.push_back({.table = table, .name = {}, .position = 0});
  }

  /// Appends the table's fields to fields_. Returns the number of keys that are not positions in a list of `count`
  /// elements.
  std::size_t collect_fields(int index, std::size_t count) {
    std::size_t others = 0;
    lua_pushnil(state_);
    while (lua_next(state_, index) != 0) {
      const int key = lua_gettop(state_) - 1;
      if (lua_type(state_, key) == LUA_TSTRING) {
        ++others;
        add_field(key);
        continue;
      }
      refuse_position(key, count);
      lua_pop(state_, 1);
    }
    return others;
  }

  /// The name is at `key`, its value above it. Keeps the value on the stack if there is room, and moves the name to the
  /// top.
  void add_field(int key) {
    const bool keeps = key < kMostKept && lua_checkstack(state_, kStackRoom) != 0;
    const std::string_view name = string_at(key);
    fields_.push_back({.name = name, .begin = begin_of(name), .value = keeps ? key + 1 : 0});
    if (keeps) {
      lua_pushvalue(state_, key);
    } else {
      lua_settop(state_, key);
    }
  }

  void refuse_position(int key, std::size_t count) {
    const double position = lua_type(state_, key) == LUA_TNUMBER ? lua_tonumber(state_, key) : 0;
    if (position >= 1 && position <= static_cast<double>(count) &&
        static_cast<double>(static_cast<std::size_t>(position)) == position) {
      return;
    }
    const std::string shown = lua::describe_value(state_, key);
    refuse("its key is the " + shown + "; JSON's keys are strings, and a list begins at 1 and has no holes");
  }

  void refuse_mixture(std::size_t first) {
    refuse("it is a list that also has the name " + describe(Value(std::string(fields_[first].name))) +
           "; JSON has lists or objects");
  }

  void list(int index, std::size_t count) {
    json_ += '[';
    for (std::size_t i = 1; i <= count; ++i) {
      way_.back().position = i;
      if (i > 1) json_ += ',';
      new_line();
      lua_rawgeti(state_, index, static_cast<int>(i));
      if (lua_isnil(state_, -1)) refuse("there is a hole in the list");
      value(lua_gettop(state_));
      lua_pop(state_, 1);
    }
    close(count > 0, ']');
  }

  void object(int index, std::size_t first) {
    std::sort(fields_.begin() + static_cast<std::ptrdiff_t>(first), fields_.end());
    const std::size_t end = fields_.size();
    json_ += '{';
    for (std::size_t i = first; i < end; ++i) {
      const Field field = fields_[i];
      way_.back().name = field.name;
      if (i > first) json_ += ',';
      new_line();
      string(field.name);
      json_ += options_.indent > 0 ? ": " : ":";
      if (field.value > 0) {
        value(field.value);
        continue;
      }
      lua_pushlstring(state_, field.name.data(), field.name.size());
      lua_rawget(state_, index);
      value(lua_gettop(state_));
      lua_pop(state_, 1);
    }
    close(end > first, '}');
  }

  void new_line() {
    if (options_.indent == 0) return;
    json_ += '\n';
    json_.append(way_.size() * options_.indent, ' ');
  }

  void close(bool has_content, char bracket) {
    if (has_content && options_.indent > 0) {
      json_ += '\n';
      json_.append((way_.size() - 1) * options_.indent, ' ');
    }
    json_ += bracket;
  }

  [[nodiscard]] std::string where() const {
    lua::Mismatch path;
    for (const auto& step : std::views::reverse(way_)) {
      if (step.position > 0) {
        path.enter("[" + std::to_string(step.position) + "]");
      } else if (!step.name.empty()) {
        path.enter_key(step.name);
      }
    }
    return path.path.empty() ? "the value" : path.path;
  }

  [[noreturn]] void refuse(const std::string& problem) const {
    throw Error("data.unwritable", where() + ": " + problem);
  }

  lua_State* state_;
  const WriteOptions& options_;
  std::string json_;
  std::vector<Step> way_;
  std::vector<Field> fields_;  ///< fields of all open objects, innermost last
};

}  // namespace

std::string write_json(lua_State* state, int index, const WriteOptions& options) {
  Writer writer(state, options);
  writer.value(index);
  return std::move(writer).take();
}

}  // namespace opshost::json
