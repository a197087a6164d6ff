#pragma once
// Text for a terminal on which something is drawn at the bottom. The text scrolls above it.
#include <cstddef>
#include <string_view>

namespace opshost {

class TextAbove {
 public:
  virtual ~TextAbove() = default;

  /// Takes text of a script. Returns how many bytes it took: fewer, if the terminal is slow. Thread-safe.
  virtual std::size_t take(std::string_view text) = 0;
  /// Takes all of a message. Thread-safe.
  virtual void add(std::string_view text) = 0;
  /// Removes the drawing and writes a question. The drawing comes back soon, unless it is held.
  virtual void ask(std::string_view question) = 0;
  /// Keeps the drawing away while a person types. Calls may be nested.
  virtual void hold(bool on) = 0;
};

/// The terminal belongs to a question while this lives.
class TerminalHeld {
 public:
  /// nullptr: nothing is drawn.
  explicit TerminalHeld(TextAbove* drawing) : drawing_(drawing) {
    if (drawing_ != nullptr) drawing_->hold(true);
  }
  ~TerminalHeld() {
    if (drawing_ != nullptr) drawing_->hold(false);
  }
  TerminalHeld(const TerminalHeld&) = delete;
  TerminalHeld& operator=(const TerminalHeld&) = delete;

 private:
  TextAbove* drawing_;
};

}  // namespace opshost
