#pragma once
// Declarations of modules as data. Written by module.hpp (C++ bindings) and stdlib's declare.lua (Lua modules). Read by
// help, the generators (stubs, reference, luacheck), `check`, the gate and the name lint. There is no second list.
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/time.hpp"
#include "host/runtime/base/type.hpp"

namespace opshost {

enum class Effect : std::uint8_t {
  observe,  ///< reads only; may be repeated
  change,   ///< changes something
  destroy,  ///< a change that cannot be undone
};
const char* effect_name(Effect effect);

/// What a call can affect or depend on. A plan uses it to decide whether a planned change may alter a later read.
enum class Reach : std::uint8_t {
  nothing,   ///< a read that no change can alter: it opens a connection or creates a temporary file
  subject,   ///< a file, a node, a setting
  servers,   ///< a change that starts or stops programs; a read that a server answers
  anything,  ///< a command, statement or request with unknown effects
};

struct ParamInfo {
  std::string name{};
  std::string doc{};
  const Type* type = nullptr;
};

struct FunctionInfo {
  std::string module{};  ///< "docker"
  std::string owner{};   ///< type name for a method ("Container"), else empty
  std::string name{};    ///< "stop"
  std::string doc{};     ///< one sentence, no full stop
  std::string says{};    ///< of a change: what it does, with its arguments (lua::Says); empty: see gate/words.hpp
  std::vector<ParamInfo> params{};  ///< without self
  const Type* result = nullptr;
  std::string result_doc{};
  Effect effect = Effect::observe;
  std::vector<std::string> raises{};  ///< its own error codes, without those every call may raise
  bool repeatable = false;            ///< idempotent: sending it again ends in the same state
  std::string touches{};              ///< the subject it changes or reads ("this machine"); empty: the handle itself
  int touches_argument = 0;  ///< number of the argument (from 1) that narrows the subject, such as a path; 0: none
  Reach reach = Reach::subject;
  std::optional<Duration> timeout{};  ///< default timeout of a call
  bool waits = false;                 ///< parks the calling fiber
  bool variadic = false;              ///< the last parameter takes all further arguments
  bool is_lua = false;                ///< written in Lua: the gate checks the calls it makes, not the function itself
  bool differs_each_run = false;      ///< its result is another one in each run, such as an unused name
  int file_argument = 0;              ///< names a file of this machine whose content the call sends (from 1); 0: none
  std::string file_field{};           ///< the field of that argument that names it; empty: the argument itself
  bool hidden = false;                ///< internal: only stdlib calls it, undocumented
  std::string example{};              ///< runnable Lua, may be several lines

  /// The name as scripts write it: "docker.connect", "Container:stop".
  [[nodiscard]] std::string qualified() const;
};

struct ErrorInfo {
  std::string code{};            ///< "local.timeout"
  std::string meaning{};         ///< what happened
  std::string advice{};          ///< what to do about it
  const Type* detail = nullptr;  ///< the record in err.detail; nullptr: none
};

struct HandleInfo {
  const Type* type = nullptr;
  std::vector<std::shared_ptr<const FunctionInfo>> methods{};
};

struct ModuleInfo {
  std::string name{};     ///< as `require` takes it
  std::string summary{};  ///< one line
  std::string doc{};      ///< paragraphs, Markdown
  std::string example{};  ///< a whole short script
  std::vector<std::shared_ptr<const FunctionInfo>> functions{};
  std::vector<HandleInfo> handles{};
  std::vector<const Type*> types{};  ///< records and enumerations that the functions use
  std::vector<ErrorInfo> errors{};
};

/// Lists the handles of a module that have this method, and how to get one: "a Container has one, from
/// Engine:container". Empty: no handle has it.
std::string handles_with(const ModuleInfo& module, std::string_view method);

}  // namespace opshost
