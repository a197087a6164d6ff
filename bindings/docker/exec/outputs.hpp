#pragma once
// Collects the output of a program in a container.
#include <array>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "bindings/common/end_mark.hpp"
#include "bindings/docker/exec/exec.hpp"
#include "bindings/docker/exec/multiplex.hpp"
#include "host/runtime/base/text/output.hpp"
#include "host/runtime/fiber/last_line.hpp"

namespace opshost::docker {

class Outputs {
 public:
  struct Kept {
    explicit Kept(const RunOptions& options) : tail(static_cast<std::size_t>(options.max_output.bytes)) {}
    TailBuffer tail;
    std::string beginning;  ///< start of the output, where the engine reports a missing program
    LineSplitter lines;
  };

  /// `mark`: nullopt if the program runs without marks.
  Outputs(const Call& call, const RunOptions& options, const std::optional<std::string>& mark);

  /// Takes bytes of the connection. Throws what Demultiplexer throws.
  void feed(std::string_view bytes);
  /// Passes on what was held back, and the unfinished lines.
  void end();
  Awaitable<void> hand_out_lines(Call& call);

  /// False: the stream ended in the middle of a piece.
  [[nodiscard]] bool is_at_boundary() const { return demultiplexer_.at_boundary(); }
  /// True if the marks prove that all output has arrived.
  [[nodiscard]] bool is_complete() const { return marks_ && marks_->is_complete(); }
  [[nodiscard]] const std::optional<place::MarkedOutput>& marks() const { return marks_; }
  Kept& output() { return outputs_[0]; }
  Kept& errors() { return outputs_[1]; }

 private:
  Kept& kept(Output which) { return which == Output::standard ? output() : errors(); }
  void keep(Output output, std::string_view piece);
  void take_lines(Output output);

  const Callback<std::string, std::string>& on_line_;
  place::StdoutFile* file_;
  Demultiplexer demultiplexer_;
  std::optional<place::MarkedOutput> marks_;
  std::array<Kept, 2> outputs_;
  LastLine last_line_;
  std::deque<std::pair<Output, std::string>> ready_;  ///< lines in the order they arrived
};

}  // namespace opshost::docker
