// The scope of the current fiber: its permissions and its place in the procedure. For procedures in stdlib.
#include <algorithm>

#include "host/runtime/base/text/names.hpp"
#include "host/runtime/declare/module_list.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/gate/gate.hpp"
#include "host/runtime/gate/guard.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

Effect effect_named(const std::string& name, const std::string& module) {
  for (const auto effect : {Effect::observe, Effect::change, Effect::destroy}) {
    if (name == effect_name(effect)) return effect;
  }
  const std::vector<std::string> names{"observe", "change", "destroy"};
  throw Error("procedure.definition", "`uses` says " + module + " = " + describe(Value(name)) +
                                          ", expected \"observe\", \"change\" or \"destroy\"" +
                                          did_you_mean(name, names));
}

std::map<std::string, Effect> read_uses(lua_State* state, int index) {
  std::map<std::string, Effect> uses;
  for (lua_pushnil(state); lua_next(state, index) != 0; lua_pop(state, 1)) {
    const auto value = value_from_lua(state, -1);
    const auto key = value_from_lua(state, -2);
    const auto* module = key.get_if<std::string>();
    const auto* effect = value.get_if<std::string>();
    if (module == nullptr || effect == nullptr) {
      throw Error("procedure.definition", "`uses` is a table of module = \"observe\", \"change\" or \"destroy\"; got " +
                                              describe(key) + " = " + describe(value));
    }
    uses[*module] = effect_named(*effect, *module);
  }
  return uses;
}

std::shared_ptr<gate::Step> read_step(lua_State* state, int index) {
  auto step = std::make_shared<gate::Step>();
  step->path = field_text(state, index, "path");
  step->repeatable = field_flag(state, index, "repeatable");
  step->only_repeatable = field_flag(state, index, "only_repeatable");
  step->unless_so = field_flag(state, index, "unless_so");
  step->is_whole = field_flag(state, index, "is_whole");
  lua_getfield(state, index, "command_timeout");
  lua_getfield(state, index, "default_timeout");
  step->command_timeout = seconds_to_duration(lua_tonumber(state, -2)).value_or(Duration{});
  step->default_timeout = seconds_to_duration(lua_tonumber(state, -1)).value_or(Duration{});
  lua_pop(state, 2);
  return step;
}

/// Replaces the fields of the scope by those in the table at index 1; others are kept.
void read_scope(lua_State* state, gate::Scope& scope) {
  // Puts the field at index 2 and returns its type.
  const auto field = [state](const char* name) {
    lua_settop(state, 1);
    lua_getfield(state, 1, name);
    return lua_type(state, 2);
  };
  if (field("frame") == LUA_TNUMBER) scope.frame = static_cast<std::uint64_t>(lua_tonumber(state, 2));
  if (const int type = field("uses"); type == LUA_TTABLE) {
    scope.uses = read_uses(state, 2);
  } else if (type != LUA_TNIL) {
    scope.uses = {};  // false: the runtime's own call, which the script need not declare
  }
  if (const int type = field("step"); type != LUA_TNIL) {
    scope.step = type == LUA_TTABLE ? read_step(state, 2) : nullptr;
    // A fact in a step has no step of its own, and stays as sensitive as that one.
    if (scope.step) scope.sensitive = field_flag(state, 2, "sensitive");
  }
  if (field_flag(state, 1, "unguarded")) scope.guards.clear();
  if (field_flag(state, 1, "read_only")) scope.read_only = true;
  if (field_flag(state, 1, "watched")) scope.look = std::make_shared<gate::Look>(gate::Look{.outer = scope.look});
  if (field_flag(state, 1, "edits")) scope.edits = true;
  if (field_flag(state, 1, "sensitive")) scope.sensitive = true;
  if (field("diff") == LUA_TSTRING) scope.diff = field_text(state, 1, "diff");
  Mismatch ignored;
  if (std::vector<std::string> codes; field("caught") == LUA_TTABLE && read(state, 2, codes, ignored)) {
    scope.caught.insert(scope.caught.end(), codes.begin(), codes.end());
  }
  if (std::vector<std::string> names; field("filled") == LUA_TTABLE && read(state, 2, names, ignored)) {
    scope.filled = std::move(names);
  }
  if (field("caller") == LUA_TSTRING && !scope.sensitive) {
    gate::Words words{.text = lua_tostring(state, 2), .has_all = field_flag(state, 1, "caller_says_all")};
    scope.caller = std::make_shared<gate::WordsOfCaller>(
        gate::WordsOfCaller{.words = std::move(words), .changes = 0, .outer = scope.caller});
  }
  if (field("guard") == LUA_TFUNCTION) {
    int reference = 0;
    std::shared_ptr<void> slot;
    read_function(state, 2, reference, slot, ignored);
    scope.guards.push_back(std::make_shared<gate::Guard>(reference, std::move(slot)));
  }
}

const gate::Scope* current_scope(const Context* context) { return context->scheduler->current_scope(); }

/// `change` may have: frame, uses, step ({path =, repeatable =, ...}, or false), guard (a function), unguarded,
/// read_only, edits, sensitive, diff, watched, caught ({code, ...}), caller (its words), caller_says_all, filled
/// ({option, ...}).
void push_scope(const RawValue& change) {
  auto& fiber = *context_of(change.state).scheduler->current();
  auto scope = fiber.scope ? std::make_shared<gate::Scope>(*fiber.scope) : std::make_shared<gate::Scope>();
  read_scope(change.state, *scope);
  fiber.outer_scopes.push_back(std::exchange(fiber.scope, std::move(scope)));
  ++fiber.blocks;
}

