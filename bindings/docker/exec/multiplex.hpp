#pragma once
// Separates stdout and stderr of a container without a terminal. The engine puts eight bytes before each piece: its
// stream and its length.
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "host/runtime/base/error.hpp"

namespace opshost::docker {

enum class Output : std::uint8_t { standard, errors };

class Demultiplexer {
 public:
  using Sink = std::function<void(Output, std::string_view)>;

  /// `plain`: with a terminal there are no such headers, and everything is stdout.
  explicit Demultiplexer(bool plain) : plain_(plain) {}

  /// Throws Error("docker.protocol") for an invalid stream, and Error("docker.server") with an EngineRefusal for an
  /// error message by the engine. `sink` has then received everything before it; the rest is not read.
  void feed(std::string_view bytes, const Sink& sink);
  /// Inside `sink`: true if the bytes start a piece.
  [[nodiscard]] bool begins() const { return begins_; }
  /// True if the stream ended at the end of a piece.
  [[nodiscard]] bool at_boundary() const { return header_.empty() && left_ == 0; }

 private:
  void begin_piece();
  [[nodiscard]] Error complaint() const;

  bool plain_;
  std::string header_;
  Output output_ = Output::standard;
  std::uint64_t left_ = 0;  ///< remaining bytes of the piece
  bool begins_ = false;
  bool complains_ = false;  ///< the piece is an error message by the engine
  std::string words_;
};

}  // namespace opshost::docker
