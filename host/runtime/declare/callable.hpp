#pragma once
// A declared function with its C++ implementation, and the entry of every call from Lua.
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

#include "host/runtime/base/description.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/declare/handle.hpp"
#include "host/runtime/declare/operation.hpp"
#include "host/runtime/declare/shell_call.hpp"
#include "host/runtime/lua/context.hpp"

namespace opshost::lua {

class Callable : public FunctionInfo {
 public:
  // Not inline: the class of each declared function would compile them again.
  Callable();
  Callable(const Callable&) = delete;
  Callable& operator=(const Callable&) = delete;
  virtual ~Callable();

  /// Runs the call: returns how many results were pushed, or kPark. Throws Error.
  virtual int call(lua_State* state) = 0;
};

/// Pushes the Lua function for scripts. The Callable must outlive the VM. May raise (memory).
void push_callable(lua_State* state, Callable& callable);
/// The same, but the Lua function owns the Callable. May raise (memory).
void push_owned_callable(lua_State* state, std::shared_ptr<Callable> callable);

/// Thrown if the fiber was stopped before the call began.
struct StoppedFiber : std::exception {};
/// Thrown if a plan needs a value that only the run will have.
struct PlanUnknown : std::exception {
  explicit PlanUnknown(std::string label) : label(std::move(label)) {}
  std::string label;
};

// These push an error value and return kRaise. The native function returns that, and its entry then calls lua_error: at
// that point no C++ object is alive that lua_error would leak.
int push_raised(lua_State* state, Error error, const FunctionInfo& info);
int push_raised_stop(lua_State* state, const std::string& operation);
int push_raised_unknown(lua_State* state, const PlanUnknown& unknown);

/// Throws Error("usage.argument"), which names the argument, the place in it and the problem.
[[noreturn]] void throw_wrong_argument(const FunctionInfo& info, int position, const Mismatch& mismatch);
void check_argument_count(lua_State* state, const FunctionInfo& info, int given);

/// The gate for a call that returns without waiting and only observes.
void admit_at_once(lua_State* state, const Callable& callable);
/// The gate for a waiting call. True: the call is a change in a plan, so it is listed and not sent.
bool is_only_planned(lua_State* state, const Callable& callable, const journal::Intent& intent);
/// True if a text among the arguments has the placeholder of a value that only the run will have.
bool mentions_unknown(lua_State* state, const ValueList& arguments);
/// In a plan, a read with an unknown argument is not made: pushes an unknown as its result.
int answer_with_unknown_argument(lua_State* state, const Callable& callable);
/// Describes the call for the journal and plans. If the gate does nothing for the call, `intent` gets only the subject
/// and arguments, for messages. `repeatable`: from the declaration or the call's options.
void fill_intent(journal::Intent& intent, lua_State* state, const Callable& callable, bool repeatable);

/// Throws Error("usage.argument") if a call that only reads has this option.
void refuse_stdout_file_of_read(Effect effect, const std::optional<std::string>& stdout_file);

/// The timeout of a command whose options are at this stack index. `usual`: its timeout outside of a step.
/// `has_connection_default`: the script has given its connection a timeout.
Duration timeout_of_command(lua_State* state, int options, Effect effect, Duration usual, bool has_connection_default);
/// The same for an SQL statement that changes something, if neither its call nor its connection has a timeout.
Duration timeout_of_statement(lua_State* state, int options, Duration usual);
/// True in a plain script, `eval` and the prompt, where some default timeouts are longer.
bool is_outside_of_procedure(const Context& context);
/// True if the live progress shows the last output line of a command that begins now.
bool shows_last_line(lua_State* state, Effect effect);

/// The parameter and result types of a C++ function.
template <class F>
struct Signature;
template <class R, class... Args>
struct Signature<R (*)(Args...)> {
  using Self = void;
  using Result = R;
  using Params = std::tuple<std::remove_cvref_t<Args>...>;
  static constexpr bool takes_call = false;
};
template <class R, class... Args>
struct Signature<R (*)(Call&, Args...)> : Signature<R (*)(Args...)> {
  static constexpr bool takes_call = true;
};
template <class T, class R, class... Args>
struct Signature<R (T::*)(Args...)> : Signature<R (*)(Args...)> {
  using Self = T;
};
template <class T, class R, class... Args>
struct Signature<R (T::*)(Args...) const> : Signature<R (T::*)(Args...)> {};
template <class T, class R, class... Args>
struct Signature<R (T::*)(Call&, Args...)> : Signature<R (*)(Call&, Args...)> {
  using Self = T;
};
template <class T, class R, class... Args>
struct Signature<R (T::*)(Call&, Args...) const> : Signature<R (T::*)(Call&, Args...)> {};

/// A free function as a method. It gets the handle's object by value, because the script may close the handle while a
/// call runs.
template <class F>
struct FreeMethod {
  F function;
};
template <class T, class R, class... Args>
struct Signature<FreeMethod<R (*)(std::shared_ptr<T>, Args...)>> : Signature<R (*)(Args...)> {
  using Self = T;
};
template <class T, class R, class... Args>
struct Signature<FreeMethod<R (*)(Call&, std::shared_ptr<T>, Args...)>> : Signature<R (*)(Call&, Args...)> {
  using Self = T;
};
template <class F>
auto as_method(F function) {
  if constexpr (std::is_member_function_pointer_v<F>) {
    return function;
  } else {
    return FreeMethod<F>{function};
  }
}

template <class R>
struct AwaitedResult {
  using type = R;
  static constexpr bool waits = false;
};
template <class R>
struct AwaitedResult<Awaitable<R>> {
  using type = R;
  static constexpr bool waits = true;
};

/// A pointer to an option record; nullptr if the record is optional and absent.
template <class T>
const T* given(const T& param) {
  return &param;
}
template <class T>
const T* given(const std::optional<T>& param) {
  return param ? &*param : nullptr;
}

/// Reserved field names: in any option record, `grace`, `timeout` and `repeatable` change how the host runs the call.
struct CallOptions {
  Duration grace{};
  std::optional<Duration> timeout{};
  bool repeatable = false;
  bool is_statement = false;  ///< the record has the constant kOfStatement: see timeout_of_statement

