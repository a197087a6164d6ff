#include "host/runtime/log/error_output.hpp"

#include <unistd.h>

#include <system_error>
#include <thread>
#include <utility>

#include "host/runtime/base/os/signals_held.hpp"
#include "host/runtime/base/os/unblocked_descriptor.hpp"
#include "host/runtime/base/os/write_all.hpp"

namespace opshost {

void ErrorOutput::write(std::string_view text) {
  if (auto* prepare = prepare_.load()) prepare();
  if (auto* drawn = drawing()) {
    drawn->add(text);
  } else {
    write_at_once(text);
  }
}

bool ErrorOutput::write_at_once(std::string_view text) {
  const std::lock_guard lock(mutex_);
  // If writing fails, there is no place left to report it.
  if (kept_.empty() && !bringing_ && UnblockedDescriptor(descriptor_).write(text) != 0) return true;
  return text.empty() || keep(text);
}

std::size_t ErrorOutput::kept() {
  const std::lock_guard lock(mutex_);
  return kept_.size();
}

bool ErrorOutput::is_behind() {
  const std::lock_guard lock(mutex_);
  return bringing_ || !kept_.empty();
}

bool ErrorOutput::keep(std::string_view text) {
  if (kept_.size() + text.size() > kMostKept) {
    ++lost_;
    return false;
  }
  kept_ += text;
  if (bringing_) return true;
  try {
    const SignalsHeld held;
    std::thread([this] { bring(); }).detach();
    bringing_ = true;
  } catch (const std::system_error&) {
    // No thread could be started: the next message writes this one, too.
  }
  return true;
}

void ErrorOutput::bring() {
  std::unique_lock lock(mutex_);
  while (!kept_.empty()) {
    const std::string text = std::exchange(kept_, {});
    lock.unlock();
    write_all(descriptor_, text);
    lock.lock();
    // After the buffered text, which came first.
    if (lost_ > 0) {
      kept_ +=
          "opshost: " + std::to_string(std::exchange(lost_, 0)) + " messages were dropped: stderr was not being read\n";
    }
  }
  bringing_ = false;
  brought_.notify_all();
}

ErrorOutput::~ErrorOutput() { flush(); }

void ErrorOutput::flush() {
  std::unique_lock lock(mutex_);
  brought_.wait(lock, [this] { return !bringing_; });
}

void ErrorOutput::flush_within(Duration patience) {
  std::unique_lock lock(mutex_);
  brought_.wait_for(lock, patience, [this] { return !bringing_; });
}

/// Never destroyed, because threads may write while the process exits.
ErrorOutput& standard_error() {
  static ErrorOutput& instance = *new ErrorOutput(STDERR_FILENO);
  return instance;
}

}  // namespace opshost
