// Calls without a client. They pass the gate, the guards, the journal and the timeouts like real ones; Lua supplies the
// reply (stdlib/internal/test/child/calls.lua).
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/declare/normalize.hpp"
#include "host/runtime/declare/seam.hpp"
#include "host/runtime/fiber/event.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/mock_handle.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/natives/test/test_natives.hpp"

namespace opshost::lua {

namespace {

std::optional<Duration> duration_field(lua_State* state, int table, const char* name) {
  lua_getfield(state, table, name);
  const auto duration = lua_isnumber(state, -1) != 0 ? seconds_to_duration(lua_tonumber(state, -1)) : std::nullopt;
  lua_pop(state, 1);
  return duration;
}

/// Works on a Lua table. It calls `send(change_key, repeatable)`, waits for `delay` (nil: for ever), calls `receive()`,
/// and ends with `error` or `result`. Before that it writes the notes `tracked` or `untracked`.
class MockOperation final : public Operation {
 public:
  MockOperation(Context& context, const FunctionInfo& info, int table)
      : Operation(context, info), scheduler_(*context.scheduler), info_(info), table_(table), delay_(executor()) {}

 protected:
  Awaitable<void> execute() override {
    for (const char* name : {"tracked", "untracked"}) {
      const std::string key = name;
      auto note = field(name, value_from_lua);
      if (auto* fields = note.get_if<ValueMap>()) fields->emplace_back("key", change_key());
      if (!note.is_null() && !change_key().empty()) co_await note_durably(key, std::move(note));
    }
    ValueList about;
    about.emplace_back(change_key());
    about.emplace_back(intent().repeatable);
    co_await run_field("send", std::move(about));
    const auto delay = field("delay", [](lua_State* state, int at) { return duration_field(state, at - 1, "delay"); });
    if (delay) scheduler_.timers().set(delay_, fiber::from_now(*delay));
    co_await delay_.passed.wait(*this);
    scheduler_.timers().remove(delay_);
    if (Call::stop().stopped()) throw field("stopped", to_error);
    ValueList none;
    co_await run_field("receive", std::move(none));
    if (field("error", is_error)) throw field("error", to_error);
  }

  int push_results(lua_State* state) override {
    if (info_.result->kind == Kind::nothing) return 0;
    lua_rawgeti(state, LUA_REGISTRYINDEX, table_);
    lua_getfield(state, -1, "result");
    lua_replace(state, -2);
    return 1;
  }

 private:
  /// A timer of the scheduler, because Asio's would wait in real time.
  struct Delay final : fiber::Timer {
    explicit Delay(const asio::any_io_executor& executor) : passed(executor) {}
    void expired() override { passed.notify(); }
    Event passed;
  };

  template <class Read>
  std::invoke_result_t<Read, lua_State*, int> field(const char* name, Read read) {
    lua_State* state = scheduler_.main();
    const int top = lua_gettop(state);
    lua_rawgeti(state, LUA_REGISTRYINDEX, table_);
    lua_getfield(state, -1, name);
    auto value = read(state, top + 2);
    lua_settop(state, top);
    return value;
  }

  Awaitable<void> run_field(const char* name, ValueList arguments) {
    const int function = field(name, [](lua_State* state, int) { return luaL_ref(state, LUA_REGISTRYINDEX); });
    co_await run_callback(function, std::move(arguments));
    luaL_unref(scheduler_.main(), LUA_REGISTRYINDEX, function);
  }

  fiber::Scheduler& scheduler_;
  const FunctionInfo& info_;
  int table_;  ///< never freed, because this object may outlive the VM; Lua empties the table after the call
  Delay delay_;
};

/// Takes the arguments of the real function, and then the table of MockOperation, which also has `timeout`,
/// `repeatable` and `subject`. A function that does not wait only checks its arguments and the gate.
class MockCallable final : public Callable {
 public:
  explicit MockCallable(const FunctionInfo& real) { static_cast<FunctionInfo&>(*this) = real; }

