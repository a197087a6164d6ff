#pragma once
// Writes to stdout. A failed write interrupts no change, and the loop continues if the reader is slow or paused
// (Ctrl-S).
#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/os/unblocked_descriptor.hpp"
#include "host/runtime/base/secrets/mask_watch.hpp"
#include "host/runtime/base/time.hpp"
#include "host/runtime/log/text_above.hpp"

namespace opshost {

/// What an output is for its reader, and so what counts as damage (host/cli/stdout_damage.hpp).
enum class OutputKind {
  log,     ///< nothing does; a failed write gets a warning
  result,  ///< a failed write does
};

class Output {
 public:
  /// `name` is for the warning about a failed write.
  Output(int descriptor, std::string name);

  /// Writes the text with secrets blanked, after all buffered text, and waits for a slow reader. After the first
  /// failure all output is dropped.
  void write(std::string_view text);
  /// The same without blanking, for a text that has no secrets or is already masked.
  void write_verbatim(std::string_view text);
  /// The same as write(), but without waiting: the rest is buffered for keep_on() or the next write(). An unfinished
  /// line is held back until release() or the next text, because its end may be the first half of a secret.
  void offer(std::string_view text);
  /// The same as offer(), but with few system calls, unless this is a terminal. The first text is written at once, so
  /// that a reader that has left is noticed. Further ones are collected, until they fill a block or another method
  /// writes. Returns the number of buffered bytes that the reader has not accepted.
  std::size_t collect(std::string_view text);
  /// Writes the collected texts, as far as the reader takes them now. For any thread, also inside the log: it neither
  /// waits nor logs, and leaves an error to the next write.
  void write_collected();
  /// True if a line is held back.
  [[nodiscard]] bool holds_back();
  /// Writes the held-back line, except for last bytes that may be the start of a secret.
  void release();
  /// Writes as much of the buffer as the reader takes now.
  void keep_on();
  /// The same until the buffer is empty, for as long as the reader takes some of it within `patience`. The rest stays.
  void keep_on_within(Duration patience);
  /// Drops the buffer: the person who read it wants no more.
  void forget();
  /// Writes the whole buffer.
  void flush() { write({}); }
  /// The same, but gives up if the reader takes nothing for `patience`; all output is dropped from then on.
  void flush_within(Duration patience);

  /// From now on, `drawing` gets the text: this is the terminal on which it draws. nullptr: nothing is drawn any more.
  void draw_below(TextAbove* drawing);

  void treat_as(OutputKind kind, Masks masks);
  [[nodiscard]] OutputKind kind();
  [[nodiscard]] Masks masks();
  /// Calls `format`, which makes a text for this output, with the masks of this output.
  void while_formatting(const std::function<void()>& format);
  /// True if a mask has changed a text.
  [[nodiscard]] bool was_masked();
  /// The errno of the write that failed, unless the reader has only left; 0: none.
  [[nodiscard]] int write_error();
  /// While `is_harmless` returns true, a script ends when the reader has left. nullptr: it continues.
  void end_script_without_reader(std::function<bool()> is_harmless);
  [[nodiscard]] bool ends_script();

  /// Number of buffered bytes.
  [[nodiscard]] std::size_t kept();
  /// The descriptor to poll for writability before keep_on(). -1: nothing is ever buffered, because this is a file or
  /// can only be written with blocking.
  [[nodiscard]] int descriptor();
  [[nodiscard]] bool is_dropped();

 private:
  /// Moves the first bytes of the unfinished text to the buffer, with secrets blanked.
  void keep_unfinished(std::size_t size);
  /// Adds the text to the buffer, except for what must be held back.
  void keep(std::string_view text);
  [[nodiscard]] bool may_collect();
  void handle(int error);
  void write_kept();
  void write_kept_within(Duration patience);
  /// Writes all of the text, waiting for a slow reader.
  void write_whole(std::string_view text);
  [[nodiscard]] const UnblockedDescriptor& unblocked();

  const int descriptor_;
  const std::string name_;
  std::mutex mutex_;
  bool dropped_ = false;
  OutputKind kind_ = OutputKind::log;
  Masks masks_ = Masks::all;
  bool was_masked_ = false;
  bool has_reader_left_ = false;
  int write_error_ = 0;
  std::function<bool()> may_end_script_;
  std::string unfinished_;  ///< secrets are not blanked yet
  std::string kept_;
  std::size_t collected_ = 0;  ///< the last bytes of `kept_`, which no write has tried yet
  /// Changes under the mutex. While it is true, the mutex's owner neither waits for the reader nor logs.
  std::atomic<bool> is_collecting_ = false;
  std::optional<bool> may_collect_;
  std::optional<UnblockedDescriptor> unblocked_;
  TextAbove* drawing_ = nullptr;
};

Output& standard_output();

}  // namespace opshost
