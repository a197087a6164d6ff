#pragma once
// The lines at the bottom of the terminal that a run draws and redraws. Messages and output scroll above them.
//
// The terminal itself stays as it was: no mode is changed, and the cursor stands below the lines. So nothing has to be
// restored, however the process ends.
#include <atomic>
#include <mutex>

#include "host/cli/progress/redraw.hpp"
#include "host/runtime/log/error_output.hpp"

namespace opshost::progress {

class TerminalArea final : public TextAbove {
 public:
  /// `descriptor` is the terminal behind `output`.
  TerminalArea(ErrorOutput& output, int descriptor) : output_(output), descriptor_(descriptor) {}

  /// Shows these lines instead of the ones before, and text that waits. Does nothing while a person types, or while the
  /// process is in the background. Lines that change much are shown about once a second.
  void show(std::vector<std::string> lines);
  /// True while a person types.
  [[nodiscard]] bool is_held();
  /// Removes the lines. Text goes to the terminal at once until the next show().
  void clear();
  /// The process was continued after Ctrl-Z: a shell has written below the lines. Safe in a signal handler.
  void forget() noexcept { left_.store(true); }
  [[nodiscard]] Screen screen() const { return screen_of(descriptor_).value_or(Screen()); }

  std::size_t take(std::string_view text) override;
  void add(std::string_view text) override;
  void ask(std::string_view question) override;
  void hold(bool on) override;

  /// Time between two drawings.
  static constexpr Duration kEvery = std::chrono::milliseconds(100);

 private:
  std::size_t update();
  void write_now(std::string_view text);
  [[nodiscard]] std::string text_above(std::string_view text, const Screen& now);
  void keep_above(std::string_view text);
  void remove_lines();
  void notice_shell();
  void write_above_question(std::string_view text);
  [[nodiscard]] bool in_foreground() const;
  [[nodiscard]] int typed_bytes() const;

  ErrorOutput& output_;
  const int descriptor_;
  std::mutex mutex_;
  std::vector<std::string> wanted_;
  Drawn drawn_;
  std::size_t width_ = 0;  ///< of the terminal, at the last look
  std::string above_;      ///< the last text above the lines
  std::string text_;       ///< waits for the next drawing; may end in the middle of a line
  bool in_line_ = false;   ///< without lines: the cursor stands behind an unfinished line of text
  unsigned held_ = 0;
  std::string question_;  ///< the last line of the question; the person types behind it
  int typed_ = 0;         ///< bytes that nobody has read yet, at the last drawing
  TimePoint updated_{};
  TimePoint arrives_{};            ///< when a slow line has carried the drawings so far
  std::atomic<bool> left_{false};  ///< the lines belong to the past, see forget()
};

}  // namespace opshost::progress
