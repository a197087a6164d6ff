#pragma once
// The option `stdout_file`: a command's stdout goes into a file of this machine, in constant memory.
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/declare/accepted_codes.hpp"
#include "host/runtime/fiber/call.hpp"

namespace opshost::place {

/// Throws Error("usage.argument") for a path, or for other options, with which the file could be wrong.
void check_stdout_file(const std::optional<std::string>& path, const AcceptedCodes& accept, bool has_terminal);

/// Why a resume cannot ask the host for the result of such a command: the output that it has missed is lost.
inline constexpr std::string_view kStdoutFileIsUntracked = "its stdout goes to a file of this machine";

/// Writes a private file beside the target, and deletes it unless `put_in_place` was called. Belongs to the loop's
/// thread. Throws Error("command.stdout_file").
class StdoutFile {
 public:
  /// Call it before the command is sent.
  static Awaitable<std::shared_ptr<StdoutFile>> open(Call& call, std::string path);

  /// Only collects the bytes: stop reading and call `write` when `is_full`.
  void feed(std::string_view bytes);
  [[nodiscard]] bool is_full() const;
  Awaitable<void> write(Call& call);
  /// True after `write` has thrown. The command still has to be ended.
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  /// Drops all further bytes, so that a command can be read to its end while it is being killed.
  void discard();
  /// After the command has succeeded. `is_open`: a program that it has started may still write.
  Awaitable<void> put_in_place(Call& call, bool is_open);

 private:
  class Part;

  std::shared_ptr<Part> part_;  ///< shared with the file thread, which a stopped call does not wait for
  std::string collected_;
  bool has_failed_ = false;
  bool discards_ = false;
};

}  // namespace opshost::place
