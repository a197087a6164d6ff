#pragma once
// SFTP requests that write a file's content. Another thread may prepare them, so that the loop only sends them.
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace opshost::ssh {

/// The open file, and the largest content of a request.
struct WriteTarget {
  std::string handle;
  std::size_t piece = 0;
};

class WriteRequests {
 public:
  /// Fills the given memory with content, and returns how much that was; less than all only at the content's end.
  using Fill = std::function<std::size_t(std::span<char>)>;

  WriteRequests() = default;
  /// Requests for the next `size` bytes of a content, which belong at `at`.
  WriteRequests(const WriteTarget& target, std::uint64_t at, std::size_t size, const Fill& fill);

  [[nodiscard]] bool empty() const { return sizes_.empty(); }
  /// Size of each request's content.
  [[nodiscard]] const std::vector<std::size_t>& sizes() const { return sizes_; }
  /// The requests as they are sent. The first has the id `first_id`, each other one the next.
  [[nodiscard]] std::string take(std::uint32_t first_id);

 private:
  bool add(const WriteTarget& target, std::uint64_t at, std::size_t size, const Fill& fill);

  std::string bytes_;
  std::vector<std::size_t> sizes_;
  std::size_t head_ = 0;  ///< size of a request without its content
};

}  // namespace opshost::ssh
