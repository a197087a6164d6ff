#pragma once
#include <string>
#include <string_view>

namespace opshost {

/// A document's text, decoded to UTF-8 without a byte order mark (host/runtime/base/text/text_encoding.hpp).
class DocumentText {
 public:
  /// `bytes` must outlive it: text that needs no decoding is not copied. Throws Error data.syntax; `file` is for its
  /// message.
  DocumentText(std::string_view bytes, const std::string& file);
  DocumentText(const DocumentText&) = delete;
  DocumentText& operator=(const DocumentText&) = delete;
  ~DocumentText() = default;

  [[nodiscard]] std::string_view view() const { return view_; }

 private:
  std::string decoded_;
  std::string_view view_;
};

}  // namespace opshost
