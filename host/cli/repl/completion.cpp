#include "host/cli/repl/completion.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "host/cli/check/complete/complete_name.hpp"
#include "host/cli/check/complete/expression_meaning.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/runtime/lua/value.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::cli {

namespace {

bool is_of_identifier(char letter) {
  return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') || (letter >= '0' && letter <= '9') ||
         letter == '_';
}

/// True for a variable and its fields: "site.engine".
bool is_path(std::string_view source) {
  return std::all_of(source.begin(), source.end(),
                     [](char letter) { return is_of_identifier(letter) || letter == '.'; });
}

std::string first_name(std::string_view source) {
  const auto end = std::find_if_not(source.begin(), source.end(), is_of_identifier);
  return {source.begin(), end};
}

/// The record in a type: of an optional one, or one of several.
const Type* record_in(const Type* type) {
  if (type == nullptr || type->kind == Kind::record) return type;
  if (type->kind == Kind::optional) return record_in(type->element);
  for (const Type* alternative : type->alternatives) {
    if (const Type* record = record_in(alternative)) return record;
  }
  return nullptr;
}

std::string about(Runtime& runtime, const FunctionInfo& function) {
  return front_end_text(runtime, "help/hint", {function.module, function.qualified()});
}

/// The description of an option, with its choices and its default.
std::string option_hint(const Field& field) {
  const auto& type = field.type->kind == Kind::optional ? *field.type->element : *field.type;
  std::string rules;
  if (!type.name.starts_with('"')) {
    for (const auto& choice : type.choices) rules += (rules.empty() ? "; one of \"" : ", \"") + choice + '"';
  }
  if (field.required) rules += "; required";
  if (!field.default_text.empty()) rules += "; default " + field.default_text;
  return rules.empty() ? field.doc : field.doc + " (" + rules.substr(2) + ")";
}

/// Names with notes, sorted.
class Offer {
 public:
  explicit Offer(std::string_view typed) : typed_(typed) {}

  void add(const std::string& name, const std::string& note = {}) {
    if (name.starts_with(typed_)) entries_.emplace(name, note);
  }
  [[nodiscard]] Completion completion() const {
    Completion found{.typed = typed_.size()};
    const bool explains =
        std::any_of(entries_.begin(), entries_.end(), [](const auto& entry) { return !entry.second.empty(); });
    for (const auto& [name, note] : entries_) {
      found.names.push_back(name);
      if (explains) found.notes.push_back(note);
    }
    return found;
  }

 private:
  std::string_view typed_;
  std::map<std::string, std::string> entries_;
};

Completion only(std::string_view typed, const std::vector<std::string>& names) {
  Offer offer(typed);
  for (const auto& name : names) offer.add(name);
  return offer.completion();
}

/// Files, for the last word of a shell line.
Completion complete_file(std::string_view text) {
  const auto word = text.substr(text.find_last_of(" \t") + 1);
  const auto folder = word.substr(0, word.rfind('/') + 1);
  Offer offer(word.substr(folder.size()));
  std::error_code failure;
  for (auto entry = std::filesystem::directory_iterator(folder.empty() ? "." : folder, failure);
       !failure && entry != std::filesystem::directory_iterator(); entry.increment(failure)) {
    std::error_code ignored;
    offer.add(entry->path().filename().string() + (entry->is_directory(ignored) ? "/" : ""));
  }
  return offer.completion();
}

/// What runs for Tab ends soon, also if a server does not react.
class InAMoment {
 public:
  explicit InAMoment(Duration& limit) : limit_(limit), before_(limit) { limit = std::chrono::milliseconds(20); }
  ~InAMoment() { limit_ = before_; }
  InAMoment(const InAMoment&) = delete;
  InAMoment& operator=(const InAMoment&) = delete;

 private:
  Duration& limit_;
  Duration before_;
};

}  // namespace

class ReplCompletion::Known {
 public:
  Known(Runtime& runtime, const CallPlace& place)
      : runtime_(runtime), modules_(declared(runtime, place)), known_{.modules = modules_}, names_(known_) {}

