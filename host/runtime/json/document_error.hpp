#pragma once
// Errors of all document readers. The message and the detail have the place in the document.
//
//   data.syntax         a syntax error
//   data.duplicate_key  an object has the same name twice
//   data.number         a number that fits neither a Lua number nor 64 bits
//   data.limit          nested too deeply, or too large
//   data.mismatch       valid syntax, but unexpected types or fields
#include <cstdint>
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text_place.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost {

struct DocumentPlace {
  std::optional<std::string> file{};
  std::uint64_t line = 1;
  std::uint64_t column = 1;
};
OPSHOST_RECORD(DocumentPlace, "Where in a document", (file, "the file, if the text is from one"),
               (line, "counted from 1"), (column, "counted from 1, in characters"))

/// `file` may be empty.
Error document_error(std::string code, const std::string& file, TextPlace place, const std::string& problem);

}  // namespace opshost
