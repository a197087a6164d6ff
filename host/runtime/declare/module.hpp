#pragma once
// Declares a binding to Lua. One declaration serves as registration, documentation and argument check.
//
//   void declare_docker(lua::Module& module) {
//     module.observe("connect", connect, {{"endpoint", "where the engine listens"}}, "Open an engine");
//     module.type<Container>("Container", "One container of an engine", &Container::subject)
//         .observe("inspect", &Container::inspect, {}, "Everything the engine knows of it", Raises{"docker.not_found"})
//         .observe("logs", logs_of, {}, "Its log")  // Stream<LogLine> logs_of(std::shared_ptr<Container> container)
//         .change("stop", &Container::stop, {{"options", "how"}}, "Stop it gracefully", Repeatable{});
//     module.error("docker.not_found", "the engine has no container of that name", "look at engine:containers()");
//   }
#include <array>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "host/runtime/declare/stream.hpp"

namespace opshost::lua {

struct Param {
  const char* name;
  const char* doc = "";
};

// Optional parts of a declaration, after the documentation sentence.
struct Raises {
  Raises(std::initializer_list<const char*> codes) : codes(codes) {}
  std::vector<const char*> codes;
};
/// Idempotent: sending the call again ends in the same state.
struct Repeatable {};
/// The subject that the function reads or changes, if it is not the handle. `argument` (from 1) narrows it, such as a
/// path.
struct Touches {
  const char* subject;
  int argument = 0;
};
/// The function touches only a part of the handle, named by this argument (from 1): a path.
struct TouchesPath {
  int argument;
};
/// The default timeout of a call. Without it: 60 s.
struct Timeout {
  Duration duration;
};
/// Internal: only the stdlib file of the same module calls it, through native.hidden.
struct Hidden {};
struct Returns {
  const char* doc;
};
/// Of a change: what it does, as the page of a plan says it. The arguments in it are checked when the module is
/// declared; gate/words.hpp has the form.
///
///   .change("stop", ..., Says{"stop the container {self}[ ({grace} to exit)]"})
struct Says {
  const char* words;
};
/// The result is another one in each run, such as an unused name: a saved plan accepts every value in its place.
struct DiffersEachRun {};
/// The call sends the content of a file of this machine, which this argument (from 1) or its field names: a saved plan
/// knows the file by its content.
struct SendsFile {
  int argument;
  const char* field = "";
};
/// Of a change: a function that gets its arguments, without the handle, and throws what the change itself throws for
/// invalid ones. A plan does not call the change, so it calls this.
template <class Check>
struct Checks {
  Check check;
};
template <class Check>
Checks(Check) -> Checks<Check>;
/// Lua code that runs as it is; a test runs it.
struct Example {
  const char* lua;
};

namespace detail {
void apply(FunctionInfo& info, const Raises& raises);
inline void apply(FunctionInfo& info, Repeatable) { info.repeatable = true; }
inline void apply(FunctionInfo& info, Hidden) { info.hidden = true; }
inline void apply(FunctionInfo& info, const Touches& touches) {
  info.touches = touches.subject;
  info.touches_argument = touches.argument;
}
inline void apply(FunctionInfo& info, TouchesPath path) { info.touches_argument = path.argument; }
inline void apply(FunctionInfo& info, Reach reach) { info.reach = reach; }
inline void apply(FunctionInfo& info, const Timeout& timeout) { info.timeout = timeout.duration; }
inline void apply(FunctionInfo& info, const Returns& returns) { info.result_doc = returns.doc; }
inline void apply(FunctionInfo& info, const Says& says) { info.says = says.words; }
inline void apply(FunctionInfo& info, DiffersEachRun) { info.differs_each_run = true; }
inline void apply(FunctionInfo& info, const SendsFile& file) {
  info.file_argument = file.argument;
  info.file_field = file.field;
}
inline void apply(FunctionInfo& info, const Example& example) { info.example = example.lua; }

/// `F`: the type of the function that `callable` calls.
template <class F, class Part>
void apply_to(Callable& callable, const Part& part) {
  apply(callable, part);
}
template <class F, class Check>
void apply_to(Callable& callable, const Checks<Check>& checks) {
  static_cast<WaitingCallable<F>&>(callable).check = [check = checks.check](const auto& params) {
    std::apply(check, params);
  };
}

inline constexpr Duration kDefaultTimeout = std::chrono::seconds(60);

template <class... P>
std::array<const Type*, sizeof...(P)> types_of(std::type_identity<std::tuple<P...>>) {
  return {&type_of<P>()...};
}

/// What a declaration says of a function, and what its C++ signature adds.
struct Declaration {
  Effect effect;
  const char* name;
  const char* doc;
  std::initializer_list<Param> params;
  std::span<const Type* const> param_types;
  const Type* result;
  bool waits;
};

/// The part of make_callable that is the same for all functions. Takes the ownership of `created`: std::make_shared
/// would compile a control block for each signature. Throws Error("internal.declaration") for a change that does not
/// return an Awaitable, because a change waits for its journal record.
std::shared_ptr<Callable> adopt_callable(Callable* created, const Declaration& declaration);

template <class F>
std::shared_ptr<Callable> make_callable(Effect effect, const char* name, F function,
                                        std::initializer_list<Param> params, const char* doc) {
  using Sig = Signature<F>;
  using Awaited = AwaitedResult<typename Sig::Result>;
  using Typed = std::conditional_t<Awaited::waits, WaitingCallable<F>, ImmediateCallable<F>>;
  static_assert(std::tuple_size_v<typename Sig::Params> < 8, "more parameters than a person can order: use a record");
  const Type* result = &type_of<typename Awaited::type>();
  const auto types = types_of(std::type_identity<typename Sig::Params>{});
  return adopt_callable(new Typed(function), {effect, name, doc, params, types, result, Awaited::waits});
}
}  // namespace detail

class Module;

/// Declares the methods of a handle type; see Module::type.
template <class T>
class HandleBuilder;

/// One Lua module, as `require` returns it. Declared on first use, lives as long as the process.
class Module {
 public:
  Module(std::string name, std::string summary);

