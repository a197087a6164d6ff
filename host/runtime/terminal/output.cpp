#include "host/runtime/terminal/output.hpp"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <thread>
#include <utility>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/transcript.hpp"

namespace opshost {

namespace {

/// A terminal that has hung up gives EIO, but so does a broken disk.
bool means_reader_left(int descriptor, int error) {
  struct stat file = {};
  return error == EPIPE || error == ECONNRESET ||
         (error == EIO && fstat(descriptor, &file) == 0 && S_ISCHR(file.st_mode));
}

bool is_taken_within(int descriptor, Duration patience) {
  pollfd wanted{.fd = descriptor, .events = POLLOUT, .revents = 0};
  return poll(&wanted, 1, static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(patience).count())) > 0;
}

}  // namespace

Output::Output(int descriptor, std::string name) : descriptor_(descriptor), name_(std::move(name)) {}

void Output::write(std::string_view text) {
  const std::lock_guard lock(mutex_);
  if (dropped_) return;
  unfinished_ += text;
  keep_unfinished(unfinished_.size());
  if (is_collecting_) write_kept();
  write_whole(std::exchange(kept_, {}));
}

void Output::write_verbatim(std::string_view text) {
  write({});
  const std::lock_guard lock(mutex_);
  write_whole(text);
}

void Output::write_whole(std::string_view text) {
  if (dropped_) return;
  if (write_error_ != 0) return handle(write_error_);
  if (drawing_ == nullptr) return handle(write_all(descriptor_, text));
  while (!text.empty()) {
    const auto taken = drawing_->take(text);
    text.remove_prefix(taken);
    if (taken == 0) standard_error().flush();  // the drawing writes there
  }
}

void Output::draw_below(TextAbove* drawing) {
  const std::lock_guard lock(mutex_);
  drawing_ = drawing;
}

void Output::keep(std::string_view text) {
  constexpr std::size_t kLongestHeld = std::size_t{1} << 16U;
  unfinished_ += text;
  // Without registered secrets nothing needs to be held back.
  std::size_t whole = has_secrets() ? unfinished_.rfind('\n') + 1 : unfinished_.size();
  if (unfinished_.size() - whole > kLongestHeld) whole = unfinished_.size();
  keep_unfinished(whole);
}

void Output::offer(std::string_view text) {
  const std::lock_guard lock(mutex_);
  if (dropped_) return;
  keep(text);
  write_kept();
}

std::size_t Output::collect(std::string_view text) {
  constexpr std::size_t kBlock = std::size_t{1} << 15U;  // half of what a pipe holds
  const std::lock_guard lock(mutex_);
  if (dropped_) return 0;
  const std::size_t before = kept_.size();
  // Each text is masked by itself, so that the masks do not depend on the borders of the blocks.
  keep(text);
  collected_ += kept_.size() - before;
  if (!kept_.empty() && (!is_collecting_ || collected_ >= kBlock)) {
    write_kept();
    is_collecting_ = !dropped_ && may_collect();
  }
  return kept_.size() - collected_;
}

void Output::write_collected() {
  std::unique_lock lock(mutex_, std::defer_lock);
  // Not lock(): the owner of the mutex may stop collecting meanwhile, and then wait for the reader.
  while (is_collecting_ && !lock.try_lock()) std::this_thread::yield();
  if (!lock.owns_lock() || !is_collecting_) return;
  std::string_view rest = kept_;
  // The next write handles the error, because that may log.
  if (!rest.empty()) write_error_ = unblocked().write(rest);
  kept_.erase(0, kept_.size() - rest.size());
  collected_ = 0;
  is_collecting_ = false;
}

bool Output::may_collect() {
  if (!may_collect_) {
    struct stat file = {};
    // Without /proc a pipe can only be written with blocking, which write_collected() must not do.
    const bool may_block = fstat(descriptor_, &file) == 0 && S_ISFIFO(file.st_mode) && unblocked().to_wait_for() < 0;
    may_collect_ = isatty(descriptor_) != 1 && !may_block;
  }
  return *may_collect_;
}

bool Output::holds_back() {
  const std::lock_guard lock(mutex_);
  return !unfinished_.empty();
}

void Output::release() {
  const std::lock_guard lock(mutex_);
  if (dropped_) return;
  keep_unfinished(unfinished_.size() - begun_secret_at_end(unfinished_));
  write_kept();
}

