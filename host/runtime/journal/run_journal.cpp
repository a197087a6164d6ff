#include "host/runtime/journal/run_journal.hpp"

#include <fcntl.h>

#include <boost/asio/redirect_error.hpp>
#include <cerrno>
#include <functional>
#include <map>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/secrets/call_inputs.hpp"
#include "host/runtime/base/secrets/command_patterns.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/time.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/fiber/event.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/store/shared_files.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::journal {

namespace {

/// Maximum size of arguments or a result in a record.
constexpr std::size_t kLongText = 4UL * 1024;

Descriptor open_journal(const RunFolder& folder) {
  Descriptor file(open_state_file(folder.journal(), O_WRONLY | O_APPEND));
  if (!file) {
    throw Error("journal.not_writable",
                "the journal " + folder.journal() + " cannot be written (" + errno_text(errno) +
                    "); use the account that owns it, or share the state directory (`opshost help teams`)");
  }
  return file;
}

/// Replaces the longest fields until the map has at most `limit` bytes; false: that is not enough. The short fields
/// stay because a replay may branch on them: the code of an error, the exit code of a command.
bool shrink_longest_fields(ValueMap& map, std::size_t limit) {
  constexpr std::size_t kShortField = 256;
  auto size = json_text(map).size();
  std::multimap<std::size_t, Value*, std::greater<>> by_size;
  for (auto& [name, field] : map) by_size.emplace(json_text(field).size(), &field);
  for (const auto& [bytes, field] : by_size) {
    if (size <= limit || bytes <= kShortField) break;
    const auto* text = field->get_if<std::string>();
    *field = size_and_checksum(text != nullptr ? *text : json_text(*field));
    size -= bytes - json_text(*field).size();
  }
  return size <= limit;
}

/// Waits on the loop until a line is written or durable.
class Recorded {
 public:
  explicit Recorded(const asio::any_io_executor& executor) : state_(std::make_shared<State>(executor)) {}

  [[nodiscard]] Writer::Done done() const {
    return [state = state_](const std::optional<Error>& failure) {
      state->failure = failure;
      state->told = true;
      state->written.notify();
    };
  }
  Awaitable<void> wait() {
    while (!state_->told) co_await state_->written.wait();
    if (state_->failure) throw Error(*state_->failure);
  }

 private:
  struct State {
    explicit State(const asio::any_io_executor& executor) : written(executor) {}
    Event written;
    bool told = false;
    std::optional<Error> failure{};
  };
  std::shared_ptr<State> state_;
};

}  // namespace

Value shrunk(Value value, std::size_t limit) {
  if (json_size_bound(value) <= limit || json_text(value).size() <= limit) return value;
  if (limit == 0) return value.is_null() ? value : size_and_checksum(json_text(value));
  if (const auto* text = value.get_if<std::string>())
    return text->size() > kLongText ? size_and_checksum(*text) : value;
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList short_list;
    for (const auto& element : *list) short_list.push_back(shrunk(element, kLongText));
    if (json_text(short_list).size() <= limit) return short_list;
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    ValueMap short_map;
    for (const auto& [name, element] : *map) short_map.emplace_back(name, shrunk(element, kLongText));
    if (shrink_longest_fields(short_map, limit)) return short_map;
  }
  return size_and_checksum(json_text(value));
}

Value error_fields(const Error& error, std::size_t longest_detail) {
  ValueMap fields{{"code", error.code()}, {"message", displayed(error.message())}};
  if (!error.op().empty()) fields.emplace_back("op", error.op());
  if (!error.target().empty()) fields.emplace_back("target", error.target());
  fields.emplace_back("retryable", error.is_retryable());
  fields.emplace_back("maybe_applied", error.is_maybe_applied());
  if (const auto detail = shown_detail(error); !detail.is_null())
    fields.emplace_back("detail", shrunk(displayed_detail(detail), longest_detail));
  return fields;
}

RunJournal::RunJournal(asio::io_context& io, RunFolder folder, Descriptor lock, Descriptor file, ReadRun read)
    : io_(io),
      folder_(std::move(folder)),
      lock_(std::move(lock)),
      history_(std::move(read.history)),
      writer_(std::make_unique<Writer>(io, std::move(file), read.good_bytes, history_.last_number(), folder_.path)) {
  log_for_run(folder_.id);
  order_.raise_to(history_.last_order_time());
  if (!history_.changes().empty()) last_change_ = history_.changes().rbegin()->first;
  // The start record has at most three value files, every other record one.
  if (history_.last_number() > 0) last_value_file_ = history_.last_number() + 2;
}

