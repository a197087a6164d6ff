#include "host/runtime/terminal/transcript.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

namespace opshost {

namespace {

constexpr std::size_t kTranscriptHead = 12UL * 1024;
constexpr std::size_t kTranscriptTail = 4UL * 1024;

struct Transcript {
  std::atomic<bool> is_open = false;
  std::mutex mutex;
  std::string head;
  std::string tail;
  std::size_t left_out = 0;
};

/// Never destroyed, because threads may print while the process exits.
Transcript& transcript() {
  static Transcript& instance = *new Transcript;
  return instance;
}

}  // namespace

void begin_transcript() {
  (void)end_transcript();
  transcript().is_open = true;
}

bool is_transcribing() { return transcript().is_open; }

void transcribe(std::string_view text) {
  auto& kept = transcript();
  if (!kept.is_open) return;
  const std::lock_guard lock(kept.mutex);
  const auto fitting = std::min(text.size(), kTranscriptHead - kept.head.size());
  kept.head += text.substr(0, fitting);
  kept.tail += text.substr(fitting);
  const auto excess = kept.tail.size() - std::min(kept.tail.size(), kTranscriptTail);
  kept.tail.erase(0, excess);
  kept.left_out += excess;
}

std::string end_transcript() {
  auto& kept = transcript();
  kept.is_open = false;
  const std::lock_guard lock(kept.mutex);
  auto head = std::exchange(kept.head, {});
  auto tail = std::exchange(kept.tail, {});
  auto left_out = std::exchange(kept.left_out, 0);
  if (left_out == 0) return head + tail;
  // Only whole lines: the rest of a line may have a secret without the name that marks it.
  const auto head_end = head.rfind('\n') + 1;
  const auto tail_begin = std::min(tail.find('\n'), tail.size() - 1) + 1;
  left_out += head.size() - head_end + tail_begin;
  return head.substr(0, head_end) + "[... " + std::to_string(left_out) + " bytes left out ...]\n" +
         tail.substr(tail_begin);
}

}  // namespace opshost