void pop_scope(const Context* context) {
  auto& fiber = *context->scheduler->current();
  check_native_use(!fiber.outer_scopes.empty(), "pop_scope without push_scope");
  fiber.scope = std::move(fiber.outer_scopes.back());
  fiber.outer_scopes.pop_back();
  --fiber.blocks;
}

std::uint64_t current_frame(const Context* context) {
  const auto* scope = current_scope(context);
  return scope == nullptr ? 0 : scope->frame;
}

std::optional<std::string> step_path(const Context* context) {
  const auto* scope = current_scope(context);
  return scope == nullptr || !scope->step ? std::nullopt : std::optional(scope->step->path);
}

bool is_read_only(const Context* context) {
  const auto* scope = current_scope(context);
  return scope != nullptr && scope->read_only;
}

bool has_unrepeatable_change(const Context* context) {
  const auto* scope = current_scope(context);
  return scope != nullptr && scope->step && !scope->step->unrepeatable_change.empty();
}

bool in_sensitive_step(const Context* context) {
  const auto* scope = current_scope(context);
  return scope != nullptr && scope->sensitive;
}

bool keeps_diff(const Context* context) {
  return context->gate->journal != nullptr && context->gate->mode != gate::Mode::plan && !in_sensitive_step(context);
}

std::size_t look(const Context* context) {
  const auto* scope = current_scope(context);
  check_native_use(scope != nullptr && scope->look, "look outside of a scope with `watched`");
  return context->gate->plan.keep(scope->look);
}

bool has_read(std::size_t look, const Context* context) { return !context->gate->plan.kept(look).reads.empty(); }

std::optional<std::size_t> stale_read(std::size_t look, const Context* context) {
  const auto change = context->gate->plan.kept(look).stale;
  return change == 0 ? std::nullopt : std::optional(change);
}

std::optional<std::size_t> change_behind(std::optional<std::size_t> look, const Context* context) {
  const auto& plan = context->gate->plan;
  const auto change = look ? plan.first_change_behind(plan.kept(*look)) : plan.relies_on();
  return change == 0 ? std::nullopt : std::optional(change);
}

void rely_on(std::size_t change, const Context* context) { context->gate->plan.rely_on(change); }

/// True if no function of the module touches anything. Procedures need not declare such a module, but may.
bool touches_nothing(const Module* module) {
  return module != nullptr && !module->functions().empty() &&
         std::all_of(module->functions().begin(), module->functions().end(),
                     [](const auto& function) { return function->touches == gate::kTouchesNothing; });
}

void check_callee_uses(const RawValue& uses) {
  const auto& context = context_of(uses.state);
  const auto* scope = current_scope(&context);
  if (scope == nullptr || !scope->uses) return;
  for (const auto& [module, effect] : read_uses(uses.state, uses.index)) {
    if (touches_nothing(context.modules->find(module))) continue;
    const auto allowed = scope->uses->find(module);
    if (allowed != scope->uses->end() && effect <= allowed->second) continue;
    throw Error("gate.undeclared", "the called procedure uses " + module + " = \"" + effect_name(effect) +
                                       "\", which its caller does not declare; add it to the caller's `uses`");
  }
}

OnStack unknown_value(const RawString& label) {
  push_unknown(label.state, type_of<Any>(), std::string(label.text));
  return {};
}

}  // namespace

void declare_scope_natives(Module& natives) {
  natives.observe("push_scope", push_scope, {{"change"}}, "Change the fiber's scope until pop_scope()");
  natives.observe("pop_scope", pop_scope, {}, "Return to the scope before");
  natives.observe("frame", current_frame, {}, "The id of the fiber's current group, item or call; 0: none");
  natives.observe("step_path", step_path, {}, "The path of the current step, or nil");
  natives.observe("is_read_only", is_read_only, {}, "True in a fact, a guard or a step's `done`");
  natives.observe("has_unrepeatable_change", has_unrepeatable_change, {},
                  "True if the current step has sent or planned a change that must be its last");
  natives.observe("in_sensitive_step", in_sensitive_step, {}, "True within a step with `sensitive`");
  natives.observe("keeps_diff", keeps_diff, {}, "True if a journal will have the `diff` of the next change");
  natives.observe("look", look, {}, "In a scope with `watched`: the reads so far, for change_behind and has_read");
  natives.observe("has_read", has_read, {{"look"}}, "False if there were no reads");
  natives.observe("change_behind", change_behind, {{"look"}},
                  "The first planned change that may alter these reads, or nil; without `look`: the script's own");
  natives.observe("stale_read", stale_read, {{"look"}},
                  "The first planned change before one of these reads that may alter it, or nil");
  natives.observe("rely_on", rely_on, {{"change"}}, "Note that the script has read what this change may alter");
  natives.observe("check_callee_uses", check_callee_uses, {{"uses"}},
                  "Raise if a called procedure uses more than its caller may");
  natives.observe("unknown", unknown_value, {{"label"}}, "An unknown value of the plan");
}

}  // namespace opshost::lua