std::shared_ptr<RunJournal> RunJournal::create(asio::io_context& io) {
  auto folder = new_run_folder();
  auto lock = lock_run(folder);
  auto file = open_journal(folder);
  return std::shared_ptr<RunJournal>(
      new RunJournal(io, std::move(folder), lock ? std::move(*lock) : Descriptor(), std::move(file), {}));
}

std::shared_ptr<RunJournal> RunJournal::reopen(asio::io_context& io, const RunFolder& folder) {
  auto lock = lock_run(folder);
  if (!lock) {
    throw Error("procedure.run_busy", "another process is using the run " + folder.id + "; wait until it has ended");
  }
  (void)::unlink((folder.path + "/pause").c_str());  // the request was for the process before
  auto read = read_run(folder);
  read.history.note_process_gone();
  auto file = open_journal(folder);
  make_private_folder(folder.path + "/values");  // a run that has only read does not keep it
  if (read.torn && ::ftruncate(file.get(), static_cast<off_t>(read.good_bytes)) != 0) {
    throw Error("journal.not_writable", "the incomplete last line of " + folder.journal() + " cannot be removed (" +
                                            errno_text(errno) + "); repair the disk");
  }
  return std::shared_ptr<RunJournal>(new RunJournal(io, folder, std::move(*lock), std::move(file), std::move(read)));
}

void RunJournal::keep_copy(std::shared_ptr<CopySender> copy) {
  copy_target_ = copy ? copy->target() : "";
  copy_ = copy;
  writer_->keep_copy(std::move(copy));
}

bool RunJournal::is_of_shard() const { return copy_ && copy_->is_of_shard(); }

Record RunJournal::new_record(std::string kind, ValueMap fields) {
  Record record{
      .number = history_.last_number() + 1, .time = utc_now(), .kind = std::move(kind), .fields = std::move(fields)};
  if (virtual_clock) return record;
  if (record.kind == "start") order_.raise_to(time_of_id(folder_.id));
  if (record.kind == "session") order_.catch_up();
  const bool begins = !is_dry() && (record.kind == "start" || record.kind == "session");
  if (auto order_time = order_.next(record.time, begins); order_time != record.time)
    record.later_order_time = std::move(order_time);
  return record;
}

void RunJournal::append(std::string kind, ValueMap fields, Room room, Writer::Done done, Until until) {
  if (destination_ == Destination::nowhere) return;
  for (auto& [name, value] : fields) {
    if (name == "error") value = sensitive_output_.left_out_of(value);
  }
  const auto record = new_record(std::move(kind), std::move(fields));
  history_.apply(record);
  if (is_dry()) return;
  if (see_) see_(record);
  writer_->append({.text = encode_unnumbered(record),
                   .room = room,
                   .done = std::move(done),
                   .until = until,
                   .files = std::exchange(value_files_, {})});
}

Awaitable<void> RunJournal::write_for_the_record(std::string kind, ValueMap fields, Room room) {
  Recorded written(io_.get_executor());
  writer_->append({.text = encode_unnumbered(new_record(std::move(kind), std::move(fields))),
                   .room = room,
                   .done = written.done(),
                   .until = Until::written});
  co_await written.wait();
}

void RunJournal::append_for_the_record(std::string kind, ValueMap fields, Room room) {
  writer_->append({.text = encode_unnumbered(new_record(std::move(kind), std::move(fields))), .room = room});
}

Value RunJournal::keep(const Value& value, std::size_t most) {
  auto form = to_journal_form(value);
  auto text = json_text(form);
  if (text.size() <= most || is_dry()) return form;
  if (text.size() > kLargestValue) {
    throw Error("procedure.value_too_long",
                "a value of " + std::to_string(text.size()) +
                    " bytes is too long to be kept for a resume; the limit is 16MiB. Keep only "
                    "the part that later steps need");
  }
  auto name = "values/" + std::to_string(++last_value_file_) + ".json";
  ValueMap reference{{"$file", name}, {"bytes", static_cast<std::int64_t>(text.size())}, {"sha256", sha256_hex(text)}};
  value_files_.push_back({std::move(name), std::move(text)});
  return reference;
}

namespace {

/// The arguments for the journal: without the new content of files, inputs and sensitive values.
Value shown_arguments(const Intent& intent) {
  const auto content_position = new_content_position(intent.function);
  ValueList shown;
  const auto arguments =
      intent.sensitive ? intent.arguments : with_checksums_of_inputs(intent.function, intent.arguments);
  shown.reserve(arguments.size());
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto& argument = arguments[i];
    const auto* text = argument.get_if<std::string>();
    if (intent.sensitive || i + 1 == content_position) {
      shown.push_back(size_and_checksum(text == nullptr ? json_text(to_journal_form(argument)) : *text));
    } else {
      shown.push_back(to_journal_form(without_passwords_in_commands(argument)));
    }
  }
  return shrunk(std::move(shown), kMostOfRecord);
}

