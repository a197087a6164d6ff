#include "bindings/docker/container/log_lines.hpp"

#include <algorithm>
#include <utility>

namespace opshost::docker {

namespace {

/// Size of the engine's read buffer for container output (moby, daemon/logger/copier.go).
constexpr std::size_t kPart = 16U << 10U;
constexpr std::string_view kTime = "0000-00-00T00:00:00.000000000Z";

/// In the middle of a line only a timestamp in exactly the engine's format counts.
bool is_time(std::string_view text) {
  return std::equal(text.begin(), text.end(), kTime.begin(), kTime.end(),
                    [](char one, char form) { return form == '0' ? one >= '0' && one <= '9' : one == form; });
}

}  // namespace

void LogLines::feed(std::string_view bytes, bool begins) {
  if (begins && in_line_) in_time_ = timestamps_;
  while (!bytes.empty()) {
    if (in_time_) {
      read_time(bytes);
    } else {
      read_text(bytes);
    }
  }
}

void LogLines::read_time(std::string_view& bytes) {
  const auto end = std::min(bytes.find_first_of(" \n"), bytes.size());
  // In the middle of a line a longer word cannot be a timestamp.
  const auto count = in_line_ ? std::min(end, kTime.size() + 1 - read_.size()) : end;
  read_.append(bytes.substr(0, count));
  bytes.remove_prefix(count);
  if (bytes.empty() && read_.size() <= kTime.size()) return;
  const std::string read = std::exchange(read_, {});
  const bool is_one = bytes.starts_with(' ') && (!in_line_ || is_time(read));
  in_time_ = false;
  in_part_ = 0;
  if (!in_line_) time_ = is_one ? std::optional(read) : std::nullopt;
  if (!is_one) return feed_text(read);
  bytes.remove_prefix(1);
  in_line_ = true;
}

void LogLines::read_text(std::string_view& bytes) {
  const auto end = bytes.find('\n');
  std::size_t count = end == std::string_view::npos ? bytes.size() : end + 1;
  if (timestamps_ && terminal_) count = std::min(count, kPart - in_part_);
  feed_text(bytes.substr(0, count));
  bytes.remove_prefix(count);
  if (timestamps_ && terminal_ && in_part_ == kPart) in_time_ = true;
}

void LogLines::feed_text(std::string_view bytes) {
  splitter_.feed(bytes);
  while (auto text = splitter_.next()) ready_.push_back({.text = std::move(*text), .time = time_});
  in_part_ += bytes.size();
  if (!bytes.ends_with('\n')) {
    in_line_ = in_line_ || !bytes.empty();
    return;
  }
  in_line_ = false;
  in_time_ = timestamps_;
  in_part_ = 0;
}

void LogLines::finish() {
  feed_text(std::exchange(read_, {}));
  splitter_.finish();
  while (auto text = splitter_.next()) ready_.push_back({.text = std::move(*text), .time = time_});
}

std::optional<LogLines::Line> LogLines::next() {
  if (ready_.empty()) return std::nullopt;
  Line line = std::move(ready_.front());
  ready_.pop_front();
  return line;
}

}  // namespace opshost::docker
