#pragma once
// Splits one output of a container's log into lines.
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/text/output.hpp"

namespace opshost::docker {

/// Removes the timestamps that the engine writes before each line on request. Trap: the engine splits lines of more
/// than 16 KiB into parts. Each part has a timestamp, and only the last one has a line end.
class LogLines {
 public:
  struct Line {
    std::string text{};
    std::optional<std::string> time{};
  };

  /// `terminal`: the stream does not show where such a part starts.
  LogLines(bool timestamps, bool terminal) : timestamps_(timestamps), terminal_(terminal), in_time_(timestamps) {}

  /// `begins`: the first byte starts a part.
  void feed(std::string_view bytes, bool begins);
  /// The log has ended: the text after the last line end is a line too.
  void finish();
  std::optional<Line> next();

 private:
  void read_time(std::string_view& bytes);
  void read_text(std::string_view& bytes);
  void feed_text(std::string_view bytes);

  bool timestamps_;
  bool terminal_;
  bool in_time_;             ///< a timestamp is probably next
  bool in_line_ = false;     ///< the next timestamp is in the middle of a line
  std::size_t in_part_ = 0;  ///< bytes of text since the last timestamp
  std::string read_;         ///< the start of a timestamp
  std::optional<std::string> time_;
  LineSplitter splitter_;
  std::deque<Line> ready_;
};

}  // namespace opshost::docker
