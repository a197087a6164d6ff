#include "bindings/docker/exec/outputs.hpp"

#include <algorithm>

#include "bindings/common/stdout_file.hpp"

namespace opshost::docker {

Outputs::Outputs(const Call& call, const RunOptions& options, const std::optional<std::string>& mark)
    : on_line_(options.on_line),
      file_(options.opened_file.get()),
      demultiplexer_(options.pty),
      outputs_{Kept(options), Kept(options)},
      last_line_(call, options.shows_last_line) {
  if (mark) marks_.emplace(*mark, options.pty);
}

void Outputs::feed(std::string_view bytes) {
  demultiplexer_.feed(bytes, [this](Output output, std::string_view piece) {
    if (!marks_) return keep(output, piece);
    keep(output, marks_->feed(output == Output::errors, piece));
  });
}

void Outputs::end() {
  for (const auto output : {Output::standard, Output::errors}) {
    if (marks_) keep(output, marks_->finish(output == Output::errors));
    kept(output).lines.finish();
    take_lines(output);
  }
}

Awaitable<void> Outputs::hand_out_lines(Call& call) {
  while (!ready_.empty() && !call.stop().stopped()) {
    auto [output, text] = std::move(ready_.front());
    ready_.pop_front();
    co_await on_line_(call, std::move(text), output == Output::standard ? "stdout" : "stderr");
  }
}

void Outputs::keep(Output output, std::string_view piece) {
  constexpr std::size_t kBeginning = 1000;
  if (piece.empty()) return;
  Kept& kept = this->kept(output);
  if (file_ != nullptr && output == Output::standard) {
    file_->feed(piece);
  } else {
    kept.tail.feed(piece);
    last_line_.feed(piece, output == Output::errors);
  }
  kept.beginning.append(piece.substr(0, kBeginning - std::min(kBeginning, kept.beginning.size())));
  if (!on_line_) return;
  kept.lines.feed(piece);
  take_lines(output);
}

void Outputs::take_lines(Output output) {
  while (auto text = kept(output).lines.next()) ready_.emplace_back(output, std::move(*text));
}

}  // namespace opshost::docker
