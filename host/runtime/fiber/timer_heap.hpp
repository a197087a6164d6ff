#pragma once
// A heap of timers. Each timer knows its place, so it can be removed at once: most timers never fire.
#include <cstddef>
#include <vector>

#include "host/runtime/base/time.hpp"

namespace opshost::fiber {

class TimerHeap;

/// A timer. It removes itself from its heap when it is destroyed.
class Timer {
 public:
  Timer() = default;
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  virtual ~Timer();

  [[nodiscard]] bool is_set() const { return heap_ != nullptr; }

 protected:
  /// Called when the time has come; the timer is no longer set.
  virtual void expired() = 0;

 private:
  friend class TimerHeap;
  TimerHeap* heap_ = nullptr;
  std::size_t place_ = 0;
};

class TimerHeap {
 public:
  /// Sets or moves the timer. kNoDeadline removes it.
  void set(Timer& timer, TimePoint at);
  void remove(Timer& timer);

  /// The earliest time; kNoDeadline if no timer is set.
  [[nodiscard]] TimePoint next() const { return heap_.empty() ? kNoDeadline : heap_.front().at; }
  /// Calls expired() of every timer due at `now`, earliest first.
  void fire(TimePoint now);
  [[nodiscard]] std::size_t size() const { return heap_.size(); }

 private:
  /// The time is stored beside the pointer, so that comparisons do not read the timers (cache misses).
  struct Entry {
    TimePoint at;
    Timer* timer;
  };

  void put(std::size_t place, Entry entry);
  void sift_up(std::size_t place);
  void sift_down(std::size_t place);

  std::vector<Entry> heap_;
};

}  // namespace opshost::fiber
