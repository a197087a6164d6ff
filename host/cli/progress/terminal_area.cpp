#include "host/cli/progress/terminal_area.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost::progress {

namespace {

/// Text of scripts that waits for a slow terminal. Half of what ErrorOutput keeps, so that it never drops any of it.
constexpr std::size_t kMostWaiting = ErrorOutput::kMostKept / 2;
/// Much text is written at once.
constexpr std::size_t kMuch = std::size_t{64} << 10U;
/// An unfinished line that is longer goes to the terminal as it is.
constexpr std::size_t kLongLine = std::size_t{4} << 10U;
/// Enough for a high window.
constexpr std::size_t kMostAbove = std::size_t{16} << 10U;

/// ssh buffers megabytes, so a slow line cannot be noticed: the picture would just fall minutes behind. So every
/// terminal gets the pace of about 9600 baud, after a burst.
constexpr Duration kForByte = std::chrono::milliseconds(1);
constexpr Duration kBurst = std::chrono::seconds(2);
/// The picture shows seconds, however large it is.
constexpr Duration kMostForDrawing = std::chrono::seconds(1);

std::string_view last_lines(std::string_view text, std::size_t count) {
  auto begin = text.size();
  for (; count > 0 && begin > 0; --count) begin = begin == 1 ? 0 : text.rfind('\n', begin - 2) + 1;
  return text.substr(begin);
}

}  // namespace

/// False after Ctrl-Z and `bg`: the terminal belongs to the shell.
bool TerminalArea::in_foreground() const {
  const pid_t group = tcgetpgrp(descriptor_);
  return group < 0 || group == getpgrp();
}

int TerminalArea::typed_bytes() const {
  int count = 0;
  return ioctl(descriptor_, FIONREAD, &count) == 0 ? count : 0;
}

void TerminalArea::notice_shell() {
  if (!left_.exchange(false)) return;
  drawn_.lines.clear();
  in_line_ = false;
}

void TerminalArea::show(std::vector<std::string> lines) {
  const std::lock_guard lock(mutex_);
  if (held_ > 0) return;
  notice_shell();
  if (!in_foreground()) {
    drawn_.lines.clear();
    write_now({});
    return;
  }
  if (output_.is_behind()) return;  // paused (Ctrl-S) or slow: drawings must not take the room of messages
  const auto width = screen().width;
  if (width != std::exchange(width_, width) && !drawn_.lines.empty()) return;  // the window is just being resized
  if (!question_.empty()) {  // the run was stopped before somebody could answer
    question_.clear();
    in_line_ = true;
  }
  if (drawn_.lines.empty() && in_line_) write_now("\n");
  const auto now = Clock::now();
  const bool is_drawn = !drawn_.lines.empty() && drawn_.columns == width && drawn_.lines.size() < screen().height;
  if (is_drawn && arrives_ > now + kBurst) {
    update();  // text does not wait
    return;
  }
  wanted_ = std::move(lines);
  const Duration takes = kForByte * static_cast<Duration::rep>(update());
  arrives_ = std::max(arrives_, now) + std::min(takes, kMostForDrawing);
}

/// Draws an empty line, an unfinished line of text, and `wanted_`. Whole lines of text go above. Returns the number
/// of bytes that are sent beside the text.
std::size_t TerminalArea::update() {
  notice_shell();
  if (!in_foreground()) {
    drawn_.lines.clear();
    write_now({});
    return 0;
  }
  const auto now = screen();
  const auto whole = text_.rfind('\n') + 1;
  const auto rest = std::string_view(text_).substr(whole);
  if (rest.size() > kLongLine) {
    remove_lines();
    return 0;
  }
  Drawn next{.lines = {""}, .columns = now.width};
  if (!rest.empty()) next.lines.push_back(shorten(printable(rest), std::max<std::size_t>(next.columns, 3) - 2));
  next.lines.insert(next.lines.end(), wanted_.begin(), wanted_.end());
  const int typed = typed_bytes();
  drawn_.disturbed = typed != std::exchange(typed_, typed);
  const auto bytes = redraw(drawn_, next, text_above(std::string_view(text_).substr(0, whole), now), now);
  text_.erase(0, whole);
  updated_ = Clock::now();
  if (bytes.empty() || output_.write_at_once(bytes)) drawn_ = std::move(next);
  return bytes.size() - std::min(bytes.size(), whole);
}