  [[nodiscard]] const SourceNames& names() const { return names_; }
  [[nodiscard]] const std::vector<ModuleInfo>& modules() const { return modules_; }
  [[nodiscard]] Meaning meaning(std::string_view source) const {
    return expression_meaning(
        source, names_, [this](std::string_view path) { return lua::value_meaning(runtime_.vm(), names_, path); });
  }
  [[nodiscard]] const FunctionInfo* callee(const CallPlace& place) const {
    return place.callee.empty() ? nullptr : meaning(place.callee).function;
  }
  /// The parameter that is being typed; nullptr: none.
  [[nodiscard]] static const ParamInfo* parameter(const FunctionInfo* function, const CallPlace& place) {
    if (function == nullptr || function->params.empty()) return nullptr;
    const std::size_t last = function->params.size() - 1;
    if (place.argument > last && !function->variadic) return nullptr;
    return &function->params[std::min(place.argument, last)];
  }
  /// The type of the table around the cursor; nullptr: none is declared.
  [[nodiscard]] const Type* table(const CallPlace& place) const {
    const auto* param = parameter(callee(place), place);
    const Type* type = param == nullptr ? nullptr : param->type;
    for (const auto field : place.fields) {
      if (type == nullptr) return nullptr;
      const Type* record = record_in(type);
      type = field.empty() || record == nullptr ? type->element : field_type(*record, field);
    }
    return record_in(type);
  }

 private:
  static std::vector<ModuleInfo> declared(Runtime& runtime, const CallPlace& place) {
    std::vector<std::string> wanted{first_name(place.callee), first_name(place.owner)};
    for (const auto source : {place.callee, place.owner}) {
      for (auto& name : required_modules(source)) wanted.push_back(std::move(name));
    }
    return runtime.declared_modules(wanted);
  }

  Runtime& runtime_;
  std::vector<ModuleInfo> modules_;
  KnownNames known_;
  SourceNames names_;
};

Completion ReplCompletion::complete(std::string_view text) {
  constexpr std::string_view kHelp = "help ";
  if (text.starts_with(kHelp)) return complete_help(text.substr(kHelp.size()));
  if (text.starts_with('!')) return complete_file(text);
  if (text.starts_with(':')) return text.find(' ') == std::string_view::npos ? only(text, words_) : complete_file(text);
  try {
    return complete_lua(text);
  } catch (const Error&) {
    return {};  // a module cannot be loaded, or Ctrl-C was pressed
  }
}

/// What has a page of its own; else names that were given here.
Completion ReplCompletion::complete_help(std::string_view text) {
  const auto pages = call_front_end(runtime_, "help/names", {});
  std::vector<std::string> names;
  for (const auto& name : std::get<ValueList>(pages.data())) names.push_back(std::get<std::string>(name.data()));
  auto found = only(text, names);
  return found.names.empty() ? lua::complete_name(runtime_.vm(), text) : found;
}

Completion ReplCompletion::complete_lua(std::string_view text) {
  const auto place = call_place(text);
  if (place.text && place.callee == "require") return lua::complete_name(runtime_.vm(), text);
  const Known known(runtime_, place);
  if (place.text) return complete_text(place, known);
  if (place.joint != '\0') return complete_member(place, known);
  if (const Type* record = place.expects_field ? known.table(place) : nullptr) {
    Offer offer(place.name);
    for (const auto& field : record->fields) {
      if (field.replaced_by.empty()) offer.add(field.name, option_hint(field));
    }
    auto found = offer.completion();
    if (!found.names.empty()) return found;
  }
  const auto* function = place.name.empty() ? known.callee(place) : nullptr;
  if (function != nullptr) return {.about = about(runtime_, *function)};
  return lua::complete_name(runtime_.vm(), text);
}