void Output::keep_unfinished(std::size_t size) {
  const auto text = std::string_view(unfinished_).substr(0, size);
  if (is_transcribing()) transcribe(displayed(text));
  const auto safe = masks_ == Masks::none ? std::nullopt : std::optional(displayed(text, masks_));
  // Bytes of an archive may look like "pw=x" by chance, and a mask would corrupt it.
  const auto is_binary = [text] { return text.contains('\0') && find_ill_formed(text) < text.size(); };
  const bool masks = safe && *safe != text && (has_secrets() || !is_binary());
  was_masked_ = was_masked_ || masks;
  kept_ += masks ? std::string_view(*safe) : text;
  unfinished_.erase(0, size);
}

void Output::treat_as(OutputKind kind, Masks masks) {
  const std::lock_guard lock(mutex_);
  kind_ = kind;
  masks_ = masks;
}

OutputKind Output::kind() {
  const std::lock_guard lock(mutex_);
  return kind_;
}

Masks Output::masks() {
  const std::lock_guard lock(mutex_);
  return masks_;
}

void Output::while_formatting(const std::function<void()>& format) {
  const MaskWatch watch(masks());
  format();
  const std::lock_guard lock(mutex_);
  was_masked_ = was_masked_ || watch.has_masked();
}

bool Output::was_masked() {
  const std::lock_guard lock(mutex_);
  return was_masked_;
}

int Output::write_error() {
  const std::lock_guard lock(mutex_);
  return write_error_;
}

void Output::end_script_without_reader(std::function<bool()> is_harmless) {
  const std::lock_guard lock(mutex_);
  may_end_script_ = std::move(is_harmless);
}

bool Output::ends_script() {
  const std::lock_guard lock(mutex_);
  return has_reader_left_ && may_end_script_ && may_end_script_();
}

void Output::keep_on() {
  const std::lock_guard lock(mutex_);
  if (!dropped_) write_kept();
}

void Output::keep_on_within(Duration patience) {
  const std::lock_guard lock(mutex_);
  if (!dropped_) write_kept_within(patience);
}

void Output::forget() {
  const std::lock_guard lock(mutex_);
  kept_.clear();
  collected_ = 0;
}

void Output::flush_within(Duration patience) {
  const std::lock_guard lock(mutex_);
  keep_unfinished(unfinished_.size());
  write_kept_within(patience);
  if (kept_.empty()) return;
  log(Level::warn, "the reader of " + name_ + " takes nothing; " + std::to_string(kept_.size()) + " bytes are dropped");
  dropped_ = true;
  kept_.clear();
}

std::size_t Output::kept() {
  const std::lock_guard lock(mutex_);
  return kept_.size();
}

int Output::descriptor() {
  const std::lock_guard lock(mutex_);
  return unblocked().to_wait_for();
}

void Output::write_kept_within(Duration patience) {
  write_kept();
  while (!kept_.empty() && is_taken_within(unblocked().to_wait_for(), patience)) write_kept();
}

void Output::write_kept() {
  collected_ = 0;
  if (write_error_ != 0 && !dropped_) return handle(write_error_);
  if (drawing_ != nullptr) {
    kept_.erase(0, drawing_->take(kept_));
    return;
  }
  std::string_view rest = kept_;
  const int error = rest.empty() ? 0 : unblocked().write(rest);
  kept_.erase(0, kept_.size() - rest.size());
  is_collecting_ = false;
  handle(error);
}

void Output::handle(int error) {
  if (error == 0) return;
  dropped_ = true;
  unfinished_.clear();
  kept_.clear();
  has_reader_left_ = means_reader_left(descriptor_, error);
  write_error_ = has_reader_left_ ? 0 : error;
  if (kind_ != OutputKind::log) return;
  // EBADF: the caller closed the descriptor (`>&-`).
  const bool is_closed = has_reader_left_ || error == EBADF;
  const std::string seen = is_closed ? " was closed" : " cannot be written (" + errno_text(error) + ")";
  log(Level::warn, name_ + seen + "; further output is dropped, and the run continues");
}

const UnblockedDescriptor& Output::unblocked() {
  if (!unblocked_) unblocked_.emplace(descriptor_);
  return *unblocked_;
}

bool Output::is_dropped() {
  const std::lock_guard lock(mutex_);
  return dropped_;
}

/// Never destroyed, because threads may print while the process exits.
Output& standard_output() {
  static Output& instance = []() -> Output& {
    // Both may go to one file, whose lines must stay in order.
    standard_error().before_each_write([] { standard_output().write_collected(); });
    return *new Output(STDOUT_FILENO, "stdout");
  }();
  return instance;
}

}  // namespace opshost