void TerminalArea::keep_above(std::string_view text) {
  above_ += text;
  if (above_.size() <= kMostAbove) return;
  const auto oldest = above_.size() - kMostAbove;
  above_.erase(0, std::max(oldest, above_.find('\n', oldest) + 1));  // from the begin of a line, if there is one
}

/// Whole lines of text that go above the drawn ones; on a new page with those that stood there.
std::string TerminalArea::text_above(std::string_view text, const Screen& now) {
  keep_above(text);
  if (!starts_new_page(drawn_, now)) return std::string(text);
  return std::string(last_lines(above_, now.height - std::min(now.height, drawn_.lines.size() + 1)));
}

/// Writes to a terminal without lines.
void TerminalArea::write_now(std::string_view text) {
  const std::string all = std::exchange(text_, {}).append(text);
  if (all.empty()) return;
  in_line_ = !all.ends_with('\n');
  keep_above(all);
  output_.write_at_once(all);
}

void TerminalArea::remove_lines() {
  notice_shell();
  if (!drawn_.lines.empty()) {
    const auto now = screen();
    output_.write_at_once(redraw(drawn_, {.columns = now.width}, text_above({}, now), now));
  }
  drawn_.lines.clear();
  write_now({});
}

bool TerminalArea::is_held() {
  const std::lock_guard lock(mutex_);
  return held_ > 0;
}

void TerminalArea::clear() {
  const std::lock_guard lock(mutex_);
  remove_lines();
}

/// Text during a question goes above its last line. What was typed so far still counts, but is not shown any more.
void TerminalArea::write_above_question(std::string_view text) {
  text_ += text;
  const auto whole = text_.rfind('\n') + 1;
  if (whole == 0 && text_.size() < kLongLine) return;
  auto all = text_.substr(0, whole == 0 ? text_.size() : whole);
  text_.erase(0, all.size());
  if (!all.ends_with('\n')) all += '\n';
  output_.write_at_once("\r\x1b[K" + all + question_);
}

std::size_t TerminalArea::take(std::string_view text) {
  const std::lock_guard lock(mutex_);
  const auto waiting = text_.size() + output_.kept();
  text = text.substr(0, kMostWaiting - std::min(waiting, kMostWaiting));
  if (text.empty()) return 0;
  if (!question_.empty()) {
    write_above_question(text);
  } else if (drawn_.lines.empty()) {
    write_now(text);
  } else {
    text_ += text;
    if (text_.size() >= kMuch || Clock::now() - updated_ >= kEvery) update();
  }
  return text.size();
}

void TerminalArea::add(std::string_view text) {
  const std::lock_guard lock(mutex_);
  if (!question_.empty()) return write_above_question(text);
  if (drawn_.lines.empty()) return write_now(text);
  text_ += text;
  update();
}

void TerminalArea::ask(std::string_view question) {
  const std::lock_guard lock(mutex_);
  if (question_.empty()) remove_lines();
  question_ = question.substr(question.rfind('\n') + 1);
  in_line_ = false;
  output_.write_at_once(question);
}

void TerminalArea::hold(bool on) {
  std::unique_lock lock(mutex_);
  on ? ++held_ : --held_;
  typed_ = typed_bytes();
  if (!on) {
    question_.clear();
    in_line_ = false;  // the person has ended the line
  } else if (question_.empty()) {
    remove_lines();
    lock.unlock();
    output_.flush();  // others write to the terminal now
  }
}

}  // namespace opshost::progress
