#include "host/runtime/json/document_text.hpp"

#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost {

DocumentText::DocumentText(std::string_view bytes, const std::string& file) : view_(bytes) {
  if (!has_byte_order_mark(bytes) && !raw_text_problem(bytes)) return;
  decoded_ = bytes;
  if (const auto problem = decode_text(decoded_, OtherBytes::keep)) {
    throw document_error("data.syntax", file, problem->place, problem->text);
  }
  view_ = decoded_;
}

}  // namespace opshost
