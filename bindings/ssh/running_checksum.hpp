#pragma once
// The SHA-256 of a file on the host, which the host computes while `put` writes the file. Only for a file that nobody
// else writes: a change to a part that was read already goes unnoticed.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "bindings/ssh/access.hpp"
#include "bindings/ssh/connection.hpp"

namespace opshost::ssh {

/// The host may lack a program or a free channel. Then there is no result, and no error.
class RunningChecksum {
 public:
  RunningChecksum(Call& call, std::shared_ptr<Connection> connection, std::string path, const AccessOptions& access);
  RunningChecksum(const RunningChecksum&) = delete;
  RunningChecksum& operator=(const RunningChecksum&) = delete;
  /// Ends the program on the host.
  ~RunningChecksum();

  /// The host may read so many bytes of the file: they are written.
  void written(std::uint64_t size);
  /// Call when the whole file is written. The host reads the rest.
  void end();
  /// Call after `end`. In lower-case digits.
  Awaitable<std::optional<std::string>> result(Call& call);

 private:
  struct State;
  static Awaitable<void> run(std::shared_ptr<State> state);

  std::shared_ptr<State> state_;
  std::uint64_t told_ = 0;
};

}  // namespace opshost::ssh
