#pragma once
// Translates answers of a server or of the library into an Error.
#include <string>
#include <utility>

#include "host/runtime/base/error.hpp"

namespace opshost::zk {

/// Names a request in messages: "set \"/app/config\"".
struct Asked {
  const char* verb;  ///< "get", "create"
  std::string path;  ///< as the script spells it
};
std::string text_of(const Asked& asked);

/// The Error for an unsuccessful answer. module.cpp lists the codes.
Error answer_error(int code, const Asked& asked);

/// True if the request got no answer because the connection or the session ended.
bool is_lost(int code);

}  // namespace opshost::zk
