#include "host/runtime/declare/module.hpp"

#include <algorithm>

#include "host/runtime/declare/type_text.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/gate/words.hpp"
#include "host/runtime/lua/sandbox/read_only.hpp"
#include "host/runtime/lua/vm.hpp"

namespace opshost::lua {

void detail::apply(FunctionInfo& info, const Raises& raises) {
  for (const char* code : raises.codes) info.raises.emplace_back(code);
}

std::shared_ptr<Callable> detail::adopt_callable(Callable* created, const Declaration& declaration) {
  std::shared_ptr<Callable> callable(created);
  if (declaration.waits) {
    callable->timeout = kDefaultTimeout;
  } else if (declaration.effect != Effect::observe) {
    throw Error("internal.declaration", std::string(declaration.name) +
                                            " is declared as a change but does not wait; a change waits for "
                                            "its journal record, so it must return an Awaitable");
  } else if (declaration.result->kind != Kind::stream) {
    // Without waiting it cannot have asked a server. A stream can: it is read later.
    callable->reach = Reach::nothing;
  }
  callable->name = declaration.name;
  callable->doc = declaration.doc;
  callable->effect = declaration.effect;
  callable->waits = declaration.waits;
  callable->result = declaration.result;
  auto type = declaration.param_types.begin();
  for (const auto& param : declaration.params)
    callable->params.push_back({param.name, param.doc, type != declaration.param_types.end() ? *type++ : nullptr});
  return callable;
}

Module::Module(std::string name, std::string summary) {
  info_.name = std::move(name);
  info_.summary = std::move(summary);
}

Module& Module::doc(std::string text) {
  info_.doc = std::move(text);
  return *this;
}

Module& Module::example(std::string lua) {
  info_.example = std::move(lua);
  return *this;
}

Module& Module::subject(std::string text) {
  subject_ = std::move(text);
  return *this;
}

Module& Module::reads(Reach reach) {
  reads_ = reach;
  return *this;
}

void Module::finish(Callable& callable) {
  callable.module = info_.name;
  if (!callable.says.empty()) gate::check_words(callable);
  if (callable.effect == Effect::observe && callable.reach == Reach::subject) callable.reach = reads_;
  if (callable.result != nullptr) publish_types(info_.name, *callable.result);
  for (const auto& param : callable.params) {
    if (param.type != nullptr) publish_types(info_.name, *param.type);
  }
  // If the module touches nothing, neither do its methods.
  if (callable.touches.empty() && subject_ == gate::kTouchesNothing) callable.touches = subject_;
  if (callable.hidden) return;
  mention(callable.result);
  for (const auto& param : callable.params) mention(param.type);
}

void Module::add_function(std::shared_ptr<Callable> callable) {
  finish(*callable);
  if (callable->touches.empty()) callable->touches = subject_;
  if (!callable->hidden) info_.functions.push_back(callable);
  functions_.push_back(std::move(callable));
}

void Module::add_lua_function(std::shared_ptr<const FunctionInfo> function) {
  mention(function->result);
  for (const auto& param : function->params) mention(param.type);
  for (auto& handle : info_.handles) {
    if (handle.type->name == function->owner) return handle.methods.push_back(std::move(function));
  }
  info_.functions.push_back(std::move(function));
}

void Module::add_method(HandleClass& handle_class, std::shared_ptr<Callable> callable) {
  callable->owner = handle_class.type.name;
  finish(*callable);
  if (callable->hidden) {
    functions_.push_back(std::move(callable));
    return;
  }
  handle_class.methods.push_back(callable);
  info_of(handle_class).methods.push_back(std::move(callable));
}

void Module::add_lua_method(HandleClass& handle_class, std::shared_ptr<const FunctionInfo> method) {
  mention(method->result);
  for (const auto& param : method->params) mention(param.type);
  auto& names = handle_class.lua_method_names;
  if (!std::ranges::contains(names, method->name)) names.push_back(method->name);
  info_of(handle_class).methods.push_back(std::move(method));
}

HandleInfo& Module::info_of(const HandleClass& handle_class) {
  return *std::find_if(info_.handles.begin(), info_.handles.end(),
                       [&](const HandleInfo& known) { return known.type == &handle_class.type; });
}

void Module::add_handle(HandleClass& handle_class, const char* name, const char* doc) {
  handle_class.methods.clear();
  handle_class.lua_method_names.clear();
  handle_class.type = Type{.kind = Kind::handle, .name = name, .doc = doc, .module = info_.name};
  opshost::detail::rename_composed_of(handle_class.type);
  register_handle_class(handle_class);
  handles_.push_back(&handle_class);
  info_.handles.push_back({.type = &handle_class.type, .methods = {}});
}

Module& Module::add_error(const char* code, const char* meaning, const char* advice, const Type* detail) {
  if (detail != nullptr) mention(detail);
  info_.errors.push_back({code, meaning, advice, detail});
  return *this;
}

// Collects the records and enumerations that the functions use, including nested ones, each once.
void Module::mention(const Type* type) {
  if (type == nullptr) return;
  if (type->element != nullptr) mention(type->element);
  for (const auto* alternative : type->alternatives) mention(alternative);
  if (type->kind != Kind::record && type->kind != Kind::enumeration) return;
  if (std::ranges::contains(info_.types, type)) return;
  info_.types.push_back(type);
  for (const auto& field : type->fields) mention(field.type);
}

void push_module(lua_State* state, Module& module) {
  lua_createtable(state, 0, static_cast<int>(module.functions().size()));
  for (const auto& function : module.functions()) {
    if (function->hidden) continue;
    lua_pushlstring(state, function->name.data(), function->name.size());
    push_callable(state, *function);
    lua_rawset(state, -3);
  }
  push_read_only(state, module.info().name, Missing::raises);
}

}  // namespace opshost::lua
