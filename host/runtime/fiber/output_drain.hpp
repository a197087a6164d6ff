#pragma once
// Output of scripts to a slow reader. The loop never blocks: a fiber that prints more than the buffer holds is parked.
#include <boost/asio/posix/stream_descriptor.hpp>
#include <memory>
#include <optional>
#include <string_view>

#include "host/runtime/fiber/latch.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::fiber {

class OutputDrain {
 public:
  OutputDrain(Scheduler& scheduler, Output& output) : scheduler_(scheduler), output_(output) {}
  OutputDrain(const OutputDrain&) = delete;
  OutputDrain& operator=(const OutputDrain&) = delete;

  /// Writes what the reader takes now; the rest follows in the background. Collected texts (Output::collect) and an
  /// unfinished line are written when the printing fiber waits for something. False: the buffer is full, the caller
  /// should wait.
  bool offer(std::string_view text);
  /// Waits until the reader has taken everything.
  std::shared_ptr<LatchWait> wait();

  /// Size of the buffer, in bytes.
  static constexpr std::size_t kMostKept = std::size_t{1} << 20U;

 private:
  void await_reader();
  void release_later();

  Scheduler& scheduler_;
  Output& output_;
  std::optional<asio::posix::stream_descriptor> reader_;
  bool awaiting_ = false;
  bool releasing_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::unique_ptr<Latch> taken_;
};

}  // namespace opshost::fiber
