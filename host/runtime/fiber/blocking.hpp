#pragma once
// Threads for blocking work. They never touch Lua: plain C++ values in, plain C++ values out.
#include <atomic>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "host/runtime/fiber/call.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost {

namespace detail {

/// One piece of work, shared by a blocking thread and the loop. It may outlive the loop, so it must not refer to it.
class BlockingJob {
 public:
  BlockingJob() = default;
  BlockingJob(const BlockingJob&) = delete;
  BlockingJob& operator=(const BlockingJob&) = delete;
  virtual ~BlockingJob() = default;

  /// On the blocking thread. Does nothing if the job was withdrawn.
  void run() noexcept;
  /// On the loop: cancels a job that no thread has begun. False: it has begun; its thread finishes it, and nobody reads
  /// the result.
  bool withdraw() noexcept;
  /// On the loop: waits until the work is done (true) or the call is stopped (false).
  static Awaitable<bool> wait(Call& call, std::shared_ptr<BlockingJob> job);
  /// On the loop: marks the work as done and wakes the waiting call.
  void finish();
  /// The call was stopped while its thread still works on the job. Guarded by the mutex of BlockingThreads.
  bool given_up = false;

 protected:
  virtual void work() noexcept = 0;

 private:
  enum class Stage : std::uint8_t { queued, begun, withdrawn };

  std::atomic<Stage> stage_{Stage::queued};
  // Only the loop's thread uses these.
  bool finished_ = false;
  Event* waiter_ = nullptr;
};

}  // namespace detail

/// A pool of threads, created on demand and ended after `idle` without work. At most `limit` run at a time; further
/// work is queued. One additional thread does file work and key decryption, so that a stuck disk never occupies a
/// thread for database calls. If that thread hangs (a dead NFS mount) and its call is stopped, a new thread replaces
/// it. All signals are blocked in these threads; only the watchdog handles signals.
class BlockingThreads {
 public:
  static constexpr std::size_t kDefaultLimit = 256;
  static constexpr Duration kDefaultIdle = std::chrono::seconds(10);

  explicit BlockingThreads(std::size_t limit = kDefaultLimit, Duration idle = kDefaultIdle);
  /// Waits for idle threads and those that finish at once. Threads stuck in a call are left behind; they own the data
  /// they use. Queued work is dropped. The io_context may be destroyed before or after.
  ~BlockingThreads();
  BlockingThreads(const BlockingThreads&) = delete;
  BlockingThreads& operator=(const BlockingThreads&) = delete;

  /// Runs `work` on a blocking thread and resumes on the loop. `work` must own its data: a stopped call throws at once
  /// while its thread continues. Work that is still queued then never starts.
  template <class Work>
  Awaitable<std::invoke_result_t<Work>> run(Call& call, Work work) {
    return dispatch<Work>(call, std::move(work), Lane::connections);
  }
  /// The same on the thread for file work, in order.
  template <class Work>
  Awaitable<std::invoke_result_t<Work>> run_file_work(Call& call, Work work) {
    return dispatch<Work>(call, std::move(work), Lane::files);
  }

  /// Threads alive now, the file thread included.
  [[nodiscard]] std::size_t thread_count() const;

 private:
  enum class Lane : std::uint8_t { connections, files };
  struct State;

  template <class Work>
  Awaitable<std::invoke_result_t<Work>> dispatch(Call& call, Work work, Lane lane);
  void submit(Call& call, Lane lane, std::shared_ptr<detail::BlockingJob> job);
  /// Withdraws the job of a stopped call. True: it never ran and never will.
  bool take_back(Lane lane, const std::shared_ptr<detail::BlockingJob>& job);

  std::shared_ptr<State> state_;
};

namespace detail {
template <class Work>
class TypedBlockingJob final : public BlockingJob {
 public:
  using Result = std::invoke_result_t<Work>;
  explicit TypedBlockingJob(Work work) : work_(std::move(work)) {}

  Result take() {
    if (error_) std::rethrow_exception(std::exchange(error_, nullptr));
    if constexpr (!std::is_void_v<Result>) return std::move(*result_);
  }

 protected:
  void work() noexcept override {
    try {
      if constexpr (std::is_void_v<Result>) {
        work_();
      } else {
        result_.emplace(work_());
      }
    } catch (const std::exception&) {
      error_ = std::current_exception();
    }
  }

 private:
  struct Nothing {};
  Work work_;
  std::optional<std::conditional_t<std::is_void_v<Result>, Nothing, Result>> result_;
  std::exception_ptr error_;
};

/// Throws the error of a call that was stopped while it waited. The host replaces it by the reason of the stop.
[[noreturn]] void throw_stopped_blocking_call(bool begun);
}  // namespace detail

template <class Work>
Awaitable<std::invoke_result_t<Work>> BlockingThreads::dispatch(Call& call, Work work, Lane lane) {
  auto job = std::make_shared<detail::TypedBlockingJob<Work>>(std::move(work));
  submit(call, lane, job);
  if (!co_await detail::BlockingJob::wait(call, job)) detail::throw_stopped_blocking_call(!take_back(lane, job));
  co_return job->take();
}

}  // namespace opshost
