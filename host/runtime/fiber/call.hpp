#pragma once
// The host's interface for a binding's client during one call. Plain C++, without Lua.
//
//   Awaitable<ProcessResult> read(Call& call, Command command, ReadOptions options);
//
// Use it only on the loop's thread.
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/stop_reason.hpp"
#include "host/runtime/base/time.hpp"
#include "host/runtime/base/value.hpp"
#include "host/runtime/fiber/asio.hpp"

namespace opshost {

class BlockingThreads;

/// Tells a client that its call must end. The client closes or cancels what it waits on and may throw any error: the
/// host replaces that error by the reason of the stop.
class StopToken {
 public:
  /// Keeps a reaction registered until it is destroyed.
  class Reaction {
   public:
    Reaction() = default;
    Reaction(Reaction&& other) noexcept : token_(std::exchange(other.token_, nullptr)), id_(other.id_) {}
    Reaction& operator=(Reaction&& other) noexcept {
      std::swap(token_, other.token_);
      std::swap(id_, other.id_);
      return *this;
    }
    ~Reaction() {
      if (token_ != nullptr) token_->forget(id_);
    }

   private:
    friend class StopToken;
    Reaction(StopToken* token, unsigned id) : token_(token), id_(id) {}
    StopToken* token_ = nullptr;
    unsigned id_ = 0;
  };

  [[nodiscard]] bool stopped() const { return reason_ != StopReason::none; }
  [[nodiscard]] StopReason reason() const { return reason_; }

  /// Runs `react` once when the call is stopped, or at once if it is stopped already. `react` must not throw and must
  /// not destroy the token.
  [[nodiscard]] Reaction on_stop(std::function<void()> react);

  /// The first reason wins; later ones are ignored.
  void stop(StopReason reason);

 private:
  void forget(unsigned id);

  StopReason reason_ = StopReason::none;
  unsigned next_id_ = 1;
  std::vector<std::pair<unsigned, std::function<void()>>> reactions_;
};

class Call {
 public:
  Call(asio::any_io_executor executor, BlockingThreads& blocking)
      : executor_(std::move(executor)), blocking_(blocking) {}
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  virtual ~Call() = default;

  [[nodiscard]] const asio::any_io_executor& executor() const { return executor_; }
  [[nodiscard]] BlockingThreads& blocking() { return blocking_; }
  [[nodiscard]] StopToken& stop() { return stop_; }

  /// The host stops the call at this time. A client needs it only to pass a timeout to a server.
  [[nodiscard]] TimePoint deadline() const { return deadline_; }
  void set_deadline(TimePoint deadline) { deadline_ = deadline; }

  /// Sets the last observed state, for the timeout error: "pid 71 is still running".
  void saw(std::string what) { seen_ = std::move(what); }
  [[nodiscard]] const std::string& seen() const { return seen_; }

  /// Adds data to the journal's record of this change while it is in flight: a pid, an exec id. Ignored for reads.
  virtual void note(const std::string& key, Value value) = 0;
  /// The same, but in a procedure it returns once the note is durable. For data that a resume needs even if the process
  /// dies right after.
  virtual Awaitable<void> note_durably(const std::string& key, Value value);

  /// A key of this change that is unique across all runs. A server can store it, so that a resume can query the change.
  /// Empty outside of a procedure's step and for reads.
  [[nodiscard]] const std::string& change_key() const { return change_key_; }
  void set_change_key(std::string key) { change_key_ = std::move(key); }
  /// Sets a function that runs once this change's outcome is durable, before its fiber continues. It removes data that
  /// was kept elsewhere for a resume. It must not throw.
  void after_outcome(std::function<Awaitable<void>()> then) { after_outcome_ = std::move(then); }

  /// Runs a Lua function in the caller's fiber and waits for it. An error in it stops this call.
  virtual Awaitable<void> run_callback(int reference, ValueList arguments) = 0;

 protected:
  [[nodiscard]] std::function<Awaitable<void>()> take_after_outcome() { return std::exchange(after_outcome_, nullptr); }

 private:
  asio::any_io_executor executor_;
  BlockingThreads& blocking_;
  StopToken stop_;
  TimePoint deadline_ = kNoDeadline;
  std::string seen_;
  std::string change_key_;
  std::function<Awaitable<void>()> after_outcome_;
};

}  // namespace opshost
