#pragma once
// The encoding that an XML text declares. An edit keeps it: outside of UTF-8, new characters beyond ASCII are written
// as references (&#228;), which mean the same in every encoding.
#include <cstdint>
#include <string>

#include "bindings/data/in_place.hpp"

namespace opshost::data::xml {

struct Encoding {
  enum class Kind : std::uint8_t {
    utf8,
    latin1,
    undecoded,  ///< a superset of ASCII, such as GBK: its other characters are kept, but cannot be read
  };
  Kind kind = Kind::utf8;
  std::string name = "UTF-8";
};

/// Throws Error data.syntax for an encoding in which the markup is not ASCII, and for other bytes in US-ASCII.
Encoding encoding_of(const Source& source);

bool is_ascii_text(std::string_view text);

}  // namespace opshost::data::xml