  template <class Param>
  void add([[maybe_unused]] const Param* param) {
    if constexpr (requires { Param::kOfStatement; }) is_statement = true;
    if constexpr (requires { Duration(param->grace); }) {
      if (param != nullptr) grace += param->grace;
    }
    if constexpr (requires { std::optional<Duration>(param->timeout); }) {
      if (param != nullptr && std::optional<Duration>(param->timeout)) timeout = param->timeout;
    }
    if constexpr (requires { bool(param->repeatable); }) {
      if (param != nullptr && param->repeatable) repeatable = true;
    }
  }
  /// The call's own timeout; without one, the default of the handle or the function, plus the grace.
  [[nodiscard]] std::optional<Duration> limit(const FunctionInfo& info, std::optional<Duration> of_handle) const {
    if (timeout) return timeout;
    auto usual = of_handle ? of_handle : info.timeout;
    if (usual) *usual += grace;
    return usual;
  }
};

// Index sequences instead of std::apply, which instantiates a dozen templates for each declared function.
template <class Params, std::size_t... I>
CallOptions call_options_of([[maybe_unused]] const Params& params, std::index_sequence<I...>) {
  CallOptions options;  // NOLINT(misc-const-correctness): const only without parameters
  (options.add(given(std::get<I>(params))), ...);
  return options;
}

/// The handle's default timeout, for calls without their own.
template <class Self>
std::optional<Duration> default_timeout_of(const Self& self) {
  if constexpr (requires { self->default_timeout(); }) {
    return self->default_timeout();
  } else {
    return std::nullopt;
  }
}

/// True for the parameters of a function that runs a command: only its options have the field `shows_last_line`.
template <class Params>
inline constexpr bool kRunsCommand = false;
template <class First, class Options>
inline constexpr bool kRunsCommand<std::tuple<First, Options>> = requires(Options options) { options.shows_last_line; };

/// The option `accept` of a command, or null. Null for "any" with `stdout_file` too, which the binding refuses.
template <class Params>
AcceptedCodes* accept_of([[maybe_unused]] Params& params) {
  if constexpr (kRunsCommand<Params>) {
    auto& options = std::get<1>(params);
    if (!options.stdout_file || !accepts_all(options.accept)) return &options.accept;
  }
  return nullptr;
}

/// Calls the function with self, the Call where it takes one, and the decoded parameters.
template <class F>
struct Target {
  using Sig = Signature<F>;
  using Self = typename Sig::Self;
  static constexpr bool is_method = !std::is_void_v<Self>;
  using SelfPointer = std::conditional_t<is_method, std::shared_ptr<Self>, std::monostate>;
  using Indexes = std::make_index_sequence<std::tuple_size_v<typename Sig::Params>>;

  F function;
  SelfPointer self{};
  typename Sig::Params params{};

  /// Reads self and params from the stack. False: one of them is a plan's unknown, and the others are valid.
  bool read(lua_State* state, const FunctionInfo& info) {
    const bool self_known = read_self(state, info);
    check_argument_count(state, info, lua_gettop(state) - (is_method ? 1 : 0));
    return read_params(state, info, Indexes()) && self_known;
  }

  template <class... MaybeCall>
  decltype(auto) operator()(MaybeCall&... call) {
    return invoke(Indexes(), call...);
  }