Completion ReplCompletion::complete_member(const CallPlace& place, const Known& known) {
  const Meaning owner = known.meaning(place.owner);
  Offer offer(place.name);
  std::vector<std::string> old_names;
  const FunctionInfo* named = nullptr;
  const auto add = [&](const FunctionInfo& function) {
    if (!function.replaced_by.empty() || function.hidden) return old_names.push_back(function.name);
    offer.add(function.name, function.doc);
    if (function.name == place.name) named = &function;
  };
  for (const ModuleInfo& module : known.modules()) {
    for (const HandleInfo& handle : module.handles) {
      if (place.joint != ':' || owner.value == nullptr || handle.type != owner.value) continue;
      for (const auto& method : handle.methods) add(*method);
    }
    if (owner.module == nullptr) continue;
    if (module.name == owner.module->name) {
      for (const auto& function : module.functions) add(*function);
    } else if (module.name.starts_with(owner.module->name + ".")) {
      offer.add(module.name.substr(owner.module->name.size() + 1), module.summary);
    }
  }
  if (place.joint == '.' && owner.value != nullptr && owner.value->kind == Kind::record) {
    for (const auto& field : owner.value->fields) {
      if (field.replaced_by.empty()) offer.add(field.name, field.doc);
    }
  }
  // What is in the value itself, such as fields of plain tables.
  if (is_path(place.owner)) {
    const std::string path = std::string(place.owner) + place.joint + std::string(place.name);
    for (const auto& name : lua::complete_name(runtime_.vm(), path).names) {
      if (std::find(old_names.begin(), old_names.end(), name) == old_names.end()) offer.add(name);
    }
  }
  auto found = offer.completion();
  if (found.names.size() == 1 && named != nullptr) found.about = about(runtime_, *named);
  return found;
}

Completion ReplCompletion::complete_text(const CallPlace& place, const Known& known) {
  const std::string_view typed = *place.text;
  const FunctionInfo* function = known.callee(place);
  const auto* param = Known::parameter(function, place);
  const Type* table = place.field.empty() ? nullptr : known.table(place);
  const Type* type = table != nullptr ? field_type(*table, place.field) : param == nullptr ? nullptr : param->type;
  if (type != nullptr && type->kind == Kind::optional) type = type->element;
  if (type != nullptr && type->kind == Kind::enumeration) return only(typed, type->choices);

  if (function != nullptr && param != nullptr) {
    const auto owner_source = place.callee.substr(0, place.callee.find_last_of(".:"));
    const Meaning owner = known.meaning(owner_source);
    const auto knows = [&](const std::string& name) {
      if (owner.module != nullptr) return known.names().member(*owner.module, name).function != nullptr;
      return owner.value != nullptr && known.names().method(*owner.value, name) != nullptr;
    };
    const std::string_view owner_path = owner.module != nullptr ? owner.module->name : owner_source;
    const std::string_view meant = place.field.empty() ? std::string_view(param->name) : place.field;
    // engine:containers() has the names for engine:container("...") and engine:find_container("...").
    std::string list = function->name + "s";
    if (list.starts_with("find_")) list.erase(0, std::string_view("find_").size());
    if (is_path(owner_path)) {
      if (meant == "name" && knows(list)) return ask_server("list", owner_path, list, typed);
      if (meant == "sql" && knows("query")) return ask_server("tables", owner_path, "query", typed);
      for (const char* folder : {"list", "children"}) {
        if (meant == "path" && knows(folder)) return ask_server("folder", owner_path, folder, typed);
      }
    }
  }
  // A selection may name several: "db*,!db3,@web".
  return only(typed.substr(typed.find_last_of(",!&") + 1), hosts_);
}

Completion ReplCompletion::ask_server(std::string_view kind, std::string_view owner, const std::string& name,
                                      std::string_view typed) {
  const NoQuestions no_questions;
  const InAMoment in_a_moment(runtime_.vm().context().unwind_within);
  lua_State* state = runtime_.vm().state();
  lua::push_internal(state, "prompt/live_names");
  lua_pushlstring(state, kind.data(), kind.size());
  lua::push_at(state, owner);
  if (lua_isnil(state, -1)) {  // a module that no line has loaded
    lua_pop(state, 1);
    lua_pushlstring(state, owner.data(), owner.size());
  }
  lua_pushlstring(state, name.data(), name.size());
  lua_pushlstring(state, typed.data(), typed.size());
  Value names;
  Value rest;
  runtime_.run_prepared(4, [&](lua_State* thread, int results) {
    if (results < 2) return;
    names = lua::value_from_lua(thread, -2);
    rest = lua::value_from_lua(thread, -1);
  });
  const auto* list = names.get_if<ValueList>();
  const auto* from = rest.get_if<std::string>();
  if (list == nullptr || from == nullptr) return {};
  Offer offer(*from);
  for (const auto& one : *list) {
    if (const auto* text = one.get_if<std::string>()) offer.add(*text);
  }
  return offer.completion();
}

}  // namespace opshost::cli
