#pragma once
// Translates answers of a server or of the library into an Error.
#include <string>
#include <utility>

#include "host/runtime/base/error.hpp"

namespace opshost::zk {

/// Names a request in messages: "set \"/app/config\"".
struct Asked {
  // Needs a constructor: g++ 12 destroys an aggregate twice if it is created among the arguments of a coroutine.
  Asked(const char* verb, std::string path) : verb(verb), path(std::move(path)) {}
  const char* verb;  ///< "get", "create"
  std::string path;  ///< as the script spells it
};
std::string text_of(const Asked& asked);

/// The Error for an unsuccessful answer. module.cpp lists the codes.
Error answer_error(int code, const Asked& asked);

/// True if the request got no answer because the connection or the session ended.
bool is_lost(int code);

}  // namespace opshost::zk
