// Journal records of procedures in stdlib.
#include <algorithm>
#include <utility>

#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/fiber/stop.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/unknown.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/natives/plain_data.hpp"

namespace opshost::lua {

namespace {

journal::RunJournal& run_of(lua_State* state) { return lua::run_of(&context_of(state)); }

/// Parks a fiber until its record is durable. A stop does not end this wait, because the record must be written.
class RecordWait final : public fiber::Waiter {
 public:
  RecordWait(fiber::Scheduler& scheduler, Value returns) : scheduler_(scheduler), value_(std::move(returns)) {}
  void stop(StopReason) override {}
  [[nodiscard]] std::string what() const override { return "the journal"; }

  void told(const std::optional<Error>& failure) {
    failure_ = failure;
    scheduler_.wake(*this);
  }

  int push_outcome(lua_State* state) override {
    lua_pushboolean(state, failure_ ? 0 : 1);
    if (failure_) {
      push_error(state, *failure_);
    } else {
      push_value(state, value_);
    }
    return 2;
  }

 protected:
  void expired() override {}

 private:
  fiber::Scheduler& scheduler_;
  std::optional<Error> failure_;
  Value value_;
};

constexpr std::size_t kLongestField = 8UL * 1024;

/// The table at `index` as fields of a record, without empty values.
ValueMap read_fields(lua_State* state, int index) {
  ValueMap fields;
  for (lua_pushnil(state); lua_next(state, index) != 0; lua_pop(state, 1)) {
    const int value = lua_gettop(state);
    const std::string name = lua_type(state, value - 1) == LUA_TSTRING ? lua_tostring(state, value - 1) : "";
    const auto read =
        is_error(state, value) ? journal::error_fields(to_error(state, value)) : value_from_lua(state, value);
    // The name of a note must survive a password such as "script" (journal/notes.hpp).
    fields.emplace_back(name, name == "owner" ? read : journal::shrunk(journal::to_journal_form(read), kLongestField));
  }
  // Sort by name, with the path first, because Lua's order is not stable.
  std::sort(fields.begin(), fields.end(), [](const auto& one, const auto& other) {
    if ((one.first == "path") != (other.first == "path")) return one.first == "path";
    return one.first < other.first;
  });
  return fields;
}

/// Records at the end of something may use the space that is reserved for a full disk.
journal::Room room_for(bool is_end) { return is_end ? journal::Room::reserved : journal::Room::none; }

Value data_at(lua_State* state, int index) {
  Value value;
  std::string problem;
  if (read_plain_data(state, index, value, problem)) return value;
  throw Error("procedure.not_data", "the value" + problem +
                                        "; only data can be kept for a resume: strings, numbers, booleans, lists and "
                                        "tables of these");
}

/// Refuses secrets: a resume would continue with "***" instead, and might write it somewhere.
void refuse_secrets(const Value& value) {
  const auto place = journal::blanked_place(value);
  if (!place) return;
  throw Error("procedure.secret",
              "the value" + *place +
                  " contains a secret, or looks like one, and the journal stores no secrets. "
                  "Keep only what later steps need (a digest, a version, the path of a backup) and read the "
                  "secret again where it is used");
}

/// `may_sync_later`: a resume without this record only repeats what may be repeated.
int park_on_record(lua_State* state, std::string kind, ValueMap fields, journal::Room room, Value returns,
                   bool may_sync_later = false) {
  if (run_of(state).is_dry()) {
    run_of(state).append(std::move(kind), std::move(fields));
    lua_pushboolean(state, 1);
    push_value(state, returns);
    return 2;
  }
  check_may_wait(state);
  auto& scheduler = *context_of(state).scheduler;
  const auto wait = std::make_shared<RecordWait>(scheduler, std::move(returns));
  scheduler.park(wait);
  const bool syncs_later = may_sync_later && !run_of(state).is_of_shard();
  run_of(state).append(
      std::move(kind), std::move(fields), room, [wait](const std::optional<Error>& failure) { wait->told(failure); },
      syncs_later ? journal::Until::soon : journal::Until::durable);
  return kPark;
}

void append(const std::string& kind, const RawValue& fields, std::optional<bool> is_end) {
  run_of(fields.state).append(kind, read_fields(fields.state, fields.index), room_for(is_end.value_or(false)), {});
}

// record(kind, fields, is_end, may_sync_later): writes a record and waits until it is durable
int record(lua_State* state) {
  return native_body(state, [state] {
    return park_on_record(state, luaL_checkstring(state, 1), read_fields(state, 2),
                          room_for(lua_toboolean(state, 3) != 0), {}, lua_toboolean(state, 4) != 0);
  });
}

// record_value(kind, fields, value, is_end, may_sync_later, shapes) -> the value as it was recorded
int record_value(lua_State* state) {
  return native_body(state, [state] {
    Value value;
    try {
      value = data_at(state, 3);
    } catch (const PlanUnknown&) {
      // The record of a plan has no value then, and the script continues with the unknown.
      if (!run_of(state).is_dry()) throw;
      run_of(state).append(luaL_checkstring(state, 1), read_fields(state, 2));
      lua_pushboolean(state, 1);
      lua_pushvalue(state, 3);
      return 2;
    }
    refuse_secrets(value);
    auto fields = read_fields(state, 2);
    fields.emplace_back("value", run_of(state).keep(value));
    // With a masked name, a NULL column would raise an error.
    if (const auto shapes = value_from_lua(state, 6); !shapes.is_null() && !journal::blanked_place(shapes))
      fields.emplace_back("shapes", run_of(state).keep(shapes));
    return park_on_record(state, luaL_checkstring(state, 1), std::move(fields), room_for(lua_toboolean(state, 4) != 0),
                          journal::from_journal_form(journal::to_journal_form(value)), lua_toboolean(state, 5) != 0);
  });
}

/// The fields of an error for a replay, which may branch on its long texts, and gets short secrets as they are.
/// `masked` names the fields of the detail that have another secret.
Value replayed_error(const Error& error) {
  constexpr std::size_t kLongestError = 2UL * 1024 * 1024;
  auto fields = *journal::error_fields(error, 0).get_if<ValueMap>();
  const auto detail = shown_detail(error);
  for (auto& [name, value] : fields) {
    if (name == "detail") value = journal::shrunk(detail, kLongestError);
  }
  ValueList masked;
  if (const auto* of_detail = detail.get_if<ValueMap>()) {
    for (const auto& field : *of_detail) {
      if (journal::blanked_place(ValueMap{field})) masked.emplace_back(field.first);
    }
  }
  if (!masked.empty()) fields.emplace_back("masked", std::move(masked));
  return journal::shrunk(std::move(fields), kLongestError);
}

// record_failure(kind, fields, error, is_end): the record's value is the error
int record_failure(lua_State* state) {
  return native_body(state, [state] {
    auto fields = read_fields(state, 2);
    fields.emplace_back("value", run_of(state).keep(replayed_error(to_error(state, 3))));
    return park_on_record(state, luaL_checkstring(state, 1), std::move(fields), room_for(lua_toboolean(state, 4) != 0),
                          {});
  });
}

/// Returns the previous kind.
std::string set_dry_run(const RawString& kind) {
  using journal::Destination;
  auto& context = context_of(kind.state);
  const auto before = context.run->destination();
  const bool was_muted = std::exchange(context.is_muted, kind.text == "silent");
  if (kind.text == "off") {
    context.run->set_destination(Destination::file);
  } else {
    context.run->set_destination(kind.text == "in memory" ? Destination::memory : Destination::nowhere);
  }
  if (was_muted) return "silent";
  if (before == Destination::file) return "off";
  return before == Destination::memory ? "in memory" : "no records";
}

std::optional<std::string> blanked_place(const RawValue& value) {
  return journal::blanked_place(data_at(value.state, value.index));
}

Value exact_data(const RawValue& value) { return data_at(value.state, value.index); }

Value plain_data(const RawValue& value) {
  const auto data = data_at(value.state, value.index);
  refuse_secrets(data);
  return journal::from_journal_form(journal::to_journal_form(data));
}

}  // namespace

void add_journal_natives(lua_State* state) {
  set_native(state, "record", record);
  set_native(state, "record_value", record_value);
  set_native(state, "record_failure", record_failure);
}

void declare_journal_natives(Module& natives) {
  natives.observe("append", append, {{"kind"}, {"fields"}, {"is_end"}},
                  "Write a record without waiting; it is durable with the next `record`");
  natives.observe("set_dry_run", set_dry_run, {{"kind"}},
                  "Keep records and locks off the disk. Kinds: in memory, no records, silent (also no output), off. "
                  "Returns the previous kind");
  natives.observe("blanked_place", blanked_place, {{"value"}},
                  "The place of a secret that a record would blank, or nil; raises if the value is not plain data");
  natives.observe("exact_data", exact_data, {{"value"}}, "A copy with its secrets; raises if it is not plain data");
  natives.observe("plain_data", plain_data, {{"value"}},
                  "The value as read back from a record; raises if it cannot be recorded");
}

}  // namespace opshost::lua
