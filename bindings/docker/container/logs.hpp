#pragma once
// Reads the log of a container.
#include <memory>
#include <optional>
#include <string>

#include "bindings/docker/container/container.hpp"
#include "host/runtime/fiber/stream.hpp"

namespace opshost::docker {

struct LogOptions {
  bool follow = false;
  std::optional<Duration> since{};
  std::optional<Duration> before{};
  std::optional<std::int64_t> tail{};
  bool timestamps = false;
  bool with_stdout = true;
  bool with_stderr = true;
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(LogOptions, "Which lines to read, and the timeout",
               (follow, "continue with new lines; ends with the container"),
               (since,
                "only lines of the last \"10m\", or from a time on, in seconds since 1970. An age is counted by this "
                "machine's clock: add the difference if the engine's clock is behind"),
               (before, "only lines older than \"5m\", or before a time; like `since`"),
               (tail, "at most this number of lines, from the end"), (timestamps, "return the time of each line"),
               (with_stdout, "include stdout", named("stdout")), (with_stderr, "include stderr", named("stderr")),
               (timeout, "timeout for the next line; with `follow`, only a procedure has a default"))

struct LogLine {
  std::string text{};
  std::string output{};
  std::optional<std::string> time{};
};
OPSHOST_RECORD(LogLine, "A line of a container's log", (text, "the line without its line end"),
               (output, "\"stdout\" or \"stderr\"; always stdout with a terminal"),
               (time, "time of the line in the engine's format; only with `timestamps`"))

}  // namespace opshost::docker
