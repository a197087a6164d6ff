#include "host/cli/progress/events.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>

#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/history.hpp"

namespace opshost::progress {

namespace {

/// Which records are events, under which name, in which state, and with which of their fields.
struct Kind {
  std::string_view record;
  std::string_view event;
  std::string_view state;  ///< empty: the record's own
  std::array<std::string_view, 6> fields;
};

constexpr std::array kKinds{
    Kind{"start", "run", "begun", {"procedure", "targets"}},
    Kind{"session", "run", "resumed", {"mode"}},
    Kind{"result", "run", "", {"exit_code", "error", "owed", "unfinished"}},
    Kind{"step", "step", "begun", {"path"}},
    Kind{"attempt", "step", "attempt", {"path", "number"}},
    Kind{"end", "step", "", {"path", "seen", "error", "by"}},
    Kind{"decided", "step", "decided", {"path", "answer", "by"}},
    Kind{"intent", "change", "begun", {"id", "step", "function", "subject", "arguments", "repeatable"}},
    Kind{"outcome", "change", "ended", {"id", "error"}},
    Kind{"cleanup", "cleanup", "", {"path", "error"}},
    Kind{"rollback", "rollback", "", {}},
    Kind{"skip", "skip", "pending", {"path", "host", "by"}},
    Kind{"answer", "question", "answered", {"path", "kind", "text", "value", "by"}},
    Kind{"log", "log", "", {"path", "text"}},
};

const Kind* kind_of(std::string_view record) {
  for (const auto& kind : kKinds) {
    if (kind.record == record) return &kind;
  }
  return nullptr;
}

Descriptor opened(const std::string& path) {
  if (path == "-") return {};
  // O_NONBLOCK: without it, a FIFO that nobody reads would hold up the run.
  Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0600));
  if (file) return file;
  const int error = errno;
  struct stat info = {};
  const bool is_unread = error == ENXIO && ::stat(path.c_str(), &info) == 0 && S_ISFIFO(info.st_mode);
  throw Error("usage.option",
              "--events: cannot write " + path + ": " +
                  (is_unread ? "no program reads this FIFO; start its reader first" : errno_text(error)));
}

}  // namespace

Value event_of(const journal::Record& record, const RunTree& run, const std::string& id) {
  const auto* kind = kind_of(record.kind);
  if (kind == nullptr) return {};
  ValueMap event{{"event", std::string(kind->event)}, {"run", id}, {"time", record.time}};
  const auto state = kind->state.empty() ? record.text("state") : std::string(kind->state);
  if (!state.empty()) event.emplace_back("state", state);
  for (const auto field : kind->fields) {
    if (const auto* value = field.empty() ? nullptr : record.field(field)) event.emplace_back(field, *value);
  }
  const auto* step = kind->event == "step" ? run.step_at(record.text("path")) : nullptr;
  if (step == nullptr) return event;
  if (const auto host = run.owner_of(*step); !host.empty()) event.emplace_back("host", host);
  using std::chrono::milliseconds;
  if (step->ended) {
    const auto took = std::chrono::round<milliseconds>(*step->ended - step->began);
    event.emplace_back("seconds", static_cast<double>(took.count()) / 1000);
  }
  return event;
}

Events::Events(const std::string& path)
    : file_(opened(path)),
      own_(file_ ? std::make_unique<Output>(file_.get(), path) : nullptr),
      output_(own_ ? *own_ : standard_output()) {}

Events::~Events() {
  constexpr auto kPatience = std::chrono::seconds(1);
  if (own_) own_->flush_within(kPatience);
}

void Events::tell(const journal::Record& record, const RunTree& run, const std::string& id) {
  const auto event = event_of(record, run, id);
  if (!event.is_null()) output_.offer(json_text(event) + "\n");
}

}  // namespace opshost::progress
