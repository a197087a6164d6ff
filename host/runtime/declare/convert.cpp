#include "host/runtime/declare/convert.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <utility>

#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/handle.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/scope.hpp"
#include "host/runtime/lua/context.hpp"
#include "host/runtime/lua/int64.hpp"
#include "host/runtime/lua/markers.hpp"
#include "host/runtime/lua/shell_line.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost::lua {

namespace {

/// Fails for whole numbers that Lua may have rounded.
bool lost_digits(lua_State* state, int index, Mismatch& mismatch) {
  mismatch.expected =
      "integer; write one beyond 2^53 as ops.int64 \"DIGITS\", because a Lua number loses its last digits";
  mismatch.got = describe_value(state, index);
  return false;
}

bool out_of_range(lua_State* state, int index, std::string low, std::string high, Mismatch& mismatch) {
  mismatch.expected = "integer from " + std::move(low) + " to " + std::move(high);
  mismatch.got = describe_value(state, index);
  return false;
}

/// The registry slot of a callback, freed with its last copy.
class RegistrySlot {
 public:
  RegistrySlot(lua_State* main, std::weak_ptr<const bool> alive, int reference)
      : main_(main), alive_(std::move(alive)), reference_(reference) {}
  RegistrySlot(const RegistrySlot&) = delete;
  RegistrySlot& operator=(const RegistrySlot&) = delete;
  ~RegistrySlot() {
    if (!alive_.expired()) luaL_unref(main_, LUA_REGISTRYINDEX, reference_);
  }

 private:
  lua_State* main_;
  std::weak_ptr<const bool> alive_;
  int reference_;
};

/// Hides the value: `string "abc"` -> `string ***`, `number 5` -> `number ***`. A type alone is kept.
std::string without_value(const std::string& got) {
  for (const std::string type : {"string ", "number "}) {
    if (got.starts_with(type)) return type + "***";
  }
  return got;
}

/// Registers a secret that was given as plain text, because the script may also log it or use it in commands.
void blank_from_now_on(lua_State* state, int index) {
  if (is_int64(state, index)) (void)plain_password(int64_text(state, index), "the script");
  if (lua_type(state, index) != LUA_TSTRING && lua_type(state, index) != LUA_TNUMBER) return;
  lua_pushvalue(state, index);  // a copy, because lua_tolstring converts a number in place
  std::size_t length = 0;
  const char* text = lua_tolstring(state, -1, &length);
  (void)plain_password({text, length}, "the script");
  lua_pop(state, 1);
}

/// The value on top as an argument of a command. nullopt: it is no number, or Lua may have rounded it.
std::optional<std::string> number_as_argument(lua_State* state) {
  constexpr double kLargestExact = 9007199254740992.0;
  if (auto digits = int64_text(state, lua_gettop(state)); !digits.empty()) return digits;
  const double number = lua_type(state, -1) == LUA_TNUMBER ? lua_tonumber(state, -1) : kLargestExact;
  if (std::isnan(number) || std::abs(number) >= kLargestExact) return std::nullopt;
  std::array<char, 64> digits{};
  const auto [end, failure] = std::to_chars(digits.begin(), digits.end(), number + 0.0, std::chars_format::fixed);
  return failure == std::errc() ? std::optional(std::string(digits.data(), end)) : std::nullopt;
}

/// Puts a copy of the argv into its slot of the stack, with texts in place of numbers. So plans, journals and masks see
/// what the program gets, and the script's table stays as it is.
void spell_out_numbers(lua_State* state, int index) {
  const int slot = index < 0 ? lua_gettop(state) + 1 + index : index;
  if (lua_checkstack(state, 4) == 0) return;
  bool is_copy = false;
  for (int position = 2; position <= static_cast<int>(lua_objlen(state, slot)); ++position) {
    lua_rawgeti(state, slot, position);
    const auto text = number_as_argument(state);
    lua_pop(state, 1);
    if (!text) continue;
    if (!std::exchange(is_copy, true)) {
      lua_newtable(state);
      for (lua_pushnil(state); lua_next(state, slot) != 0; lua_rawset(state, -4)) {
        lua_pushvalue(state, -2);
        lua_insert(state, -2);
      }
      lua_replace(state, slot);
    }
    lua_pushlstring(state, text->data(), text->size());
    lua_rawseti(state, slot, position);
  }
}

}  // namespace

void Mismatch::enter_key(std::string_view key) {
  is_secret = is_secret || is_secret_name(key);
  // Reuse describe()'s rule for keys: {PATH = ...} or {["a b"] = ...}.
  const auto shown = describe(Value(ValueMap{{std::string(key), true}}));
  const auto segment = std::string_view(shown).substr(1, shown.rfind(" = ") - 1);
  enter(segment);
}

std::string Mismatch::text(std::string_view name) const {
  if (!problem.empty()) return problem;
  const bool hides = is_secret || is_secret_name(name);
  return "expected " + expected + ", got " + (hides ? without_value(got) : got);
}