  Module& doc(std::string text);
  Module& example(std::string lua);
  /// The default subject of its functions: "this machine".
  Module& subject(std::string text);
  /// The default reach of its reads.
  Module& reads(Reach reach);

  template <class F, class... Rest>
  Module& observe(const char* name, F function, std::initializer_list<Param> params, const char* doc,
                  const Rest&... rest) {
    return add(Effect::observe, name, +function, params, doc, rest...);
  }
  template <class F, class... Rest>
  Module& change(const char* name, F function, std::initializer_list<Param> params, const char* doc,
                 const Rest&... rest) {
    return add(Effect::change, name, +function, params, doc, rest...);
  }
  template <class F, class... Rest>
  Module& destroy(const char* name, F function, std::initializer_list<Param> params, const char* doc,
                  const Rest&... rest) {
    return add(Effect::destroy, name, +function, params, doc, rest...);
  }

  /// `subject` returns the name of one handle for messages: "container web-1".
  template <class T, class Subject>
  HandleBuilder<T> type(const char* name, const char* doc, Subject (T::*subject)() const);
  /// A handle type for hidden functions; scripts never see it.
  template <class T>
  void hidden_type(const char* name) {
    lua::handle_class<T>().type = Type{.kind = Kind::handle, .name = name, .module = info_.name};
  }

  /// An error of this module; `Detail` is the record in err.detail.
  template <class Detail = void>
  Module& error(const char* code, const char* meaning, const char* advice) {
    const Type* detail = nullptr;
    if constexpr (!std::is_void_v<Detail>) detail = &type_of<Detail>();
    return add_error(code, meaning, advice, detail);
  }

  // For stdlib's declarations (declare_natives.cpp).
  Module& add_error(const char* code, const char* meaning, const char* advice, const Type* detail);
  void add_type(const Type& type) { mention(&type); }
  void add_lua_function(std::shared_ptr<const FunctionInfo> function);
  void add_lua_method(HandleClass& handle_class, std::shared_ptr<const FunctionInfo> method);
  /// An object type with methods written in Lua: functions whose `owner` is the name of the type.
  void add_lua_handle(const Type& type) { info_.handles.push_back({.type = &type, .methods = {}}); }

  [[nodiscard]] const ModuleInfo& info() const { return info_; }
  [[nodiscard]] const std::vector<std::shared_ptr<Callable>>& functions() const { return functions_; }
  [[nodiscard]] const std::vector<HandleClass*>& handle_classes() const { return handles_; }

