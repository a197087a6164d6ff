#pragma once
// Describes how to fill a C++ type from JSON. record.hpp makes a Shape from a declaration, the reader in record.cpp
// uses it. Independent of Lua and RapidJSON.
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace opshost::json {

/// A scalar value of the document. Texts are valid only while reading.
using Scalar = std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double, std::string_view>;

struct Shape;

/// The destination of a value. Without a shape the value is skipped.
struct Slot {
  void* target = nullptr;
  const Shape* shape = nullptr;
  std::size_t field = 0;  ///< the field's number in the record
};

struct Shape {
  /// "integer from 0 to 255", "string[]": for messages.
  std::string (*expected)();
  /// False: wrong type. nullptr: accepts no scalar except null, which keeps the current value.
  bool (*scalar)(void* target, const Scalar& value) = nullptr;
  /// For an optional: creates the value and returns its slot. nullptr: use the slot itself.
  Slot (*inside)(void* target) = nullptr;
  /// Called at the start of a list; empties it.
  void (*begin_list)(void* target) = nullptr;
  /// Appends an element and returns its slot. nullptr: not a list.
  Slot (*element)(void* target) = nullptr;
  /// Called at the start of an object.
  void (*begin_object)(void* target) = nullptr;
  /// The slot of the field. nullptr: not an object.
  Slot (*field)(void* target, std::string_view name) = nullptr;
  /// The first missing required field; empty: none. `given` has one bit for each field.
  std::string (*missing)(std::uint64_t given) = nullptr;
};

/// Compares a name in a document with a field, ignoring case and "_": ExitCode and exitCode match exit_code.
bool same_name(std::string_view name, std::string_view field);

/// Reads the text into `root`. Throws Error (document_error.hpp): data.mismatch if the document does not fit the types.
void read_json_into(Slot root, std::string_view text, const std::string& file);

}  // namespace opshost::json
