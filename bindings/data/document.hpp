#pragma once
// A value of a document. Going to a script, a null stays ops.null everywhere. Coming from a script, only plain data is
// accepted.
#include "host/runtime/declare/record.hpp"

namespace opshost::data {

struct Document {
  Value value{};
};

}  // namespace opshost::data

namespace opshost {
template <>
struct TypeOf<data::Document> {
  static const Type& get() { return detail::plain_type(Kind::any); }
};
}  // namespace opshost
