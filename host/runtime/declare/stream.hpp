#pragma once
// Streams in Lua, for `for item in engine:events() do`. Each step parks the fiber like any waiting call.
#include <utility>

#include "host/runtime/declare/callable.hpp"
#include "host/runtime/fiber/stream.hpp"

namespace opshost {
template <class T>
struct TypeOf<Stream<T>> {
  static const Type& get() { return detail::stream_type(type_of<T>()); }
};
}  // namespace opshost

namespace opshost::lua {

/// The state of a stream between two steps.
class StreamState {
 public:
  enum class Stage : std::uint8_t { idle, stepping, ended, failed };

  /// Call it before a step. True: the stream has ended and returns nil from now on. Throws Error if no step can begin.
  bool begin_step(const FunctionInfo& info);
  void step_gave_item() { stage_ = Stage::idle; }
  void step_ended() { stage_ = Stage::ended; }
  void step_failed(const std::string& why);

 private:
  Stage stage_ = Stage::idle;
  std::string failure_;
};

/// The function that returns the next item. The stream is closed when Lua collects this function.
template <class T>
class StreamStep final : public Callable, public std::enable_shared_from_this<StreamStep<T>> {
 public:
  /// `source` is the function that returned the stream, for messages. `step_timeout` limits each step.
  StreamStep(Stream<T> stream, const FunctionInfo& source, std::optional<Duration> step_timeout)
      : stream_(std::move(stream)) {
    module = source.module;
    owner = source.owner;
    name = source.name;
    result = &type_of<T>();
    timeout = step_timeout;
    waits = true;
  }

  int call(lua_State* state) override;

 private:
  class Operation;

  Stream<T> stream_;
  StreamState state_;
};

template <class T>
class StreamStep<T>::Operation final : public lua::Operation {
 public:
  Operation(Context& context, std::shared_ptr<StreamStep> step)
      : lua::Operation(context, *step), step_(std::move(step)) {}

  [[nodiscard]] std::string what() const override { return "the next item of " + step_->qualified(); }

 protected:
  Awaitable<void> execute() override {
    // A local copy keeps the stream open until this step ends, also if the step fails.
    const auto stream = step_->stream_;
    try {
      item_ = co_await stream.next(*this);
    } catch (const std::exception& failure) {
      step_->state_.step_failed(failure.what());
      step_->stream_ = {};
      throw;
    }
    if (item_) {
      step_->state_.step_gave_item();
    } else {
      step_->state_.step_ended();
      step_->stream_ = {};
    }
  }
  int push_results(lua_State* state) override {
    push<std::optional<T>>(state, item_);
    return 1;
  }

 private:
  std::shared_ptr<StreamStep> step_;
  std::optional<T> item_;
};

template <class T>
int StreamStep<T>::call(lua_State* state) {
  if (state_.begin_step(*this)) {
    lua_pushboolean(state, 1);
    lua_pushnil(state);
    return 2;
  }
  // Drop the two values that `for` passes; they are not arguments.
  lua_settop(state, 0);
  const auto operation = std::make_shared<Operation>(context_of(state), this->shared_from_this());
  operation->begin(stream_.waits_for_news() && is_outside_of_procedure(context_of(state)) ? std::nullopt : timeout);
  return kPark;
}

/// The timeout of a step without its own: the same as for calls.
inline constexpr Duration kDefaultStepTimeout = std::chrono::seconds(60);

template <class T>
void push_stream(lua_State* state, const Stream<T>& stream, const FunctionInfo& source,
                 std::optional<Duration> timeout) {
  push_owned_callable(state, std::make_shared<StreamStep<T>>(stream, source, timeout.value_or(kDefaultStepTimeout)));
}

/// A stream needs to know the call that returned it.
template <class T>
struct PushResult<Stream<T>> {
  static void push(lua_State* state, const Stream<T>& stream, const FunctionInfo& source,
                   std::optional<Duration> timeout) {
    push_stream(state, stream, source, timeout);
  }
};

/// A stream inside a record or list.
template <class T>
struct Convert<Stream<T>> {
  static void push(lua_State* state, const Stream<T>& stream) {
    FunctionInfo source;
    source.module = "stream";
    source.name = "next";
    push_stream(state, stream, source, std::nullopt);
  }
};

}  // namespace opshost::lua