void Mismatch::enter(std::string_view segment) {
  is_secret = is_secret || is_secret_name(segment);
  std::string whole(segment);
  if (!path.empty()) whole += (path.front() == '[' ? "" : ".") + path;
  path = std::move(whole);
}

bool read_any(lua_State* state, int index, Any& out, Mismatch& mismatch) {
  const bool whole = whole_value_from_lua(state, index, out);
  if (!whole) mismatch.problem = "the table contains itself, is nested too deeply or has more than a million values";
  return whole;
}

bool wrong_type(lua_State* state, int index, std::string expected, Mismatch& mismatch) {
  mismatch.expected = std::move(expected);
  mismatch.plan_unknown = lua_type(state, index) == kLuaCdata && is_unknown(state, index, &mismatch.got);
  if (!mismatch.plan_unknown) mismatch.got = describe_value(state, index);
  return false;
}

bool is_first_a_secret(const Type& one_of) {
  return !one_of.alternatives.empty() && one_of.alternatives.front()->kind == Kind::secret;
}

bool read_boolean(lua_State* state, int index, bool& out, Mismatch& mismatch) {
  if (lua_type(state, index) != LUA_TBOOLEAN) return wrong_type(state, index, "boolean", mismatch);
  out = lua_toboolean(state, index) != 0;
  return true;
}

bool read_number(lua_State* state, int index, double& out, Mismatch& mismatch) {
  if (to_exact_double(state, index, out)) return true;
  return wrong_type(state, index, is_int64(state, index) ? "number below 2^53" : "number", mismatch);
}

bool read_integer(lua_State* state, int index, std::int64_t low, std::int64_t high, std::int64_t& out,
                  Mismatch& mismatch) {
  const int type = lua_type(state, index);
  if (type == LUA_TNUMBER) {
    const double number = lua_tonumber(state, index);
    // Compare as doubles before the cast, which would overflow. The bounds round outwards.
    if (std::floor(number) != number || std::isinf(number)) return wrong_type(state, index, "integer", mismatch);
    if (number < -0x1p63 || number >= 0x1p63) {
      return out_of_range(state, index, std::to_string(low), std::to_string(high), mismatch);
    }
    if (!is_exact(number)) return lost_digits(state, index, mismatch);
    out = static_cast<std::int64_t>(number);
  } else {
    bool is_unsigned = false;
    std::uint64_t bits = 0;
    if (type != kLuaCdata || !to_int64(state, index, is_unsigned, bits)) {
      return wrong_type(state, index, "integer", mismatch);
    }
    if (is_unsigned && bits > static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())) {
      return out_of_range(state, index, std::to_string(low), std::to_string(high), mismatch);
    }
    out = static_cast<std::int64_t>(bits);
  }
  if (out >= low && out <= high) return true;
  return out_of_range(state, index, std::to_string(low), std::to_string(high), mismatch);
}

bool read_unsigned(lua_State* state, int index, std::uint64_t high, std::uint64_t& out, Mismatch& mismatch) {
  const int type = lua_type(state, index);
  if (type == LUA_TNUMBER) {
    const double number = lua_tonumber(state, index);
    if (std::floor(number) != number || std::isinf(number)) return wrong_type(state, index, "integer", mismatch);
    if (number < 0 || number >= 0x1p64) return out_of_range(state, index, "0", std::to_string(high), mismatch);
    if (!is_exact(number)) return lost_digits(state, index, mismatch);
    out = static_cast<std::uint64_t>(number);
  } else {
    bool is_unsigned = false;
    if (type != kLuaCdata || !to_int64(state, index, is_unsigned, out)) {
      return wrong_type(state, index, "integer", mismatch);
    }
    if (!is_unsigned && static_cast<std::int64_t>(out) < 0) {
      return out_of_range(state, index, "0", std::to_string(high), mismatch);
    }
  }
  return out <= high || out_of_range(state, index, "0", std::to_string(high), mismatch);
}

bool read_string(lua_State* state, int index, std::string& out, Mismatch& mismatch) {
  if (lua_type(state, index) != LUA_TSTRING) return wrong_type(state, index, "string", mismatch);
  std::size_t length = 0;
  const char* text = lua_tolstring(state, index, &length);
  out.assign(text, length);
  return true;
}

bool read_duration(lua_State* state, int index, Duration& out, Mismatch& mismatch) {
  constexpr const char* kExpected = "duration (\"30s\", or seconds as a number)";
  std::optional<Duration> duration;
  if (lua_type(state, index) == LUA_TNUMBER) duration = seconds_to_duration(lua_tonumber(state, index));
  if (lua_type(state, index) == LUA_TSTRING) {
    std::size_t length = 0;
    const char* text = lua_tolstring(state, index, &length);
    duration = parse_duration(std::string_view(text, length));
  }
  if (!duration) return wrong_type(state, index, kExpected, mismatch);
  out = *duration;
  return true;
}

