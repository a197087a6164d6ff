#pragma once
// Lua values as one line for people: times as times, sizes as sizes, secrets as ***.
#include <cstdint>
#include <lua.hpp>
#include <optional>
#include <string>
#include <unordered_map>

#include "host/runtime/base/text/color.hpp"
#include "host/runtime/base/type.hpp"

namespace opshost::lua {

/// True if the field is shown as ***, because of its name. The current MaskWatch decides whether such masks apply.
bool hides_field(std::string_view name, const Value& value);

/// What the number in a field counts.
enum class Unit : std::uint8_t { none, time, duration, size };

/// From the field's type, or from the unit that its documentation names: "in seconds since 1970", "in seconds",
/// "bytes".
Unit unit_of(const Field& field);

struct ShownValue {
  enum class Form : std::uint8_t {
    nothing,  ///< nil, an empty text or table
    fixed,    ///< a number, time, size, boolean: of no use when cut
    text,
    digest,  ///< an id or checksum: its first digits tell it from others
    list,    ///< of anything but tables
    nested,  ///< a table with names or with tables
  };

  std::string text{};  ///< any characters: the writer escapes it
  Form form = Form::nothing;
  Style style = Style::plain;
};

/// The text of an object with __tostring, such as a handle, a version or the results of a fan-out. nullopt: none, or it
/// failed.
std::optional<std::string> own_text(lua_State* state, int index);

/// The key of a field as a name.
std::string name_at(lua_State* state, int index);

class ValueReader {
 public:
  explicit ValueReader(lua_State* state) : state_(state) {}

  /// `index` must be absolute.
  [[nodiscard]] ShownValue read(int index, Unit unit = Unit::none);
  /// The value of a field: *** if the name says that it is a secret.
  [[nodiscard]] ShownValue read_field(const std::string& name, int index, Unit unit = Unit::none);

 private:
  ShownValue read_table(int index);
  /// False: the text is long enough, and the rest of the table is not read.
  bool append_table(std::string& text, int index, int depth);
  bool append_named(std::string& text, int index, int depth);
  void append_element(std::string& text, int index, int depth);
  /// True if the string at `index` names a secret. Remembers it, because many tables have the same names.
  bool names_secret(int index);

  lua_State* state_;
  std::unordered_map<const char*, bool> secret_names_{};  ///< by the address of Lua's string
};

}  // namespace opshost::lua