/// The first whole lines of a long diff.
Value shown_diff(const std::string& diff) {
  constexpr std::size_t kMostOfDiff = 24UL * 1024;
  for (std::size_t most = 16UL * 1024;; most /= 2) {
    auto shown = diff.size() <= most ? diff : diff.substr(0, diff.rfind('\n', most - 1) + 1);
    if (shown.size() < diff.size()) shown += "... " + std::to_string(diff.size() - shown.size()) + " more bytes\n";
    auto form = to_journal_form(shown);
    // Escapes, and bytes that are not UTF-8, take up to six times their room.
    if (json_text(form).size() <= kMostOfDiff) return form;
  }
}

}  // namespace

ValueMap intent_fields(ChangeId change, const Intent& intent) {
  ValueMap fields;  // an initializer list would copy each value
  fields.reserve(8);
  fields.emplace_back("id", change);
  fields.emplace_back("step", to_journal_form(intent.step));
  fields.emplace_back("function", intent.function);
  fields.emplace_back("subject", redact(intent.subject));
  fields.emplace_back("arguments", shown_arguments(intent));
  fields.emplace_back("repeatable", intent.repeatable);
  fields.emplace_back("at", intent.at);
  if (!intent.diff.empty() && !intent.sensitive) fields.emplace_back("diff", shown_diff(intent.diff));
  if (!intent.description.empty())
    fields.emplace_back("description", shrunk(to_journal_form(intent.description), kLongText));
  if (intent.planned != 0) fields.emplace_back("planned", static_cast<std::uint64_t>(intent.planned));
  return fields;
}

ValueMap note_fields(ChangeId change, const std::string& key, const Value& value) {
  return {{"id", change}, {"key", key}, {"value", shrunk(to_journal_form(value), kLongText)}};
}

ValueMap outcome_fields(ChangeId change, const Outcome& outcome, bool sensitive) {
  ValueMap fields{{"id", change}};
  if (outcome.error) {
    SensitiveOutput output;
    if (sensitive) output.add(*outcome.error);
    auto error = output.left_out_of(error_fields(*outcome.error));
    // Beside the detail, which a sensitive step does not record.
    if (const auto* was_killed = internal_field(*outcome.error, "was_killed"))
      error.get_if<ValueMap>()->emplace_back("was_killed", *was_killed);
    fields.emplace_back("error", shrunk(to_journal_form(error), kMostOfRecord));
  } else {
    fields.emplace_back("result", shrunk(to_journal_form(without_passwords_in_commands(outcome.result)),
                                         sensitive ? 0 : kMostOfRecord));
  }
  return fields;
}

Awaitable<ChangeId> RunJournal::intent(const Intent& intent) {
  const auto id = ++last_change_;
  if (intent.sensitive) sensitive_.insert(id);
  if (intent.repeatable) repeatable_.insert(id);
  Recorded durable(io_.get_executor());
  append("intent", intent_fields(id, intent), Room::outcome, durable.done());
  try {
    co_await durable.wait();
  } catch (const Error& error) {
    // Such an intent is in this journal all the same, and a resume has to know that the change was not sent.
    if (error.code().starts_with("journal.copy_"))
      append("outcome", outcome_fields(id, {.result = {}, .error = error}, false), Room::reserved, {});
    history_.forget_change(id);
    throw;
  }
  co_return id;
}

void RunJournal::note(ChangeId change, const std::string& key, Value value) {
  append("note", note_fields(change, key, value));
}

Awaitable<void> RunJournal::note_durably(ChangeId change, const std::string& key, Value value) {
  Recorded durable(io_.get_executor());
  append("note", note_fields(change, key, value), Room::none, durable.done());
  co_await durable.wait();
}

std::string RunJournal::nonce() const { return history_.start() == nullptr ? "" : history_.start()->text("nonce"); }

std::string RunJournal::key_of(ChangeId change) const {
  // The number comes last, where stdlib/internal/test/crash.lua reads it.
  return folder_.id + (nonce().empty() ? "" : "." + nonce()) + "." + std::to_string(change);
}

Awaitable<void> RunJournal::outcome(ChangeId change, Outcome outcome) {
  Recorded recorded(io_.get_executor());
  if (outcome.error && sensitive_.contains(change)) sensitive_output_.add(*outcome.error);
  // The next intent or the step's end syncs this record too. If a power cut comes first, a resume repeats the change,
  // as it would after a power cut during the change.
  const bool may_sync_later = repeatable_.erase(change) > 0 && !outcome.error && !is_of_shard();
  append("outcome", outcome_fields(change, outcome, sensitive_.contains(change)), Room::reserved, recorded.done(),
         may_sync_later ? Until::written : Until::durable);
  co_await recorded.wait();
}

}  // namespace opshost::journal
