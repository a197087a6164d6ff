#pragma once
// A value of any type, for the journal, plans and the details of errors.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace opshost {

class Secret;

class Value;
using ValueList = std::vector<Value>;
/// Fields in declaration order; names are unique.
using ValueMap = std::vector<std::pair<std::string, Value>>;

/// Placeholder for a value that must not be written out (a secret) or cannot be (a handle, a callback).
struct Opaque {
  std::string shown;                       ///< the text to show: "***", "<Container web-1>"
  std::shared_ptr<const Secret> secret{};  ///< only for a script's secret; see secrets/revealed.hpp
  friend bool operator==(const Opaque& one, const Opaque& other) { return one.shown == other.shown; }
};

class Value {
 public:
  using Data =
      std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double, std::string, ValueList, ValueMap, Opaque>;

  Value() = default;
  Value(bool value) : data_(value) {}
  Value(int value) : data_(std::int64_t{value}) {}
  Value(std::int64_t value) : data_(value) {}
  Value(std::uint64_t value) : data_(value) {}
  Value(double value) : data_(value) {}
  Value(const char* value) : data_(std::string(value)) {}
  Value(std::string value) : data_(std::move(value)) {}
  Value(ValueList value) : data_(std::move(value)) {}
  Value(ValueMap value) : data_(std::move(value)) {}
  Value(Opaque value) : data_(std::move(value)) {}
  // Not inline: nearly every file would compile the visitors of the variant again.
  Value(const Value& other);
  Value(Value&& other) noexcept;
  Value& operator=(const Value& other);
  Value& operator=(Value&& other) noexcept;
  ~Value();

  [[nodiscard]] const Data& data() const { return data_; }
  [[nodiscard]] bool is_null() const { return std::holds_alternative<std::monostate>(data_); }
  template <class T>
  [[nodiscard]] const T* get_if() const {
    return std::get_if<T>(&data_);
  }
  template <class T>
  [[nodiscard]] T* get_if() {
    return std::get_if<T>(&data_);
  }
  /// The field of a map; nullptr if this is not a map or lacks the field.
  [[nodiscard]] const Value* field(std::string_view name) const;

  friend bool operator==(const Value&, const Value&) = default;

 private:
  Data data_;
};

/// The value for messages, in Lua syntax: {"a", 1, name = "x"}. Of strings longer than `max_string` bytes only the size
/// is shown. Non-printable bytes are escaped, so the text is safe for a terminal.
std::string describe(const Value& value, std::size_t max_string = 80);

/// Like `describe`, for what a procedure has seen. That is the evidence for a failure, so a longer string keeps its
/// first `max_string` bytes: "abc" <and 700 more bytes>. Once the text is that long, further strings keep 80 bytes.
/// Secrets are redacted before the cut, which would split one.
std::string describe_seen(const Value& value, std::size_t max_string);

/// The text of a map's field; empty if the field is missing or not a text.
std::string text_field(const Value& value, std::string_view name);

}  // namespace opshost