 private:
  template <class T>
  friend class HandleBuilder;

  template <class F, class... Rest>
  Module& add(Effect effect, const char* name, F function, std::initializer_list<Param> params, const char* doc,
              const Rest&... rest) {
    auto callable = detail::make_callable(effect, name, function, params, doc);
    (detail::apply_to<F>(*callable, rest), ...);
    add_function(std::move(callable));
    return *this;
  }
  void add_function(std::shared_ptr<Callable> callable);
  void add_method(HandleClass& handle_class, std::shared_ptr<Callable> callable);
  void add_handle(HandleClass& handle_class, const char* name, const char* doc);
  void mention(const Type* type);
  void finish(Callable& callable);
  HandleInfo& info_of(const HandleClass& handle_class);

  ModuleInfo info_;
  std::string subject_;
  Reach reads_ = Reach::subject;
  std::vector<std::shared_ptr<Callable>> functions_;
  std::vector<HandleClass*> handles_;
};

template <class T>
class HandleBuilder {
 public:
  HandleBuilder(Module& module, HandleClass& handle_class) : module_(module), handle_class_(handle_class) {}

  template <class F, class... Rest>
  HandleBuilder& observe(const char* name, F function, std::initializer_list<Param> params, const char* doc,
                         const Rest&... rest) {
    return add(Effect::observe, name, function, params, doc, rest...);
  }
  template <class F, class... Rest>
  HandleBuilder& change(const char* name, F function, std::initializer_list<Param> params, const char* doc,
                        const Rest&... rest) {
    return add(Effect::change, name, function, params, doc, rest...);
  }
  template <class F, class... Rest>
  HandleBuilder& destroy(const char* name, F function, std::initializer_list<Param> params, const char* doc,
                         const Rest&... rest) {
    return add(Effect::destroy, name, function, params, doc, rest...);
  }
  /// Allows this handle wherever a declaration takes a `Part`, its own methods included.
  template <class Part>
  HandleBuilder& also(const std::shared_ptr<Part>& (T::*part)() const) {
    module_.hidden_type<Part>(handle_class_.type.name.c_str());
    handle_class_.also[&handle_class<Part>()] = [part](const std::shared_ptr<void>& object) -> std::shared_ptr<void> {
      return (static_cast<const T*>(object.get())->*part)();
    };
    return *this;
  }
  /// Allows this handle wherever a declaration takes a `Base`.
  template <class Base>
  HandleBuilder& also() {
    handle_class_.also[&handle_class<Base>()] = [](const std::shared_ptr<void>& object) -> std::shared_ptr<void> {
      return std::static_pointer_cast<Base>(std::static_pointer_cast<T>(object));
    };
    return *this;
  }
  /// Gives scripts `:close()`; afterwards every other method raises `closed`. The handle then drops its object, which
  /// lives on until calls in progress have ended.
  HandleBuilder& closes() {
    handle_class_.close = [](void*) {};
    return *this;
  }
  /// The same for an object that `close` has to end before.
  HandleBuilder& closes(void (T::*close)()) {
    handle_class_.close = [close](void* object) { (static_cast<T*>(object)->*close)(); };
    return *this;
  }

 private:
  template <class F, class... Rest>
  HandleBuilder& add(Effect effect, const char* name, F function, std::initializer_list<Param> params, const char* doc,
                     const Rest&... rest) {
    auto callable = detail::make_callable(effect, name, as_method(function), params, doc);
    (detail::apply_to<decltype(as_method(function))>(*callable, rest), ...);
    module_.add_method(handle_class_, std::move(callable));
    return *this;
  }

  Module& module_;
  HandleClass& handle_class_;
};

template <class T, class Subject>
HandleBuilder<T> Module::type(const char* name, const char* doc, Subject (T::*subject)() const) {
  auto& shared = handle_class<T>();
  shared.subject = [subject](const void* object) { return (static_cast<const T*>(object)->*subject)(); };
  if constexpr (requires(const T& object) { object.lasting_subject(); })
    shared.lasting_subject = [](const void* object) { return static_cast<const T*>(object)->lasting_subject(); };
  add_handle(shared, name, doc);
  return {*this, shared};
}

/// Pushes the module's table of functions, read-only. May raise (memory).
void push_module(lua_State* state, Module& module);

}  // namespace opshost::lua
