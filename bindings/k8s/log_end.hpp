#pragma once
// Checks that a log was read to its end. If the API server loses its connection to the node, it ends the answer as if
// the log were complete. So the log's last line is requested separately.
#include <string>
#include <string_view>

namespace opshost::k8s {

class LogEnd {
 public:
  /// `target`: of the request for a log with timestamps.
  explicit LogEnd(std::string_view target);

  /// The request for the last line; empty if the log is to have no old lines.
  [[nodiscard]] const std::string& target() const { return target_; }
  /// True: request it after the log. Otherwise before, because lines that are written meanwhile are not missing.
  [[nodiscard]] bool is_followed() const { return is_followed_; }
  /// Takes the answer to that request.
  void expect(std::string_view answer);
  void saw(const std::string& line);
  [[nodiscard]] bool is_reached() const;

 private:
  std::string target_;
  bool is_followed_ = false;
  std::string expected_;
  std::string last_line_;
  std::string latest_time_;
};

}  // namespace opshost::k8s
