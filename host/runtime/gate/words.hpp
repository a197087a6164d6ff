#pragma once
// What a change does, in words, for the person who signs a plan: "stop the container web-1 (30 s to exit)".
#include <string>

#include "host/runtime/base/description.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::gate {

/// Checks the words of a declaration (FunctionInfo::says) against its arguments. Throws Error("internal.declaration").
///
///   {name}       an argument, or a field of an option record: "create the directory {path}"
///   {self}       the name of the handle: "web-1" of the container web-1; {kind} is the word before it: "container"
///   [...]        a part that is left out if an argument in it is not given: "run {command}[ as {as_user}]"
///   [name?...]   a part for a flag that is true: "delete {path}[recursive? with everything in it]"
void check_words(const FunctionInfo& function);

struct Words {
  std::string text{};
  bool has_all = true;  ///< false: an argument that decides what the call does is not in them
};

/// The words of one call, without secrets. If the declaration has none, they are made from the description of the
/// function and its arguments. Nothing is shortened: "<3 lines>" stands for lines that follow, each after "| ".
Words words_of(const FunctionInfo& function, const ValueList& arguments, const std::string& subject);

/// The machine, cluster or server that a subject belongs to: "web1 (10.0.0.7)", "this machine". Empty: the words of the
/// change name it already.
std::string place_name(const std::string& subject);

}  // namespace opshost::gate