 private:
  template <std::size_t... I, class... MaybeCall>
  decltype(auto) invoke(std::index_sequence<I...>, MaybeCall&... call) {
    if constexpr (!is_method) {
      return function(call..., std::move(std::get<I>(params))...);
    } else if constexpr (std::is_member_function_pointer_v<F>) {
      return ((*self).*function)(call..., std::move(std::get<I>(params))...);
    } else {
      return function.function(call..., std::move(self), std::move(std::get<I>(params))...);
    }
  }
  bool read_self([[maybe_unused]] lua_State* state, [[maybe_unused]] const FunctionInfo& info) {
    if constexpr (is_method) return read_one(state, info, 0, 1, self);
    return true;
  }
  template <std::size_t... I>
  bool read_params([[maybe_unused]] lua_State* state, [[maybe_unused]] const FunctionInfo& info,
                   std::index_sequence<I...>) {
    bool known = true;  // NOLINT(misc-const-correctness): without parameters it stays
    ((known = read_one(state, info, static_cast<int>(I) + 1, static_cast<int>(I) + (is_method ? 2 : 1),
                       std::get<I>(params)) &&
              known),
     ...);
    return known;
  }
  /// `position` is the argument's number in messages; 0 is self.
  template <class T>
  static bool read_one(lua_State* state, const FunctionInfo& info, int position, int index, T& out) {
    Mismatch mismatch;
    if (Convert<T>::read(state, index, out, mismatch)) return true;
    if (mismatch.plan_unknown) return false;
    throw_wrong_argument(info, position, mismatch);
  }
};

/// Pushes the result of a call. Specialised for streams, which need to know their call (stream.hpp).
template <class T>
struct PushResult {
  static void push(lua_State* state, const T& value, const FunctionInfo&, std::optional<Duration>) {
    lua::push<T>(state, value);
  }
};

/// A function that returns without waiting. It can only observe: a change waits for its journal record.
template <class F>
class ImmediateCallable final : public Callable {
 public:
  explicit ImmediateCallable(F function) : function_(function) {}

  int call(lua_State* state) override {
    Target<F> target{function_};
    const bool known = target.read(state, *this);
    admit_at_once(state, *this);
    if (!known) return answer_with_unknown_argument(state, *this);
    using Result = typename Signature<F>::Result;
    if constexpr (std::is_void_v<Result>) {
      target();
      return 0;
    } else {
      // If the result is a stream: the timeout of each step.
      const auto step_timeout =
          call_options_of(target.params, typename Target<F>::Indexes()).limit(*this, default_timeout_of(target.self));
      PushResult<std::remove_cvref_t<Result>>::push(state, target(), *this, step_timeout);
      return 1;
    }
  }

 private:
  F function_;
};

template <class F>
class TypedOperation final : public Operation {
 public:
  using Result = typename AwaitedResult<typename Signature<F>::Result>::type;

  TypedOperation(Context& context, const FunctionInfo& info, F function)
      : Operation(context, info), info_(info), target_{function} {}
  Target<F>& target() { return target_; }

 protected:
  Awaitable<void> execute() override {
    if constexpr (std::is_void_v<Result>) {
      co_await start();
    } else {
      result_.emplace(co_await start());
    }
  }
  int push_results(lua_State* state) override {
    if constexpr (std::is_void_v<Result>) {
      return 0;
    } else {
      PushResult<Result>::push(state, *result_, info_, timeout());
      return 1;
    }
  }

 private:
  auto start() {
    if constexpr (Signature<F>::takes_call) {
      Call& call = *this;
      return target_(call);
    } else {
      return target_();
    }
  }

  struct Nothing {};
  const FunctionInfo& info_;
  Target<F> target_;
  std::optional<std::conditional_t<std::is_void_v<Result>, Nothing, Result>> result_;
};

/// A function that parks the calling fiber.
template <class F>
class WaitingCallable final : public Callable {
 public:
  explicit WaitingCallable(F function) : function_(function) {}

  /// See Checks; empty: none.
  std::function<void(const typename Signature<F>::Params&)> check;

  int call(lua_State* state) override {
    const auto operation = std::make_shared<TypedOperation<F>>(context_of(state), *this, function_);
    const bool known = operation->target().read(state, *this);
    auto& params = operation->target().params;
    std::apply([&](auto&... each) { (prepare_shell_line(state, effect, each, accept_of(params)), ...); }, params);
    const auto reserved = call_options_of(params, typename Target<F>::Indexes());
    fill_intent(operation->intent(), state, *this, repeatable || reserved.repeatable);
    if (is_only_planned(state, *this, operation->intent())) {
      if (check && known && !mentions_unknown(state, operation->intent().arguments)) check(params);
      operation->begin_planned();
      return kPark;
    }
    if (!known) return answer_with_unknown_argument(state, *this);
    const auto handles = default_timeout_of(operation->target().self);
    auto limit = reserved.limit(*this, handles);
    if (reserved.is_statement && !reserved.timeout && !handles) {
      const int last = static_cast<int>(Target<F>::Indexes::size()) + (Target<F>::is_method ? 1 : 0);
      limit = timeout_of_statement(state, last, limit.value_or(Duration{}));
    }
    // The intent keeps the options as the script gave them.
    if constexpr (kRunsCommand<typename Signature<F>::Params>) {
      auto& options = std::get<1>(params);
      refuse_stdout_file_of_read(effect, options.stdout_file);
      // A timeout that is not optional has a default of its own, which hides that of the connection.
      const bool of_connection = handles && !std::is_same_v<decltype(options.timeout), Duration>;
      limit =
          timeout_of_command(state, Target<F>::is_method ? 3 : 2, effect, limit.value_or(Duration{}), of_connection);
      options.timeout = *limit;
      options.shows_last_line = shows_last_line(state, effect);
    }
    operation->begin(limit, reserved.grace);
    return kPark;
  }

 private:
  F function_;
};

}  // namespace opshost::lua
