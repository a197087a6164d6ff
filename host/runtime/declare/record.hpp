#pragma once
// OPSHOST_RECORD and OPSHOST_ENUM describe a C++ struct or enum once, for arguments, results, help, stubs, the
// reference and the journal. A binding's client.hpp may include this file: it does not need Lua.
#include <array>
#include <string>
#include <utility>

#include "host/runtime/base/type.hpp"

namespace opshost {

enum class FieldRule : std::uint8_t { optional, required };
/// Third element of a field in OPSHOST_RECORD: callers must give the field.
inline constexpr FieldRule required = FieldRule::required;

/// Further element of a field in OPSHOST_RECORD: its name in Lua, if C++ does not allow that name (`stdin` and `errno`
/// are macros, `class` is a keyword).
struct FieldName {
  const char* text;
};
inline constexpr FieldName named(const char* text) { return {text}; }

namespace detail {
inline void apply(FieldName name, const char*& field, FieldRule&) { field = name.text; }
inline void apply(FieldRule given, const char*&, FieldRule& rule) { rule = given; }

/// Every visitor gets four arguments: name, member, doc, rule.
template <class Visitor, class Member, class... Elements>
void visit_field(Visitor& visit, const char* field, Member member, const char* doc, Elements... elements) {
  auto rule = FieldRule::optional;  // NOLINT(misc-const-correctness): const only without further elements
  (apply(elements, field, rule), ...);
  visit(field, member, doc, rule);
}

/// Visits the fields that a record inherits, as members of the derived one.
template <class Derived, class Base, class Visitor>
void visit_inherited(const Base* base, Visitor& visit) {
  opshost_record_fields(base, [&visit]<class F>(const char* field, F Base::* member, const char* doc, FieldRule rule) {
    visit(field, static_cast<F Derived::*>(member), doc, rule);
  });
}
}  // namespace detail

// clang-format off
// FOR_EACH over up to 256 arguments by rescanning (C++20 __VA_OPT__).
#define OPSHOST_PARENS ()
#define OPSHOST_EXPAND(...) OPSHOST_EXPAND4(OPSHOST_EXPAND4(OPSHOST_EXPAND4(OPSHOST_EXPAND4(__VA_ARGS__))))
#define OPSHOST_EXPAND4(...) OPSHOST_EXPAND3(OPSHOST_EXPAND3(OPSHOST_EXPAND3(OPSHOST_EXPAND3(__VA_ARGS__))))
#define OPSHOST_EXPAND3(...) OPSHOST_EXPAND2(OPSHOST_EXPAND2(OPSHOST_EXPAND2(OPSHOST_EXPAND2(__VA_ARGS__))))
#define OPSHOST_EXPAND2(...) __VA_ARGS__
#define OPSHOST_FOR_EACH(MACRO, ...) __VA_OPT__(OPSHOST_EXPAND(OPSHOST_FOR_EACH_STEP(MACRO, __VA_ARGS__)))
#define OPSHOST_FOR_EACH_STEP(MACRO, FIRST, ...) \
  MACRO FIRST __VA_OPT__(OPSHOST_FOR_EACH_AGAIN OPSHOST_PARENS (MACRO, __VA_ARGS__))
#define OPSHOST_FOR_EACH_AGAIN() OPSHOST_FOR_EACH_STEP
// clang-format on

#define OPSHOST_RECORD_FIELD(FIELD, ...) ::opshost::detail::visit_field(visit, #FIELD, &Self::FIELD, __VA_ARGS__);

/// Describes a struct with default member initialisers, in the struct's own namespace:
///
///   struct StopOptions { Duration grace = 10s; std::optional<std::string> signal; };
///   OPSHOST_RECORD(StopOptions, "How to stop a container",
///     (grace, "time to exit after SIGTERM before SIGKILL"),
///     (signal, "sent instead of SIGTERM"))
///
/// A field with the further element `required` must be given; an absent one keeps the struct's default.
/// `named("stdin")` gives a field a name in Lua that differs from C++'s.
#define OPSHOST_RECORD(RECORD, DOC, ...)                                                           \
  [[maybe_unused]] inline std::pair<const char*, const char*> opshost_record_info(const RECORD*) { \
    return {#RECORD, DOC};                                                                         \
  }                                                                                                \
  template <class Visitor>                                                                         \
  void opshost_record_fields(const RECORD*, Visitor&& visit) {                                     \
    using Self = RECORD;                                                                           \
    OPSHOST_FOR_EACH(OPSHOST_RECORD_FIELD, __VA_ARGS__)                                            \
  }

/// OPSHOST_RECORD for a struct that inherits the fields of another record; they come first. Fields that several
/// bindings share are declared once this way.
#define OPSHOST_DERIVED_RECORD(RECORD, BASE, DOC, ...)                                             \
  [[maybe_unused]] inline std::pair<const char*, const char*> opshost_record_info(const RECORD*) { \
    return {#RECORD, DOC};                                                                         \
  }                                                                                                \
  template <class Visitor>                                                                         \
  void opshost_record_fields(const RECORD*, Visitor&& visit) {                                     \
    using Self [[maybe_unused]] = RECORD;                                                          \
    ::opshost::detail::visit_inherited<RECORD>(static_cast<const BASE*>(nullptr), visit);          \
    OPSHOST_FOR_EACH(OPSHOST_RECORD_FIELD, __VA_ARGS__)                                            \
  }

#define OPSHOST_ENUM_CHOICE(CHOICE, NAME) visit(Self::CHOICE, NAME);

/// Describes an enum: OPSHOST_ENUM(Health, "What its probe said", (healthy, "healthy"), (unknown, "unknown"))
#define OPSHOST_ENUM(ENUM, DOC, ...)                                                                                  \
  [[maybe_unused]] inline std::pair<const char*, const char*> opshost_enum_info(const ENUM*) { return {#ENUM, DOC}; } \
  template <class Visitor>                                                                                            \
  void opshost_enum_choices(const ENUM*, Visitor&& visit) {                                                           \
    using Self = ENUM;                                                                                                \
    OPSHOST_FOR_EACH(OPSHOST_ENUM_CHOICE, __VA_ARGS__)                                                                \
  }

template <class T>
concept Record = requires(const T* record) { opshost_record_info(record); };
template <class T>
concept Enumeration = requires(const T* choice) { opshost_enum_info(choice); };

/// A default value in Lua syntax, for help and stubs; empty for nil.
template <class T>
std::string default_text(const T& value);

namespace detail {
std::string text_of_default(const Value& value);
// No templates, because they would be compiled for each record and field, in each file that uses the record.
Type named_type(Kind kind, const char* name, const char* doc);
void add_field(Type& record, const char* name, const char* doc, const Type& type, FieldRule rule,
               const std::string& default_text);

template <class T>
Value scalar_default(const T& value) {
  if constexpr (std::is_same_v<T, Duration>) {
    return format_duration(value);
  } else if constexpr (std::is_same_v<T, Size>) {
    return format_size(value);
  } else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, double> || std::is_same_v<T, std::string>) {
    return value;
  } else if constexpr (std::is_integral_v<T>) {
    return static_cast<std::int64_t>(value);
  } else {
    return {};
  }
}
}  // namespace detail

template <class T>
std::string default_text(const T& value) {
  if constexpr (Enumeration<T>) {
    std::string text;
    opshost_enum_choices(&value, [&](T choice, const char* name) {
      if (choice == value) text = '"' + std::string(name) + '"';
    });
    return text;
  } else {
    return detail::text_of_default(detail::scalar_default(value));
  }
}
template <class T>
std::string default_text(const std::optional<T>& value) {
  return value ? default_text(*value) : std::string();
}

template <class T>
struct TypeOf<T, std::enable_if_t<Record<T>>> {
  static const Type& get() {
    static const Type type = make();
    return type;
  }

 private:
  static Type make() {
    const auto [name, doc] = opshost_record_info(static_cast<const T*>(nullptr));
    Type type = detail::named_type(Kind::record, name, doc);
    const T defaults{};
    opshost_record_fields(
        &defaults, [&]<class F>(const char* field, F T::* member, const char* field_doc, FieldRule rule) {
          detail::add_field(type, field, field_doc, type_of<F>(), rule, default_text(defaults.*member));
        });
    return type;
  }
};

template <class T>
struct TypeOf<T, std::enable_if_t<Enumeration<T>>> {
  static const Type& get() {
    static const Type type = make();
    return type;
  }

 private:
  static Type make() {
    const auto [name, doc] = opshost_enum_info(static_cast<const T*>(nullptr));
    Type type = detail::named_type(Kind::enumeration, name, doc);
    opshost_enum_choices(static_cast<const T*>(nullptr),
                         [&](T, const char* choice) { type.choices.emplace_back(choice); });
    return type;
  }
};

}  // namespace opshost
