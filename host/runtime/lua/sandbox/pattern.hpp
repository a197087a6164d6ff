#pragma once
// A matcher for Lua 5.1 patterns that Ctrl-C and deadlines can stop. Results are the same as LuaJIT's, whose own
// matcher cannot be interrupted. An ordinary pattern such as "(.-)error" takes quadratic time on a command's output
// that lacks the word. The run would ignore its timeout, and only a kill, which skips its clean-ups, would end it.
// tests/host/runtime/lua/string_functions_spin_test.cpp stops such searches.
#include <array>
#include <cstddef>
#include <lua.hpp>
#include <string_view>

namespace opshost::lua {

/// One search for a pattern in a subject. It owns no memory, so a Lua error (a malformed pattern, a stop) may pass
/// through it.
class PatternMatcher {
 public:
  /// Both texts must stay on the Lua stack (or in upvalues) and end in a NUL, as Lua's strings do. As in LuaJIT, a NUL
  /// ends the pattern; in the subject it is an ordinary byte. The caller handles a leading "^": skip it and match at
  /// one place only.
  PatternMatcher(lua_State* state, std::string_view subject, const char* pattern)
      : state_(state), subject_(subject.data()), subject_end_(subject.data() + subject.size()), pattern_(pattern) {}

  /// The first place from `at` on that has the pattern's first character, or the end of the subject. `at` itself if
  /// that character is optional.
  const char* next_start(const char* at);
  /// The end of the match that begins at `at`; nullptr: no match.
  [[gnu::nonnull]] const char* match_at(const char* at);

  /// Pushes the captures of the last match, or [begin, end) if the pattern has none. Returns their number.
  int push_captures(const char* begin, const char* end);
  /// The same, but pushes nothing if the pattern has no captures.
  int push_explicit_captures();
  /// Pushes capture `index`, from 0. Without captures in the pattern, index 0 is the whole match.
  void push_capture(int index, const char* begin, const char* end);

 private:
  struct Capture {
    const char* begin;
    std::ptrdiff_t length;  ///< or kOpen, kPosition
  };
  static constexpr std::ptrdiff_t kOpen = -1;
  static constexpr std::ptrdiff_t kPosition = -2;

  [[gnu::nonnull]] const char* match(const char* at, const char* pattern);
  const char* match_rest(const char* at, const char* pattern);
  const char* match_captured(const char* at, const char* digit);
  const char* match_balanced(const char* at, const char* pair);
  bool at_frontier(const char* at, const char* set, const char* set_end) const;
  const char* match_longest_first(const char* at, const char* item, const char* item_end);
  const char* match_shortest_first(const char* at, const char* item, const char* item_end);
  const char* open_capture(const char* at, const char* rest, std::ptrdiff_t length);
  const char* close_capture(const char* at, const char* rest);
  const char* item_end(const char* item) const;

  void count_steps(std::ptrdiff_t steps) {
    steps_left_ -= steps;
    if (steps_left_ <= 0) poll();
  }
  void poll();
  [[noreturn]] void fail(const char* message) const;

  lua_State* state_;
  const char* subject_;
  const char* subject_end_;
  const char* pattern_;
  std::ptrdiff_t steps_left_ = 0;
  int depth_ = 0;
  int captures_used_ = 0;
  std::array<Capture, LUA_MAXCAPTURES> captures_;  // not initialized: only the first captures_used_ are valid
};

/// True if `pattern` has special characters, so that a plain search is not enough.
bool has_pattern_characters(std::string_view pattern);

/// The first place of `needle` in `text`; nullptr: none. Linear time; checks for interrupts between chunks.
const char* find_plain(lua_State* state, std::string_view text, std::string_view needle);

}  // namespace opshost::lua
