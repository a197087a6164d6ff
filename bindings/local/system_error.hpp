#pragma once
// Translates a system error into an Error that says what to do.
#include <cstdint>
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::local {

struct SystemFailure {
  std::string operation;
  std::string path;
  std::int64_t number = 0;
  std::string name;
};
OPSHOST_RECORD(SystemFailure, "An error of the operating system",
               (operation, "the operation: \"open\", \"rename\", \"start\""), (path, "the file or program concerned"),
               (number, "the error number", named("errno")), (name, "its name: \"ENOENT\""))

/// `message`: the subject and the operation. The system's error text and advice are appended. Code "local.system".
Error system_error(const std::string& operation, const std::string& path, int number, const std::string& message);

/// The same detail with another code and a complete message.
Error refusal(const std::string& code, const std::string& operation, const std::string& path, int number,
              std::string message);

}  // namespace opshost::local
