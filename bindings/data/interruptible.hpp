#pragma once
// `interruptible<f>` is the function or method f for a declaration. Ctrl-C and deadlines stop it at its next
// check_interrupt() (limits.hpp), as they stop Lua code.
#include <memory>
#include <type_traits>
#include <utility>

#include "bindings/data/limits.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/lua/interrupt.hpp"

namespace opshost::data {

/// An argument together with the Lua thread that passed it.
template <class T>
struct WithState {
  lua_State* state = nullptr;
  T value{};
};

/// The stop is a Lua error. It unwinds the C++ frames above, as a lack of memory in Lua does.
template <class Body>
auto until_interrupted(lua_State* state, const Body& body) {
  try {
    const InterruptScope scope;
    return body();
  } catch (const Interrupted&) {  // NOLINT(bugprone-empty-catch): a Lua error must not start in a handler
  }
  lua::raise_interrupt(state);
}

template <auto Function>
struct Interruptible;

template <class R, class First, class... Rest, R (*Function)(First, Rest...)>
struct Interruptible<Function> {
  static R call(WithState<std::remove_cvref_t<First>> first, Rest... rest) {
    return until_interrupted(first.state, [&] { return Function(std::move(first.value), rest...); });
  }
};

template <class T, class R, class First, class... Rest, R (T::*Method)(First, Rest...)>
struct Interruptible<Method> {
  static R call(std::shared_ptr<T> self, WithState<std::remove_cvref_t<First>> first, Rest... rest) {
    return until_interrupted(first.state, [&] { return ((*self).*Method)(first.value, rest...); });
  }
};

template <auto Function>
inline constexpr auto interruptible = &Interruptible<Function>::call;

}  // namespace opshost::data

namespace opshost {

template <class T>
struct TypeOf<data::WithState<T>> {
  static const Type& get() { return type_of<T>(); }
};

template <class T>
struct lua::Convert<data::WithState<T>> {
  static bool read(lua_State* state, int index, data::WithState<T>& out, Mismatch& mismatch) {
    out.state = state;
    return Convert<T>::read(state, index, out.value, mismatch);
  }
};

}  // namespace opshost
