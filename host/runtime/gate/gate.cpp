#include "host/runtime/gate/gate.hpp"

#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::gate {

namespace {

std::string with_article(const std::string& noun) { return (noun == "observe" ? "an " : "a ") + noun; }

}  // namespace

std::optional<std::string> undeclared_use(const FunctionInfo& function, const std::map<std::string, Effect>& uses) {
  if (function.touches == kTouchesNothing) return std::nullopt;
  const auto declared = uses.find(function.module);
  if (declared != uses.end() && function.effect <= declared->second) return std::nullopt;
  const std::string allowed = declared == uses.end() ? "no " + function.module
                                                     : function.module + " = \"" + effect_name(declared->second) + "\"";
  // `local` is a keyword of Lua, so it needs quotes.
  const std::string key = function.module == "local" ? "[\"local\"]" : function.module;
  return function.qualified() + " is " + with_article(effect_name(function.effect)) + ", but the procedure declares " +
         allowed + " in `uses`; add " + key + " = \"" + effect_name(function.effect) + "\" there if it may do this";
}

void Gate::begin(About about) {
  if (signed_plan) {
    for (const auto& difference : signed_plan->begin(about))
      log(Level::warn, "the plan " + signed_plan->name() + ": " + difference);
  }
  plan.set_about(std::move(about));
}

void Gate::check_capability(const FunctionInfo& function, const Scope& scope) const {
  if (const auto problem = undeclared_use(function, *scope.uses)) throw Error("gate.undeclared", *problem);
}

void Gate::check_step(const Scope& scope, const std::string& shown) {
  if (!scope.step) {
    throw Error("gate.outside_step", shown +
                                         " changes something outside of a step; a resume would send it again. Put it "
                                         "into the `run` of a ctx:step");
  }
  const auto& step = *scope.step;
  if (step.is_whole && !step.unrepeatable_change.empty()) {
    throw Error("gate.after_unrepeatable",
                shown + " follows " + step.unrepeatable_change + " in the step \"" + step.path +
                    "\". That change is not repeatable, so it must be the last one of a step with whole = true. Move "
                    "the next change into a step of its own, or remove that option");
  }
}

namespace {

void check_repeatable(const Scope& scope, bool repeatable, const std::string& shown) {
  if (!scope.step->only_repeatable || !scope.step_closed_by(repeatable)) return;
  throw Error("gate.not_repeatable", shown +
                                         " is not repeatable, and a clean-up may run again; set "
                                         "repeatable = true if sending it twice ends in the same state, or use "
                                         "another change");
}

void note_sent(const FunctionInfo& function, const Scope& scope, bool repeatable) {
  if (const auto step = scope.step_closed_by(repeatable)) step->unrepeatable_change = function.qualified();
}

}  // namespace

Verdict Gate::admit(const FunctionInfo& function, const Scope* scope, bool repeatable,
                    const std::function<std::string()>& shown) const {
  const bool in_procedure = scope != nullptr && scope->uses.has_value();
  if (in_procedure) check_capability(function, *scope);
  if (function.effect == Effect::observe) return Verdict::send;
  if (in_procedure) {
    check_step(*scope, shown());
    check_repeatable(*scope, repeatable, shown());
  }
  if (mode == Mode::plan) {
    if (in_procedure) note_sent(function, *scope, repeatable);
    return Verdict::only_plan;
  }
  if (observe_only) {
    throw Error("gate.observe_only", shown() + " changes something, and this was started with --observe-only");
  }
  if (in_procedure) note_sent(function, *scope, repeatable);
  return Verdict::send;
}

}  // namespace opshost::gate
