#pragma once
// Streams the events of an engine.
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "bindings/docker/engine/connection.hpp"
#include "bindings/docker/engine/filters.hpp"
#include "host/runtime/declare/record.hpp"
#include "host/runtime/fiber/stream.hpp"

namespace opshost::docker {

struct EventOptions {
  std::optional<Duration> since{};
  std::optional<std::string> type{};
  std::optional<std::string> container{};
  std::optional<std::string> event{};
  std::optional<FilterValues> label{};
  std::optional<Duration> timeout{};
};
OPSHOST_RECORD(
    EventOptions, "Which events to read, and the timeout",
    (since,
     "start with the events of the last \"10m\", or from a time on, in seconds since 1970. The engine keeps at most "
     "256. An age is counted by this machine's clock: add the difference if the engine's clock is behind"),
    (type, "\"container\", \"image\", \"network\", \"volume\", \"daemon\""),
    (container, "name or id of the container concerned"), (event, "\"start\", \"die\", \"health_status\", ..."),
    (label, "\"role\" or \"role=broker\"; of a list, all have to match"),
    (timeout, "timeout for the next event; only a procedure has a default"))

struct EventGap {
  double from = 0;
  double to = 0;
  std::string why{};
};
OPSHOST_RECORD(EventGap, "A period without a connection to the engine",
               (from, "time of the last data from the engine, in seconds since 1970"),
               (to, "when the connection was restored"), (why, "why the connection ended"))

struct Event {
  std::string type{};
  std::string action{};
  std::string id{};
  std::string name{};
  std::map<std::string, std::string> attributes{};
  double time = 0;
  std::optional<EventGap> gap{};
};
OPSHOST_RECORD(Event, "An event of an engine",
               (type,
                "\"container\", \"image\", \"network\", \"volume\", \"daemon\"; or \"gap\" after a lost connection: "
                "events that the engine no longer remembers are missing"),
               (action, "\"start\", \"die\", \"health_status: healthy\", ..."), (id, "id of the object concerned"),
               (name, "its name, if the engine reports it"), (attributes, "further attributes from the engine"),
               (time, "time, in seconds since 1970"), (gap, "only for \"gap\""))

/// Events in the order that the engine sends them, which is not always the order of their times. After a lost
/// connection it reconnects, asks again from shortly before the last event, and drops repeated ones. It then reports
/// one event of type "gap" with the time without a connection.
Awaitable<Stream<Event>> events_of(Call& call, std::shared_ptr<Connection> engine, EventOptions options);

}  // namespace opshost::docker