  int call(lua_State* state) override {
    const int call = lua_gettop(state);
    const auto limit = duration_field(state, call, "timeout");
    const bool may_repeat = repeatable || field_flag(state, call, "repeatable");
    const auto subject = field_text(state, call, "subject");
    const int table = luaL_ref(state, LUA_REGISTRYINDEX);
    const bool known = is_lua || check_arguments(state);
    if (!waits) {
      admit_at_once(state, *this);
      return known ? 0 : answer_with_unknown_argument(state, *this);
    }
    const auto operation = std::make_shared<MockOperation>(context_of(state), *this, table);
    fill_intent(operation->intent(), state, *this, may_repeat);
    if (!subject.empty()) operation->intent().subject = subject;
    if (is_only_planned(state, *this, operation->intent())) {
      operation->begin_planned();
      return kPark;
    }
    if (!known) return answer_with_unknown_argument(state, *this);
    operation->begin(limit);
    return kPark;
  }

  const Type* self = nullptr;  ///< of a public method

 private:
  /// False: one of them is a plan's unknown.
  bool check_arguments(lua_State* state) const {
    const int given = lua_gettop(state);
    const int skipped = owner.empty() ? 0 : 1;
    if (!hidden) check_argument_count(state, *this, given - skipped);
    const int count = static_cast<int>(params.size());
    bool known = true;
    for (int position = self == nullptr ? 1 : 0; position <= count; ++position) {
      const auto& type = position == 0 ? *self : *params[static_cast<std::size_t>(position) - 1].type;
      lua_settop(state, std::max(given, count + skipped));
      Mismatch mismatch;
      if (push_normalized(state, position + skipped, type, mismatch)) continue;
      if (!mismatch.plan_unknown && !hidden) throw_wrong_argument(*this, position, mismatch);
      known = known && !mismatch.plan_unknown;
    }
    lua_settop(state, given);
    return known;
  }
};

std::unique_ptr<MockCallable> find_mocked(const Module& module, std::string_view name) {
  std::unique_ptr<MockCallable> mock;
  const auto search = [&](const auto& functions, const Type* self) {
    for (const auto& function : functions) {
      if (mock || function->qualified() != name) continue;
      mock = std::make_unique<MockCallable>(*function);
      mock->self = self;
    }
  };
  search(module.functions(), nullptr);
  search(module.info().functions, nullptr);
  for (const auto& handle : module.info().handles) search(handle.methods, handle.type);
  if (!mock) throw Error("internal.declaration", "there is no function " + std::string(name));
  return mock;
}

// mock_function(module, qualified name, is_free) -> function. `is_free`: the module need not be in a procedure's `uses`
int mock_function(lua_State* state) {
  return native_body(state, [state] {
    static std::vector<std::unique_ptr<MockCallable>> mocks;
    mocks.push_back(find_mocked(*ModuleList::of(state).find(luaL_checkstring(state, 1)), view_at(state, 2)));
    if (lua_toboolean(state, 3) != 0) mocks.back()->touches = gate::kTouchesNothing;
    const auto outer = std::exchange(seam, nullptr);
    push_callable(state, *mocks.back());
    seam = outer;
    return 1;
  });
}

// mock_handle(module, class, subject [, handle]) -> a new mock handle, or this one with a new subject; nil: no such
// class
int mock_handle(lua_State* state) {
  if (lua_isnoneornil(state, 4)) {
    auto* found = class_named(view_at(state, 2));
    // Several modules have a Cluster.
    for (auto* own : ModuleList::of(state).find(luaL_checkstring(state, 1))->handle_classes()) {
      if (own->type.name == view_at(state, 2)) found = own;
    }
    if (found == nullptr) return 0;
    push_handle(state, *found, mock_object());
  }
  to_any_handle(state, lua_gettop(state))->closed_subject = view_at(state, 3);
  return 1;
}

}  // namespace

void add_mock_natives(lua_State* state) {
  set_native(state, "mock_function", mock_function);
  set_native(state, "mock_handle", mock_handle);
}

}  // namespace opshost::lua
