#pragma once
// Writes to stderr without blocking: the run continues while the reader is slow or paused (`2>&1 | less`).
#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <string>
#include <string_view>

#include "host/runtime/base/time.hpp"
#include "host/runtime/log/text_above.hpp"

namespace opshost {

class ErrorOutput {
 public:
  explicit ErrorOutput(int descriptor) : descriptor_(descriptor) {}
  /// Waits until the reader has taken everything, or is gone.
  ~ErrorOutput();
  ErrorOutput(const ErrorOutput&) = delete;
  ErrorOutput& operator=(const ErrorOutput&) = delete;

  /// Writes what the reader takes now; a temporary thread writes the rest. If more than kMostKept bytes are waiting,
  /// the text is dropped, and the number of lost messages is reported later. Thread-safe.
  void write(std::string_view text);
  /// From now on, write() calls `prepare` first, on its own thread.
  void before_each_write(void (*prepare)()) { prepare_.store(prepare); }
  /// From now on, `drawing` gets what write() is given, and uses write_at_once(). nullptr: nothing is drawn any more.
  /// Never destroy a drawing: another thread may just use it.
  void draw_below(TextAbove* drawing) { drawing_.store(drawing); }
  /// What is drawn on the terminal; nullptr: nothing.
  [[nodiscard]] TextAbove* drawing() const { return drawing_.load(); }
  /// What write() does without a drawing. False: the text was dropped.
  bool write_at_once(std::string_view text);
  /// Number of bytes that wait for the reader.
  [[nodiscard]] std::size_t kept();
  /// True while the reader has not taken everything.
  [[nodiscard]] bool is_behind();
  /// Waits until the reader has taken everything.
  void flush();
  /// The same, for at most `patience`.
  void flush_within(Duration patience);

  static constexpr std::size_t kMostKept = std::size_t{1} << 20U;

 private:
  bool keep(std::string_view text);
  void bring();

  const int descriptor_;
  std::atomic<TextAbove*> drawing_{nullptr};
  std::atomic<void (*)()> prepare_{nullptr};
  std::mutex mutex_;
  std::condition_variable brought_;
  std::string kept_;
  std::size_t lost_ = 0;
  bool bringing_ = false;
};

ErrorOutput& standard_error();

}  // namespace opshost
