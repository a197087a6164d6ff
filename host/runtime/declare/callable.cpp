#include "host/runtime/declare/callable.hpp"

#include <algorithm>
#include <new>

#include "host/runtime/base/secrets/command_patterns.hpp"
#include "host/runtime/declare/interception.hpp"
#include "host/runtime/declare/returned.hpp"
#include "host/runtime/declare/seam.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/fiber/stop.hpp"
#include "host/runtime/gate/refused_subjects.hpp"
#include "host/runtime/gate/shown_call.hpp"
#include "host/runtime/gate/unfilled_text.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/returned_lists.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost::lua {

namespace {

std::string plural(std::size_t count, const char* noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

/// A function of a module without a name (host/runtime/natives/declared.hpp): no script calls it, so it passes no gate,
/// and errors do not name it.
bool is_native(const FunctionInfo& info) { return info.module.empty(); }

void raise_if_stopped(lua_State* state) {
  const auto* fiber = context_of(state).scheduler->current();
  if (fiber != nullptr && fiber->must_stop()) throw StoppedFiber{};
}

/// Runs the call and converts every C++ exception to a Lua error value. No C++ object is alive when it returns. A Lua
/// error (memory, while a result is pushed) unwinds through this function, so it must not be noexcept.
int guarded_call(lua_State* state, Callable& callable) {
  try {
    if (callable.waits) {
      check_may_wait(state);
      raise_if_stopped(state);
    }
    return callable.call(state);
  } catch (const StoppedFiber&) {
    return push_raised_stop(state, callable.qualified());
  } catch (const PlanUnknown& unknown) {
    return push_raised_unknown(state, unknown);
  } catch (const Error& error) {
    return push_raised(state, error, callable);
  } catch (const std::bad_alloc&) {
    return push_raised(state, Error("script.memory", "the system refuses more memory"), callable);
  } catch (const std::exception& unexpected) {
    return push_raised(state,
                       Error("internal.exception", std::string("unexpected: ") + unexpected.what() +
                                                       "; this is a defect of opshost, please report it"),
                       callable);
  }
}

int enter(lua_State* state) {
  auto* callable = static_cast<Callable*>(lua_touserdata(state, lua_upvalueindex(1)));
  const int result = guarded_call(state, *callable);
  if (result == kRaise) return lua_error(state);
  if (result == kPark) {
    fiber::Scheduler::push_sentinel(state);
    return lua_yield(state, 1);
  }
  if (result == 1 && !callable->waits && !is_native(*callable))
    note_returned_lists(state, lua_gettop(state), *callable->result);
  return result;
}

ValueList arguments_from(lua_State* state, const FunctionInfo& info) {
  ValueList arguments;
  const int first = info.owner.empty() ? 1 : 2;
  const int last = lua_gettop(state);
  arguments.reserve(static_cast<std::size_t>(std::max(last - first + 1, 0)));
  for (int i = first; i <= last; ++i) arguments.push_back(argument_from_lua(state, i));
  return arguments;
}

/// The file or node in the subject that the call names; empty: none.
std::string path_of(const FunctionInfo& info, const ValueList& arguments) {
  const auto position = static_cast<std::size_t>(info.touches_argument);
  if (position < 1 || position > arguments.size()) return {};
  const auto* text = arguments[position - 1].get_if<std::string>();
  return text == nullptr ? std::string() : *text;
}

std::string subject_of(lua_State* state, const FunctionInfo& info, const std::string& path) {
  if (!info.owner.empty() && info.touches.empty()) {
    if (const auto* box = to_any_handle(state, 1)) return handle_subject(*box);
    std::string label;
    if (is_unknown(state, 1, &label)) return "<" + label + ">";
  }
  return path.empty() ? info.touches : info.touches + " > " + path;
}

int push_planned_result(lua_State* state, const FunctionInfo& info, const std::string& label) {
  if (info.waits) lua_pushboolean(state, 1);
  if (info.result->kind == Kind::nothing) return info.waits ? 1 : 0;
  if (!can_be_unknown(*info.result)) throw PlanUnknown{label};
  int count = 0;
  if (!protect(state, [&](lua_State* inner) { return push_unknown(inner, *info.result, label), 1; }, count)) {
    throw Error("script.memory", "no memory left for the plan");
  }
  return info.waits ? 2 : 1;
}

}  // namespace

int push_raised(lua_State* state, Error error, const FunctionInfo& info) {
  if (error.op().empty() && !is_native(info)) error.set_op(info.qualified());
  int count = 0;
  protect(state, [&](lua_State* inner) { return push_error(inner, error), locate_error(inner), 1; }, count);
  return kRaise;
}

int push_raised_stop(lua_State* state, const std::string& operation) {
  int count = 0;
  protect(
      state,
      [&](lua_State* inner) {
        const auto* fiber = context_of(inner).scheduler->current();
        push_stopped(inner, *fiber, fiber->stop_reason, operation, {});
        locate_error(inner);
        return 1;
      },
      count);
  return kRaise;
}

int push_raised_unknown(lua_State* state, const PlanUnknown& unknown) {
  int count = 0;
  protect(
      state,
      [&](lua_State* inner) {
        push_plan_unknown(inner, unknown.label);
        locate_error(inner);
        return 1;
      },
      count);
  return kRaise;
}

Callable::Callable() = default;
Callable::~Callable() = default;

void push_callable(lua_State* state, Callable& callable) {
  if (callable.waits) push_waits(state);
  lua_pushlightuserdata(state, &callable);
  lua_pushcclosure(state, enter, 1);
  const bool is_change = callable.waits && callable.effect != Effect::observe;
  if (is_change) lua_pushstring(state, callable.qualified().c_str());
  if (callable.waits) lua_call(state, is_change ? 2 : 1, 1);
  if (seam != nullptr && !is_native(callable)) seam(state, callable);
  if (callable.waits && !is_native(callable)) make_interceptable(state, callable);
}

namespace {

char owner_metatable_key;
using Owner = std::shared_ptr<Callable>;

int collect_owner(lua_State* state) {
  static_cast<Owner*>(lua_touserdata(state, 1))->~Owner();
  return 0;
}

void push_owner(lua_State* state, Owner callable) {
  void* memory = lua_newuserdata(state, sizeof(Owner));
  new (memory) Owner(std::move(callable));
  lua_pushlightuserdata(state, &owner_metatable_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  lua_setmetatable(state, -2);
}

void ensure_owner_metatable(lua_State* state) {
  lua_pushlightuserdata(state, &owner_metatable_key);
  lua_rawget(state, LUA_REGISTRYINDEX);
  const bool there = lua_istable(state, -1);
  lua_pop(state, 1);
  if (there) return;
  lua_pushlightuserdata(state, &owner_metatable_key);
  lua_createtable(state, 0, 1);
  lua_pushcfunction(state, collect_owner);
  lua_setfield(state, -2, "__gc");
  lua_rawset(state, LUA_REGISTRYINDEX);
}

}  // namespace

void push_owned_callable(lua_State* state, std::shared_ptr<Callable> callable) {
  ensure_owner_metatable(state);
  const bool waits = callable->waits;
  if (waits) push_waits(state);
  lua_pushlightuserdata(state, callable.get());
  push_owner(state, std::move(callable));
  lua_pushcclosure(state, enter, 2);
  if (waits) lua_call(state, 1, 1);
  mark_stream(state);  // nothing else is owned by its function
}

void throw_wrong_argument(const FunctionInfo& info, int position, const Mismatch& mismatch) {
  std::string text;
  std::string name;
  if (position == 0) {
    text = "wrong self (call it with a colon, " + info.qualified() + "): ";
  } else {
    name = info.params.at(static_cast<std::size_t>(position) - 1).name;
    text = "argument " + std::to_string(position) + " \"" + name;
    if (!mismatch.path.empty()) text += (mismatch.path.front() == '[' ? "" : ".") + mismatch.path;
    text += "\": ";
  }
  throw Error("usage.argument", text + mismatch.text(name)).during(info.qualified());
}

void check_argument_count(lua_State*, const FunctionInfo& info, int given) {
  if (static_cast<std::size_t>(std::max(given, 0)) <= info.params.size()) return;
  throw Error("usage.argument",
              "takes at most " + plural(info.params.size(), "argument") + ", got " + std::to_string(given))
      .during(info.qualified());
}

void admit_at_once(lua_State* state, const Callable& callable) {
  if (is_native(callable)) return;
  auto& context = context_of(state);
  const auto* fiber = context.scheduler->current();
  const auto* scope = fiber == nullptr ? nullptr : fiber->scope.get();
  if (context.gate->passes_freely(callable, scope)) return;
  (void)context.gate->admit(callable, scope, true, [&] { return callable.qualified(); });
  if (context.gate->mode != gate::Mode::plan) return;
  journal::Intent intent;
  fill_intent(intent, state, callable, true);
  context.gate->plan.add_read(callable, intent, scope);
}

namespace {

const gate::Scope* current_scope(lua_State* state) { return context_of(state).scheduler->current_scope(); }

bool passes_freely(lua_State* state, const Callable& callable) {
  return context_of(state).gate->passes_freely(callable, current_scope(state));
}

/// The file of this machine whose content the call sends; empty: none.
std::string file_sent_by(const FunctionInfo& info, const ValueList& arguments) {
  const auto position = static_cast<std::size_t>(info.file_argument);
  if (position < 1 || position > arguments.size()) return {};
  const auto& argument = arguments[position - 1];
  if (!info.file_field.empty()) return text_field(argument, info.file_field);
  const auto* text = argument.get_if<std::string>();
  return text == nullptr ? std::string() : *text;
}

journal::Compared compared_of(lua_State* state, const FunctionInfo& info, const ValueList& arguments) {
  journal::Compared compared{.file = file_sent_by(info, arguments)};
  for (int i = 1; i <= lua_gettop(state); ++i) {
    const auto* box = to_any_handle(state, i);
    if (box == nullptr) continue;
    if (i == 1 && !info.owner.empty() && info.touches.empty()) compared.subject = handle_lasting_subject(*box);
    if (box->object && box->handle_class->content) compared.content += box->handle_class->content(box->object.get());
  }
  return compared;
}

/// A ready step sends {"sh", "-c", SCRIPT, "ops.ensure", PATH, WORDS...} (stdlib/internal/ensure/target.lua). Plans and
/// journals get {"ops.ensure", WORDS...} and the user, so a saved plan does not depend on the text of the script. PATH
/// is all that the command reads or changes; empty: anything.
void summarize_script(journal::Intent& intent, const gate::Scope* scope) {
  if (scope == nullptr || scope->filled != std::vector<std::string>{"script"} || intent.arguments.size() < 2) return;
  constexpr std::size_t kName = 3;
  constexpr std::size_t kPath = 4;
  auto& command = intent.arguments[intent.arguments.size() - 2];
  const auto* argv = command.get_if<ValueList>();
  if (argv == nullptr || argv->size() <= kPath || (*argv)[kName] != Value("ops.ensure")) return;
  if (const auto* path = (*argv)[kPath].get_if<std::string>()) intent.path = *path;
  if (scope->caller && !scope->sensitive) intent.description = scope->caller->words.text;
  ValueList words(argv->begin() + kPath, argv->end());
  words.front() = (*argv)[kName];
  command = std::move(words);
  ValueMap options;
  for (const char* name : {"as_user", "container"}) {
    if (const auto* value = intent.arguments.back().field(name)) options.emplace_back(name, *value);
  }
  intent.arguments.pop_back();
  if (!options.empty()) intent.arguments.emplace_back(std::move(options));
}

/// True if an option record among the arguments has `repeatable = true`.
bool has_repeatable_option(const FunctionInfo& info, const ValueList& arguments) {
  for (std::size_t i = 0; i < std::min(arguments.size(), info.params.size()); ++i) {
    const Type* type = info.params[i].type;
    const auto& fields = (type->kind == Kind::optional ? type->element : type)->fields;
    const Value* option = arguments[i].field("repeatable");
    if (option == nullptr || *option != Value(true)) continue;
    if (std::ranges::any_of(fields, [](const Field& field) { return field.name == "repeatable"; })) return true;
  }
  return false;
}

}  // namespace

void fill_intent(journal::Intent& intent, lua_State* state, const Callable& callable, bool repeatable) {
  intent.arguments = arguments_from(state, callable);
  hide_bound_passwords(intent.arguments);
  intent.path = path_of(callable, intent.arguments);
  summarize_script(intent, current_scope(state));
  intent.subject = subject_of(state, callable, intent.path);
  if (passes_freely(state, callable)) return;
  intent.function = callable.qualified();
  intent.at = script_position(state);
  const auto* scope = current_scope(state);
  if (scope != nullptr && scope->step) intent.step = scope->step->path;
  intent.sensitive = scope != nullptr && scope->sensitive;
  const auto& checks = *context_of(state).gate;
  const bool is_compared = checks.mode == gate::Mode::plan || checks.signed_plan != nullptr;
  if (is_compared && callable.effect != Effect::observe)
    intent.compared = compared_of(state, callable, intent.arguments);
  // The conversion of a record ends at its first unknown, in the table's random order, so it may have missed this.
  if (checks.mode == gate::Mode::plan && has_repeatable_option(callable, intent.arguments)) repeatable = true;
  intent.repeatable = scope == nullptr ? repeatable : scope->may_repeat(repeatable);
  if (scope != nullptr) intent.diff = scope->diff;
}

void refuse_stdout_file_of_read(Effect effect, const std::optional<std::string>& stdout_file) {
  if (effect != Effect::observe || !stdout_file) return;
  throw Error("usage.argument",
              "stdout_file replaces a file of this machine, which is a change; use `run`, not `read`");
}

bool is_only_planned(lua_State* state, const Callable& callable, const journal::Intent& intent) {
  if (callable.effect != Effect::observe) {
    check_filled_in(intent.arguments);
    check_subject(intent.subject, intent.step);
    check_module(callable.module, intent.step);
  }
  if (passes_freely(state, callable)) return false;
  const auto verdict = context_of(state).gate->admit(callable, current_scope(state), intent.repeatable,
                                                     [&] { return gate::shown_call(intent); });
  return verdict == gate::Verdict::only_plan;
}

bool mentions_unknown(lua_State* state, const ValueList& arguments) {
  std::optional<std::vector<std::string>> labels;
  const std::function<bool(const Value&)> mentions = [&](const Value& value) {
    if (const auto* list = value.get_if<ValueList>()) return std::ranges::any_of(*list, mentions);
    if (const auto* map = value.get_if<ValueMap>())
      return std::ranges::any_of(*map, mentions, &ValueMap::value_type::second);
    const auto* opaque = value.get_if<Opaque>();
    const auto* text = opaque != nullptr && !opaque->secret ? &opaque->shown : value.get_if<std::string>();
    if (text == nullptr || !text->contains('<')) return false;
    if (!labels) labels = unknown_labels(state);
    return std::ranges::any_of(*labels, [text](const auto& label) { return text->contains("<" + label + ">"); });
  };
  return std::ranges::any_of(arguments, mentions);
}

int answer_with_unknown_argument(lua_State* state, const Callable& callable) {
  journal::Intent intent;
  fill_intent(intent, state, callable, true);
  return push_planned_result(state, callable, "answer of " + gate::shown_call(intent));
}

}  // namespace opshost::lua
