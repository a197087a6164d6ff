#include "host/cli/repl/editor/text_above_entry.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include "host/runtime/log/error_output.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/screen.hpp"

namespace opshost {

namespace {

class EntryDrawing final : public TextAbove {
 public:
  void begin(std::string erase, std::string again, TextAbove* before) {
    const std::lock_guard lock(mutex_);
    erase_ = std::move(erase);
    again_ = std::move(again);
    before_ = before;
  }
  /// An unfinished line gets a line break: the entry begins in the first column.
  void end() {
    const std::lock_guard lock(mutex_);
    if (!unfinished_.empty()) write("\n");
    erase_.clear();
    again_.clear();
  }

  /// Half of what ErrorOutput keeps, so that it never drops output of a script.
  std::size_t take(std::string_view text) override {
    constexpr std::size_t kMostWaiting = ErrorOutput::kMostKept / 2;
    text = text.substr(0, kMostWaiting - std::min(standard_error().kept(), kMostWaiting));
    add(text);
    return text.size();
  }
  void add(std::string_view text) override {
    constexpr std::size_t kLongLine = std::size_t{4} << 10U;
    const std::lock_guard lock(mutex_);
    write(text);
    if (unfinished_.size() > kLongLine) write("\n");
  }
  void ask(std::string_view question) override { add(std::string(question) + "\n"); }
  void hold(bool on) override {
    if (auto* picture = before_.load()) picture->hold(on);
  }

 private:
  void write(std::string_view text) {
    unfinished_ += text;
    const auto whole = again_.empty() ? unfinished_.size() : unfinished_.rfind('\n') + 1;
    if (whole == 0) return;
    standard_error().write_at_once(erase_ + unfinished_.substr(0, whole) + again_);
    unfinished_.erase(0, whole);
  }

  std::mutex mutex_;
  std::string erase_;
  std::string again_;
  std::string unfinished_;  ///< a line that waits for its end
  std::atomic<TextAbove*> before_{nullptr};
};

/// Never destroyed, because threads may log while the process exits.
EntryDrawing& entry_drawing() {
  static EntryDrawing& drawing = *new EntryDrawing;
  return drawing;
}

}  // namespace

TextAboveEntry::TextAboveEntry(std::string erase, std::string again)
    : before_(standard_error().drawing()), takes_output_(are_same_terminal(STDOUT_FILENO, STDERR_FILENO)) {
  entry_drawing().begin(std::move(erase), std::move(again), before_);
  standard_error().draw_below(&entry_drawing());
  if (takes_output_) standard_output().draw_below(&entry_drawing());
}

TextAboveEntry::~TextAboveEntry() {
  entry_drawing().end();
  if (takes_output_) standard_output().draw_below(before_);
  standard_error().draw_below(before_);
}

}  // namespace opshost
