#pragma once
// Proves that the output of a program in a container is complete. Docker closes the streams of an exec 2 s after its
// exit, whatever is unread, and a stream that was cut ends like any other. So a shell runs the program, and writes a
// mark to stdout and stderr before and after it.
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace opshost::place {

/// 32 random hexadecimal digits.
std::string new_mark();

struct MarkedCommand {
  std::vector<std::string> argv;
  std::map<std::string, std::string> env;
};

/// The command that runs `argv` between marks. It starts nothing if the container has no /bin/sh, or if `argv` names no
/// executable file: see MarkedOutput::was_refused. With `input_size`, the program's stdin ends after so many bytes, and
/// the caller must keep the command's stdin open.
MarkedCommand between_marks(const std::vector<std::string>& argv, const std::string& mark,
                            std::optional<std::size_t> input_size = std::nullopt);

/// The `argv` of such a command. Returns any other command unchanged.
std::vector<std::string> without_marks(std::vector<std::string> command);

/// Removes the marks from the output of such a command.
class MarkedOutput {
 public:
  /// `has_terminal`: both outputs arrive as stdout.
  MarkedOutput(const std::string& mark, bool has_terminal);

  /// Returns the bytes that can be passed on. Holds back what precedes the first mark, and what may start a mark.
  std::string feed(bool is_stderr, std::string_view bytes);
  /// Returns what is still held back, at the end of the stream.
  std::string finish(bool is_stderr);

  [[nodiscard]] bool has_begun() const { return streams_[0].marks > 0; }
  /// True if the program has ended, and all its output has arrived.
  [[nodiscard]] bool is_complete() const;
  /// True if the ended command has certainly not started the program, so that the caller may start it directly. Call it
  /// before `finish`.
  [[nodiscard]] bool was_refused(std::int64_t exit_code) const;
  /// True if the reason for that is the container's lack of a shell.
  [[nodiscard]] bool lacks_shell() const;

 private:
  struct Stream {
    std::string held;
    std::uint64_t marks = 0;
  };

  std::string mark_;
  bool has_terminal_;
  std::array<Stream, 2> streams_;
};

}  // namespace opshost::place
