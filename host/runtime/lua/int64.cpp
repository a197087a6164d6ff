#include "host/runtime/lua/int64.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <compare>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string_view>

#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/lua/value.hpp"

namespace opshost::lua {

namespace {

/// Holds signed and unsigned 64-bit integers, and their sums.
__extension__ using Wide = __int128;

constexpr Wide kFirstInexact = Wide{1} << 53;

/// The struct opshost_int64 of cdata.lua. Lua's C API cannot tell the type of a cdata, so the content does.
struct Int64Payload {
  std::uint64_t mark;  ///< its own address; inverted if the value is negative
  std::uint64_t bits;
};

// Their addresses are keys in the registry: of the table of all objects, whose values are weak, and of their ctype.
char int64_objects_key;
char int64_ctype_key;

Wide magnitude(Wide value) { return value < 0 ? -value : value; }

std::uint64_t address_of(const void* payload) {
  return reinterpret_cast<std::uintptr_t>(payload);  // only compared
}

std::optional<Wide> int64_at(lua_State* state, int index) {
  if (lua_type(state, index) != kLuaCdata) return std::nullopt;
  // Each other cdata of a script has at least the size of the mark.
  const auto* payload = static_cast<const Int64Payload*>(lua_topointer(state, index));
  if (payload->mark == address_of(payload)) return payload->bits;
  if (payload->mark == ~address_of(payload)) return static_cast<std::int64_t>(payload->bits);
  return std::nullopt;
}

Wide wide_from(bool is_unsigned, std::uint64_t bits) {
  return is_unsigned ? Wide{bits} : Wide{static_cast<std::int64_t>(bits)};
}

/// Also accepts LuaJIT's own 64-bit literals.
std::optional<Wide> any_int64_at(lua_State* state, int index) {
  if (const auto value = int64_at(state, index)) return value;
  if (lua_type(state, index) != kLuaCdata || !ask_cdata_library(state, "literal_digits", index)) return std::nullopt;
  std::optional<Wide> value;
  if (const char* digits = lua_tostring(state, -2))
    value = digits[0] == '-' ? Wide{std::strtoll(digits, nullptr, 10)} : Wide{std::strtoull(digits, nullptr, 10)};
  lua_pop(state, 2);
  return value;
}

std::string digits_of(Wide value) {
  return value < 0 ? std::to_string(static_cast<std::int64_t>(value))
                   : std::to_string(static_cast<std::uint64_t>(value));
}

void push_int64_objects(lua_State* state) {
  lua_pushlightuserdata(state, &int64_objects_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  if (!lua_isnil(state, -1)) return;
  lua_pop(state, 1);
  push_cdata_library(state);
  lua_pushlightuserdata(state, &int64_ctype_key);
  lua_getfield(state, -2, "int64_type");
  lua_rawset(state, LUA_REGISTRYINDEX);
  lua_pop(state, 1);
  lua_createtable(state, 0, 0);
  lua_createtable(state, 0, 1);
  lua_pushliteral(state, "v");
  lua_setfield(state, -2, "__mode");
  lua_setmetatable(state, -2);
  lua_pushlightuserdata(state, &int64_objects_key);
  lua_pushvalue(state, -2);
  lua_rawset(state, LUA_REGISTRYINDEX);
}

void push_object_key(lua_State* state, Wide value) {
  if (magnitude(value) < kFirstInexact)
    return lua_pushnumber(state, static_cast<lua_Number>(static_cast<std::int64_t>(value)));
  std::array<char, sizeof value> bytes{};
  std::memcpy(bytes.data(), &value, sizeof value);
  lua_pushlstring(state, bytes.data(), bytes.size());
}

/// The value must fit into 64 bits, signed or unsigned.
void push_wide(lua_State* state, Wide value) {
  if (magnitude(value) < kSmallestInt64)
    return lua_pushnumber(state, static_cast<lua_Number>(static_cast<std::int64_t>(value)));
  luaL_checkstack(state, 8, "no room for an integer");
  push_int64_objects(state);
  const int objects = lua_gettop(state);
  push_object_key(state, value);
  lua_pushvalue(state, -1);
  lua_rawget(state, objects);
  if (lua_isnil(state, -1)) {
    lua_pushlightuserdata(state, &int64_ctype_key);
    lua_rawget(state, LUA_REGISTRYINDEX);
    lua_call(state, 0, 1);
    // Lua's C API has only a constant pointer to a cdata; this one is new.
    auto* payload = static_cast<Int64Payload*>(const_cast<void*>(lua_topointer(state, -1)));
    *payload = {.mark = value < 0 ? ~address_of(payload) : address_of(payload),
                .bits = static_cast<std::uint64_t>(value)};
    lua_pushvalue(state, objects + 1);
    lua_pushvalue(state, -2);
    lua_rawset(state, objects);
  }
  lua_replace(state, objects);
  lua_settop(state, objects);
}

// Metamethods -------------------------------------------------------------------------------------------------------

struct Operand {
  double nearest = 0;
  std::optional<Wide> whole{};  ///< nullopt: it has a fraction, or more than 64 bits
  bool is_double = true;        ///< false: `nearest` may have lost digits
};

bool has_fraction(const Operand& operand) { return std::floor(operand.nearest) != operand.nearest; }

std::optional<Operand> operand_at(lua_State* state, int index, bool takes_text) {
  if (lua_type(state, index) == LUA_TNUMBER || (takes_text && lua_isnumber(state, index) != 0)) {
    const double number = lua_tonumber(state, index);
    const bool is_rounded_text = lua_type(state, index) == LUA_TSTRING && !is_exact(number);
    const bool is_whole = std::floor(number) == number && std::abs(number) <= 0x1p64 && !is_rounded_text;
    return Operand{.nearest = number,
                   .whole = is_whole ? std::optional(static_cast<Wide>(number)) : std::nullopt,
                   .is_double = !is_rounded_text};
  }
  const auto value = any_int64_at(state, index);
  if (!value) return std::nullopt;
  const double nearest = *value < 0 ? static_cast<double>(static_cast<std::int64_t>(*value))
                                    : static_cast<double>(static_cast<std::uint64_t>(*value));
  return Operand{.nearest = nearest, .whole = value, .is_double = magnitude(*value) < kFirstInexact};
}

/// If an operand is an unknown of a plan, it pushes that stop instead.
void push_operand_error(lua_State* state, const std::string& message) {
  std::string label;
  if (is_unknown(state, 1, &label) || is_unknown(state, 2, &label)) {
    push_plan_unknown(state, label);
  } else {
    push_error(state, Error("script.error", message));
  }
  locate_error(state);
}

/// The type of the operand that is no number follows `attempt`.
int raise_no_number(lua_State* state, const char* attempt) {
  push_operand_error(state, std::string("attempt to ") + attempt + luaL_typename(state, is_int64(state, 1) ? 2 : 1));
  return lua_error(state);
}

int raise_lost_digits(lua_State* state, char symbol, const char* advice) {
  const auto text = [state](int index) { return describe(value_from_lua(state, index)); };
  const std::string operation = symbol == '=' ? "==" : std::string(1, symbol);
  push_operand_error(state, text(1) + " " + operation + " " + text(2) + " would lose digits; " + advice);
  return lua_error(state);
}

double lua_result(char symbol, double one, double other) {
  switch (symbol) {
    case '+':
      return one + other;
    case '-':
      return one - other;
    case '*':
      return one * other;
    case '/':
      return one / other;
    case '%':
      return one - std::floor(one / other) * other;
    default:
      return std::pow(one, other);
  }
}

/// The whole part is exact and the fraction never disappears, so math.floor and math.ceil are right.
bool push_fraction(lua_State* state, Wide dividend, Wide divisor) {
  const Wide whole = magnitude(dividend) / magnitude(divisor);
  if (whole >= kFirstInexact / 2) return false;
  const auto low = static_cast<double>(whole);
  const double fraction =
      static_cast<double>(magnitude(dividend) % magnitude(divisor)) / static_cast<double>(magnitude(divisor));
  const double quotient =
      std::fmin(std::fmax(low + fraction, std::nextafter(low, HUGE_VAL)), std::nextafter(low + 1, 0));
  lua_pushnumber(state, (dividend < 0) == (divisor < 0) ? quotient : -quotient);
  return true;
}

/// False: nothing is pushed, because no ops.int64 or Lua number holds the result.
bool push_exact_result(lua_State* state, char symbol, Wide one, Wide other) {
  Wide result = 0;
  if (symbol == '+' || symbol == '-') {
    result = symbol == '+' ? one + other : one - other;
  } else if (symbol == '*') {
    if (std::abs(static_cast<double>(one) * static_cast<double>(other)) > 0x1p65) return false;
    result = one * other;
  } else if (symbol == '/') {
    if (one % other != 0) return push_fraction(state, one, other);
    result = one / other;
  } else if (symbol == '%') {
    result = (one % other + other) % other;
  } else {
    return false;
  }
  if (result < INT64_MIN || result > Wide{UINT64_MAX}) return false;
  push_wide(state, result);
  return true;
}

template <char Symbol>
int int64_arithmetic(lua_State* state) {
  const auto one = operand_at(state, 1, true);
  const auto other = operand_at(state, 2, true);
  if (!one || !other) return raise_no_number(state, "perform arithmetic on a number and a value of type ");
  const double result = lua_result(Symbol, one->nearest, other->nearest);
  // A division by zero is not finite either.
  if (!std::isfinite(result) || (one->is_double && other->is_double && is_exact(result))) {
    push_whole_as_int64(state, result);
    return 1;
  }
  if (has_fraction(*one) || has_fraction(*other)) {
    lua_pushnumber(state, result);
    return 1;
  }
  if (one->whole && other->whole && push_exact_result(state, Symbol, *one->whole, *other->whole)) return 1;
  return raise_lost_digits(state, Symbol,
                           "from 2^53 on, use whole numbers with a whole result of at most 64 bits, or round the "
                           "operands with ops.float");
}

int int64_negated(lua_State* state) {
  lua_settop(state, 1);
  lua_pushnumber(state, 0);
  lua_insert(state, 1);
  return int64_arithmetic<'-'>(state);
}

std::partial_ordering order_of(const Operand& one, const Operand& other) {
  // Rounding keeps the order: a number with a fraction is below 2^52, where nothing is rounded.
  if (!one.whole || !other.whole) return one.nearest <=> other.nearest;
  return *one.whole <=> *other.whole;
}

int int64_equal(lua_State* state) {
  const auto one = operand_at(state, 1, false);
  const auto other = operand_at(state, 2, false);
  if (!one || !other) {
    if (is_unknown(state, 2)) return raise_no_number(state, "");
    lua_pushboolean(state, 0);
    return 1;
  }
  const bool is_equal = order_of(*one, *other) == std::partial_ordering::equivalent;
  if (!is_equal && one->nearest == other->nearest && (one->is_double || other->is_double))
    return raise_lost_digits(state, '=', "one of them is a rounded Lua number, so read its text with ops.int64");
  lua_pushboolean(state, is_equal ? 1 : 0);
  return 1;
}

template <bool OrEqual>
int int64_less(lua_State* state) {
  const auto one = operand_at(state, 1, false);
  const auto other = operand_at(state, 2, false);
  if (!one || !other) return raise_no_number(state, "compare number with ");
  const auto order = order_of(*one, *other);
  lua_pushboolean(state, (OrEqual ? std::is_lteq(order) : std::is_lt(order)) ? 1 : 0);
  return 1;
}

void replace_by_digits(lua_State* state, int index) {
  const auto value = int64_at(state, index);
  if (!value) return;
  std::array<char, 20> digits{};
  const char* end = *value < 0 ? std::to_chars(digits.begin(), digits.end(), static_cast<std::int64_t>(*value)).ptr
                               : std::to_chars(digits.begin(), digits.end(), static_cast<std::uint64_t>(*value)).ptr;
  lua_pushlstring(state, digits.data(), static_cast<std::size_t>(end - digits.data()));
  lua_replace(state, index);
}

int int64_tostring(lua_State* state) {
  lua_settop(state, 1);
  replace_by_digits(state, 1);
  return 1;
}

int int64_concat(lua_State* state) {
  replace_by_digits(state, 1);
  replace_by_digits(state, 2);
  const int other = lua_isstring(state, 1) != 0 ? 2 : 1;
  if (lua_isstring(state, other) != 0) {
    lua_concat(state, 2);
    return 1;
  }
  // LuaJIT's lua_concat crashes with the metamethod of a cdata, such as an unknown.
  if (luaL_getmetafield(state, other, "__concat") == 0) {
    push_operand_error(state, std::string("attempt to concatenate a ") + luaL_typename(state, other) + " value");
    return lua_error(state);
  }
  lua_insert(state, 1);
  lua_call(state, 2, 1);
  return 1;
}

int int64_index(lua_State* state) {
  push_operand_error(state, "attempt to index a number value");
  return lua_error(state);
}

}  // namespace

bool is_int64(lua_State* state, int index) { return int64_at(state, index).has_value(); }

bool to_int64(lua_State* state, int index, bool& is_unsigned, std::uint64_t& bits) {
  const auto value = any_int64_at(state, index);
  if (!value) return false;
  is_unsigned = *value > INT64_MAX;
  bits = static_cast<std::uint64_t>(*value);
  return true;
}

std::string int64_text(lua_State* state, int index) {
  const auto value = any_int64_at(state, index);
  return value ? digits_of(*value) : std::string();
}

bool to_exact_double(lua_State* state, int index, double& out) {
  if (lua_type(state, index) == LUA_TNUMBER) {
    out = lua_tonumber(state, index);
    return true;
  }
  const auto value = int64_at(state, index);
  if (!value || magnitude(*value) >= kFirstInexact) return false;
  out = static_cast<double>(*value);
  return true;
}

void push_int64(lua_State* state, bool is_unsigned, std::uint64_t bits) {
  push_wide(state, wide_from(is_unsigned, bits));
}

void push_whole_as_int64(lua_State* state, double number) {
  const bool is_long = std::abs(number) >= kSmallestInt64 && is_exact(number) && std::floor(number) == number;
  is_long ? push_wide(state, static_cast<std::int64_t>(number)) : lua_pushnumber(state, number);
}

void push_int64_methods(lua_State* state) {
  constexpr std::array<luaL_Reg, 13> kMethods{{{"__add", int64_arithmetic<'+'>},
                                               {"__sub", int64_arithmetic<'-'>},
                                               {"__mul", int64_arithmetic<'*'>},
                                               {"__div", int64_arithmetic<'/'>},
                                               {"__mod", int64_arithmetic<'%'>},
                                               {"__pow", int64_arithmetic<'^'>},
                                               {"__unm", int64_negated},
                                               {"__eq", int64_equal},
                                               {"__lt", int64_less<false>},
                                               {"__le", int64_less<true>},
                                               {"__concat", int64_concat},
                                               {"__tostring", int64_tostring},
                                               {"__index", int64_index}}};
  lua_createtable(state, 0, kMethods.size());
  for (const auto& method : kMethods) {
    lua_pushcfunction(state, method.func);
    lua_setfield(state, -2, method.name);
  }
}

}  // namespace opshost::lua
