#pragma once
// Transfers in progress, for a person who watches the run. Use it only on the loop's thread.
#include <cstdint>

#include "host/runtime/fiber/call.hpp"

namespace opshost {

/// How much of a call's transfer is done. A client keeps it as long as the transfer lasts.
class Transfer {
 public:
  /// `total` in bytes; 0: unknown.
  Transfer(const Call& call, std::uint64_t total);
  ~Transfer();
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  void at(std::uint64_t done) { done_ = done; }
  [[nodiscard]] std::uint64_t done() const { return done_; }
  [[nodiscard]] std::uint64_t total() const { return total_; }

  /// The transfer of a call; nullptr: none.
  static const Transfer* of(const Call& call);

 private:
  const Call* call_;
  std::uint64_t total_;
  std::uint64_t done_ = 0;
};

}  // namespace opshost
