#pragma once
// Writes Lua values as JSON.
#include <lua.hpp>
#include <string>

#include "host/runtime/declare/record.hpp"

namespace opshost::json {

enum class Bytes : std::uint8_t { refuse, raw };
OPSHOST_ENUM(Bytes, "How to write a text that is not UTF-8", (refuse, "refuse"), (raw, "raw"))

struct WriteOptions {
  std::uint8_t indent = 0;
  Bytes bytes = Bytes::refuse;
  bool reveals_secrets = false;  ///< only for bindings, which send the text: writes an ops.secret as its value
};
OPSHOST_RECORD(
    WriteOptions, "How to write JSON", (indent, "spaces for each level; 0 writes one line"),
    (bytes, "\"raw\" writes a text that is not UTF-8 unchanged: `from_json` can read it, other programs may refuse it"))

/// The value at `index` as JSON. Names are sorted, so that equal tables give equal texts. Throws Error
///   data.unwritable   not possible in JSON: a function, a handle, NaN, a list with a hole, a text that is not UTF-8
///   data.limit        nested too deeply, or a table inside itself
/// with the place in the message ("services[2].port"), and PlanUnknown for a plan's unknown. May raise (memory).
std::string write_json(lua_State* state, int index, const WriteOptions& options);

}  // namespace opshost::json
