#pragma once
// Separates what a login prints (.bashrc, PAM) from the output of the command.
#include <string>
#include <string_view>
#include <utility>

namespace opshost::ssh {

/// For one stream, on which the command's line prints a mark before the command starts.
class LoginNoise {
 public:
  explicit LoginNoise(std::string mark) : mark_(std::move(mark)) {}

  /// Returns the part of `bytes` after the mark.
  std::string_view skip(std::string_view bytes) {
    constexpr std::size_t kMostKept = 16U * 1024U;
    if (is_over_) return bytes;
    text_.append(bytes);
    const std::size_t at = text_.find(mark_);
    if (at == std::string::npos) {
      if (text_.size() > kMostKept) text_.erase(0, text_.size() - kMostKept);
      return {};
    }
    is_over_ = true;
    const std::size_t after = std::exchange(text_, {}).size() - at - mark_.size();
    return bytes.substr(bytes.size() - after);
  }
  /// True if the mark has arrived.
  [[nodiscard]] bool is_over() const { return is_over_; }
  /// The end of what has arrived; empty after the mark.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string mark_;
  std::string text_;
  bool is_over_ = false;
};

}  // namespace opshost::ssh
