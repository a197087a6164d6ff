#pragma once
// What the coordinator of a fleet and `opshost shard serve` in a pod say to each other. A message is the line
// "WORD SIZE [NAME]" and SIZE bytes of text. The requests of a journal's copy (copy/receiver.hpp) have that form, too.
//
//   from the pod                                  to the pod
//   hello    its version; no other shard runs     file      PATH, a zero byte, the content
//            there                                variable  NAME, a zero byte, the value
//   value    a file of the shard's journal        secret    REFERENCE, a zero byte, the secret
//   records  lines of its journal                 value     a file of the shard's journal so far
//   out,err  what the shard has printed           records   its lines so far
//   alive    the answer to `alive`                begin     the assignment as JSON; the shard starts
//   exit     the shard has ended: its exit        synced    the last records are on the coordinator's disk
//            code, or "signal N"                  stop      begin no further host
//                                                 interrupt like Ctrl-C
//                                                 alive     renews the lease
//                                                 bye       the pod is no longer needed
//
// A shard is killed when its connection ends, or when the lease runs out. For its journal that is an ordinary crash.
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace opshost::journal {

/// How long a shard lives without a byte from the coordinator.
inline constexpr std::chrono::seconds kShardLease{20};

struct Message {
  std::string word;
  std::string text{};
  std::string name{};

  [[nodiscard]] std::string encoded() const;
};

/// Cuts a stream of bytes into messages.
class MessageReader {
 public:
  void feed(std::string_view bytes) { kept_ += bytes; }
  /// nullopt: the next one is not whole yet. Throws Error("fleet.protocol").
  std::optional<Message> next();

 private:
  std::string kept_;
};

}  // namespace opshost::journal
