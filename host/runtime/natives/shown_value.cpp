#include "host/runtime/natives/shown_value.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "host/runtime/base/secrets/mask_watch.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/timestamp.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/int64.hpp"
#include "host/runtime/lua/markers.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/lua/value.hpp"
#include "host/runtime/terminal/human_text.hpp"
#include "host/runtime/terminal/transcript.hpp"

namespace opshost::lua {

namespace {

using Form = ShownValue::Form;

/// More than any line of a table shows.
constexpr std::size_t kLongest = 2000;
constexpr int kDeepest = 4;

constexpr const char* kHidden = "***";
constexpr const char* kCut = "\u2026";

/// The start of a long text. Its secrets are blanked first: half of one would not be recognized any more.
std::string start_of(std::string_view text) {
  if (text.size() <= kLongest) return std::string(text);
  std::string safe = redact(text);
  if (safe.size() <= kLongest) return safe;
  std::size_t end = kLongest;
  while (end > 0 && (static_cast<unsigned char>(safe[end]) & 0xC0U) == 0x80U) --end;  // not within a character
  safe.resize(end);
  return safe + kCut;
}

std::string amount_text(double number, Unit unit) {
  if (unit == Unit::time) {
    if (auto time = humanize_time(number)) return *std::move(time);
  }
  if (unit == Unit::duration) {
    if (const auto duration = seconds_to_duration(number)) return humanize_duration(*duration);
  }
  if (unit == Unit::size && number >= 0 && number < 0x1p63) return humanize_size(static_cast<std::uint64_t>(number));
  return number_text(number);
}

/// An id of a container or image, a checksum, a commit.
bool is_digest(std::string_view text) {
  constexpr std::size_t kFewestDigits = 40;
  if (text.starts_with("sha256:")) text.remove_prefix(7);
  return text.size() >= kFewestDigits && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string_view string_at(lua_State* state, int index) {
  std::size_t length = 0;
  const char* bytes = lua_tolstring(state, index, &length);
  return {bytes, length};
}

ShownValue shown_string(std::string_view text) {
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  if (text.empty()) return {};
  if (text == "0001-01-01T00:00:00Z") return {.text = "-"};  // Go's "never"
  if (const auto time = parse_timestamp(text)) {
    if (auto local = humanize_time(*time)) return {.text = *std::move(local), .form = Form::fixed};
  }
  return {.text = start_of(text), .form = is_digest(text) ? Form::digest : Form::text};
}

ShownValue shown_error(lua_State* state, int index) {
  const auto message = to_error(state, index).message();
  return {.text = start_of(message.substr(0, message.find('\n'))), .form = Form::text, .style = Style::bad};
}

}  // namespace

bool hides_field(std::string_view name, const Value& value) {
  const bool is_exact = MaskWatch::current() <= Masks::own_secrets;
  if ((is_exact && !is_transcribing()) || !is_secret_field(name, value)) return false;
  if (!is_exact) {
    MaskWatch::note_mask();
    return true;
  }
  // The record of an incident gets a copy of the output, in which no name is beside the value.
  const auto* text = value.get_if<std::string>();
  (void)plain_password(text != nullptr ? *text : describe(value), "a field");
  return false;
}

Unit unit_of(const Field& field) {
  const Type& type = field.type->kind == Kind::optional ? *field.type->element : *field.type;
  if (type.kind == Kind::duration) return Unit::duration;
  if (type.kind == Kind::size) return Unit::size;
  if (type.kind != Kind::number && type.kind != Kind::integer) return Unit::none;
  const auto says = [&field](std::string_view words) { return field.doc.contains(words); };
  if (says("in seconds since 1970")) return Unit::time;
  if (says("in seconds")) return Unit::duration;
  return field.doc.starts_with("bytes") || says("in bytes") || says("number of bytes") ? Unit::size : Unit::none;
}

std::optional<std::string> own_text(lua_State* state, int index) {
  if (luaL_getmetafield(state, index, "__tostring") == 0) return std::nullopt;
  lua_pushvalue(state, index);
  std::optional<std::string> text;
  if (lua_pcall(state, 1, 1, 0) == 0 && lua_type(state, -1) == LUA_TSTRING) text.emplace(string_at(state, -1));
  lua_pop(state, 1);
  if (text && text->ends_with('\n')) text->pop_back();
  return text;
}

std::string name_at(lua_State* state, int index) {
  return lua_type(state, index) == LUA_TSTRING ? std::string(string_at(state, index)) : key_text(state, index);
}

ShownValue ValueReader::read(int index, Unit unit) {
  switch (lua_type(state_, index)) {
    case LUA_TNIL:
      return {};
    case LUA_TBOOLEAN:
      return {.text = lua_toboolean(state_, index) != 0 ? "true" : "false", .form = Form::fixed};
    case LUA_TNUMBER:
      return {.text = amount_text(lua_tonumber(state_, index), unit), .form = Form::fixed};
    case LUA_TSTRING:
      return shown_string(string_at(state_, index));
    case LUA_TTABLE:
      return read_table(index);
    default: {
      if (is_null(state_, index)) return {.text = "-", .form = Form::nothing};
      if (double number = 0; to_exact_double(state_, index, number))
        return {.text = amount_text(number, unit), .form = Form::fixed};
      if (lua_type(state_, index) == LUA_TUSERDATA) {
        if (const auto text = own_text(state_, index)) return {.text = start_of(*text), .form = Form::text};
      }
      const auto value = value_from_lua(state_, index);
      const bool is_integer = value.get_if<std::int64_t>() != nullptr || value.get_if<std::uint64_t>() != nullptr;
      return {.text = describe(value), .form = is_integer ? Form::fixed : Form::text};
    }
  }
}

ShownValue ValueReader::read_field(const std::string& name, int index, Unit unit) {
  const int type = lua_type(state_, index);
  const bool may_hold_one = type == LUA_TSTRING || type == LUA_TNUMBER || type == kLuaCdata;
  if (may_hold_one && hides_field(name, value_from_lua(state_, index))) {
    return {.text = kHidden, .form = Form::fixed};
  }
  return read(index, unit);
}

ShownValue ValueReader::read_table(int index) {
  if (is_error(state_, index)) return shown_error(state_, index);
  if (auto text = own_text(state_, index)) return {.text = start_of(*text), .form = Form::text};
  ShownValue shown{.form = Form::list};
  if (!append_table(shown.text, index, 0)) shown.text += kCut;
  if (shown.text.empty()) return {};
  // The first element tells it: lists have elements of one kind.
  lua_pushnil(state_);
  if (lua_next(state_, index) == 0) return shown;
  if (lua_type(state_, -2) != LUA_TNUMBER || lua_type(state_, -1) == LUA_TTABLE) shown.form = Form::nested;
  lua_pop(state_, 2);
  return shown;
}

bool ValueReader::append_table(std::string& text, int index, int depth) {
  if (depth > kDeepest || lua_checkstack(state_, 8) == 0) {
    text += kCut;
    return true;
  }
  lay_open(state_, index);
  const auto count = static_cast<int>(lua_objlen(state_, index));
  for (int i = 1; i <= count; ++i) {
    if (text.size() > kLongest) return false;
    if (i > 1) text += ", ";
    lua_rawgeti(state_, index, i);
    append_element(text, lua_gettop(state_), depth);
    lua_pop(state_, 1);
  }
  return append_named(text, index, depth);
}

bool ValueReader::append_named(std::string& text, int index, int depth) {
  const auto count = static_cast<double>(lua_objlen(state_, index));
  std::vector<std::string> fields;
  std::size_t length = text.size();
  for (lua_pushnil(state_); lua_next(state_, index) != 0; lua_pop(state_, 1)) {
    const int value = lua_gettop(state_);
    const bool is_element = lua_type(state_, value - 1) == LUA_TNUMBER && lua_tonumber(state_, value - 1) >= 1 &&
                            lua_tonumber(state_, value - 1) <= count;
    if (is_element) continue;
    std::string field = name_at(state_, value - 1) + "=";
    if (names_secret(value - 1) && !lua_istable(state_, value)) {
      field += read_field(field.substr(0, field.size() - 1), value).text;
    } else {
      append_element(field, value, depth);
    }
    length += field.size();
    fields.push_back(std::move(field));
    if (length > 2 * kLongest) {
      lua_pop(state_, 2);
      break;
    }
  }
  // Lua's order depends on hashes.
  std::sort(fields.begin(), fields.end());
  for (const auto& field : fields) text.append(text.empty() || text.ends_with('{') ? "" : ", ").append(field);
  return length <= 2 * kLongest;
}

void ValueReader::append_element(std::string& text, int index, int depth) {
  if (lua_type(state_, index) != LUA_TTABLE || is_error(state_, index)) {
    text += read(index).text;
  } else if (const auto own = own_text(state_, index)) {
    text += start_of(*own);
  } else {
    text += '{';
    if (!append_table(text, index, depth + 1)) text += kCut;
    text += '}';
  }
}

bool ValueReader::names_secret(int index) {
  if (lua_type(state_, index) != LUA_TSTRING) return false;
  const auto [known, added] = secret_names_.try_emplace(lua_tostring(state_, index));
  if (added) known->second = is_secret_name(string_at(state_, index));
  return known->second;
}

}  // namespace opshost::lua
