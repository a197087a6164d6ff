#pragma once
#include <map>
#include <string>

#include "bindings/keepalived/meaning.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace keepalived_test {

/// Texts of included files.
using Files = std::map<std::string, std::string>;

/// The codes of the problems, separated by blanks.
inline std::string codes(const opshost::keepalived::Configuration& conf) {
  std::string text;
  for (const auto& problem : conf.problems) text += (text.empty() ? "" : " ") + problem.code;
  return text;
}

/// "line severity code: text", one a line.
inline std::string problems(const opshost::keepalived::Configuration& conf) {
  std::string text;
  for (const auto& problem : conf.problems) {
    const auto severity = opshost::Value(opshost::value_of(problem.severity));
    text += (problem.line ? std::to_string(*problem.line) : "-") + ' ' + *severity.get_if<std::string>() + ' ' +
            problem.code + ": " + problem.text + '\n';
  }
  return text;
}

/// "code: message" of the Error that the call throws; "" without one.
template <class Call>
std::string refusal(const Call& call) {
  try {
    call();
  } catch (const opshost::Error& error) {
    return error.code() + ": " + error.message();
  }
  return "";
}

}  // namespace keepalived_test