bool read_size(lua_State* state, int index, Size& out, Mismatch& mismatch) {
  constexpr const char* kExpected = "size (\"70GiB\", or bytes as a number)";
  if (lua_type(state, index) == LUA_TSTRING) {
    std::size_t length = 0;
    const char* text = lua_tolstring(state, index, &length);
    const auto size = parse_size(std::string_view(text, length));
    if (!size) return wrong_type(state, index, kExpected, mismatch);
    out = *size;
    return true;
  }
  if (read_unsigned(state, index, std::numeric_limits<std::uint64_t>::max(), out.bytes, mismatch)) return true;
  return wrong_type(state, index, kExpected, mismatch);
}

bool read_secret(lua_State* state, int index, Secret& out, Mismatch& mismatch) {
  const auto* box = to_handle(state, index, handle_class<Secret>());
  if (box == nullptr) {
    mismatch.is_secret = true;
    blank_from_now_on(state, index);
    return wrong_type(state, index, "secret (ops.secret.env, .file, .command or .input)", mismatch);
  }
  out = *std::static_pointer_cast<Secret>(box->object);
  return true;
}

void push_secret(lua_State* state, const Secret& value) {
  push_handle(state, handle_class<Secret>(), std::make_shared<Secret>(value));
}

bool read_command(lua_State* state, int index, Command& out, Mismatch& mismatch) {
  const auto* scheduler = context_of(state).scheduler;
  const auto* scope = scheduler == nullptr ? nullptr : scheduler->current_scope();
  out.sensitive = scope != nullptr && scope->sensitive;
  if (const auto* box = to_handle(state, index, handle_class<ShellLine>())) {
    out.shell_line = std::static_pointer_cast<ShellLine>(box->object)->line;
    out.argv = {"/bin/sh", "-c", out.shell_line};  // until prepare_shell_line
    return true;
  }
  constexpr const char* kExpected = "a program and its arguments ({\"ls\", \"-l\"}) or ops.shell \"a | b\"";
  if (lua_type(state, index) != LUA_TTABLE) return wrong_type(state, index, kExpected, mismatch);
  spell_out_numbers(state, index);
  if (!read(state, index, out.argv, mismatch)) return false;
  if (out.argv.empty()) return wrong_type(state, index, kExpected, mismatch);
  return true;
}

bool read_function(lua_State* state, int index, int& reference, std::shared_ptr<void>& release, Mismatch& mismatch) {
  if (lua_type(state, index) != LUA_TFUNCTION) return wrong_type(state, index, "function", mismatch);
  lua_pushvalue(state, index);
  reference = luaL_ref(state, LUA_REGISTRYINDEX);
  release = std::make_shared<RegistrySlot>(main_state(state), Vm::of(state).alive(), reference);
  return true;
}

bool expect_table(lua_State* state, int index, const Type& type, Mismatch& mismatch) {
  if (lua_type(state, index) == LUA_TTABLE && lua_checkstack(state, 8) != 0) return true;
  const bool plain = type.kind == Kind::record;
  return wrong_type(state, index, plain ? "table (" + type.name + ")" : type.name, mismatch);
}

void complain_no_list(lua_State* state, int key_index, std::size_t count, const Type& list, Mismatch& mismatch) {
  const double key = lua_type(state, key_index) == LUA_TNUMBER ? lua_tonumber(state, key_index) : 0;
  const bool is_hole = key > static_cast<double>(count) && std::floor(key) == key;
  mismatch.problem = "expected " + list.name + " (a list), but ";
  mismatch.problem +=
      is_hole ? "it has a hole: [" + number_text(key) + "] is there and [" + std::to_string(count + 1) + "] is nil"
              : "it also has the key " + describe_value(state, key_index);
}

void complain_unknown_field(lua_State* state, int key_index, const Type& record, Mismatch& mismatch) {
  std::vector<std::string> names;
  names.reserve(record.fields.size());
  for (const auto& field : record.fields) names.push_back(field.name);
  if (lua_type(state, key_index) != LUA_TSTRING) {
    mismatch.problem = "expected named fields of " + record.name + ", got the key " + describe_value(state, key_index);
    return;
  }
  const std::string name = key_text(state, key_index);
  mismatch.problem = "unknown field " + describe(Value(name)) + did_you_mean(name, names);
  if (names.size() <= 12 && !mismatch.problem.contains("did you mean")) {
    std::string list;
    for (const auto& known : names) list += (list.empty() ? "" : ", ") + known;
    mismatch.problem += "; " + record.name + " has " + list;
  }
}

bool has_required_fields(lua_State* state, int index, const Type& record, Mismatch& mismatch) {
  for (const auto& field : record.fields) {
    if (!field.required) continue;
    bool present = false;
    if (index != 0) {
      lua_pushlstring(state, field.name.data(), field.name.size());
      lua_rawget(state, index);
      present = !lua_isnil(state, -1);
      lua_pop(state, 1);
    }
    if (present) continue;
    mismatch.problem = "field \"" + field.name + "\" is missing (" + field.doc + ")";
    return false;
  }
  return true;
}

}  // namespace opshost::lua
