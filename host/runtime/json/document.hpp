#pragma once
// A JSON text as the result of a binding's client, for servers' own documents. When the result is passed to the script,
// the text is converted directly to Lua tables.
//
//   Awaitable<json::Document> Container::inspect() { ...; co_return json::Document{.text = body, .target = engine}; }
#include <string>

#include "host/runtime/declare/record.hpp"

namespace opshost::json {

enum class Nulls : std::uint8_t {
  keep,  ///< as ops.null, for documents of the module `data`
  drop,  ///< as an absent field, for answers of servers; in lists still ops.null, to keep the positions
};

struct Document {
  std::string text{};
  Nulls nulls = Nulls::drop;
  std::string error_code = "data.syntax";  ///< raised if the text is not JSON
  std::string target{};                    ///< the sender, for that error
};

}  // namespace opshost::json

namespace opshost {
template <>
struct TypeOf<json::Document> {
  static const Type& get() { return detail::plain_type(Kind::any); }
};
}  // namespace opshost
