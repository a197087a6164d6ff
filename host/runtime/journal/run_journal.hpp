#pragma once
// The journal of one run in this process: writes new records and has the history of earlier ones.
#include <memory>
#include <set>

#include "host/runtime/journal/history.hpp"
#include "host/runtime/journal/journal.hpp"
#include "host/runtime/journal/sensitive_output.hpp"
#include "host/runtime/journal/store/order_time.hpp"
#include "host/runtime/journal/store/run_store.hpp"
#include "host/runtime/journal/store/target_lock.hpp"
#include "host/runtime/journal/writer.hpp"

namespace opshost::journal {

/// Where the records of a run go. A dry run executes the engine's own code, and must leave the journal as it is.
enum class Destination : std::uint8_t {
  file,
  memory,  ///< only into the history of this process, so that a plan sees the effect of its earlier steps
  nowhere,
};

class RunJournal final : public Journal {
 public:
  /// Creates a new run. Throws Error("journal...").
  static std::shared_ptr<RunJournal> create(asio::io_context& io);
  /// Opens an existing run to continue it; cuts off a torn last line. Throws Error("procedure.run_busy") if another
  /// process works on it.
  static std::shared_ptr<RunJournal> reopen(asio::io_context& io, const RunFolder& folder);

  Awaitable<ChangeId> intent(const Intent& intent) override;
  void note(ChangeId change, const std::string& key, Value value) override;
  Awaitable<void> note_durably(ChangeId change, const std::string& key, Value value) override;
  [[nodiscard]] std::string key_of(ChangeId change) const override;
  /// Eight hex digits that tell this run from one with the same id in another state directory. It is empty if the
  /// journal has none; the names of that run's backups then lack it.
  [[nodiscard]] std::string nonce() const;
  Awaitable<void> outcome(ChangeId change, Outcome outcome) override;

  /// Unless it is the file, `append` never calls `done`, and `keep` stores no file.
  void set_destination(Destination destination) { destination_ = destination; }
  [[nodiscard]] Destination destination() const { return destination_; }
  [[nodiscard]] bool is_dry() const { return destination_ != Destination::file; }

  /// Writes a record; `done` runs on the loop when it has got as far as `until`. Without `done`, it is written with the
  /// next durable one. `room`: see Writer.
  void append(std::string kind, ValueMap fields, Room room = Room::none, Writer::Done done = {},
              Until until = Until::durable);
  /// Writes a record that no resume needs; it is not added to the history. Returns once it is in the file, and it
  /// becomes durable later. Throws if it cannot be written.
  Awaitable<void> write_for_the_record(std::string kind, ValueMap fields, Room room);
  /// The same without waiting.
  void append_for_the_record(std::string kind, ValueMap fields, Room room);
  /// Converts a value that a resume needs to a record's field, in journal form. A value longer than `most` is stored in
  /// a file of its own, which is written with the next record. Throws Error("procedure.value_too_long").
  Value keep(const Value& value, std::size_t most = kMostOfRecord);
  /// The value of such a field, from the record or from its file.
  [[nodiscard]] Value value_of(const Value& field) const { return whole_value(folder_.path, field); }
  /// Waits until all appended records are durable; returns the error if that fails. Call it outside of any fiber.
  std::optional<Error> flush() { return writer_->flush(); }

  /// See Writer. The next `start` or `session` record names the copy.
  void keep_copy(std::shared_ptr<CopySender> copy);
  /// nullptr: none, or it is lost.
  [[nodiscard]] CopySender* copy() const { return copy_failure() ? nullptr : copy_.get(); }
  /// The machine to which this process sends the journal; empty: none.
  [[nodiscard]] const std::string& copy_target() const { return copy_target_; }
  /// True in a shard of a fleet. The coordinator acts on its copy, so no record may reach that late.
  [[nodiscard]] bool is_of_shard() const;
  /// Why the copy lacks records; nullopt: it has all that are durable, or there is no copy.
  [[nodiscard]] std::optional<Error> copy_failure() const {
    return copy_target_.empty() ? std::nullopt : writer_->copy_failure();
  }

  /// `see` gets every further record that is added to the history, before it is durable.
  void on_record(std::function<void(const Record&)> see) { see_ = std::move(see); }

  [[nodiscard]] History& history() { return history_; }
  [[nodiscard]] const RunFolder& folder() const { return folder_; }
  [[nodiscard]] std::uint64_t syncs() const { return writer_->syncs(); }
  [[nodiscard]] TargetLocks& locks() { return locks_; }

 private:
  RunJournal(asio::io_context& io, RunFolder folder, Descriptor lock, Descriptor file, ReadRun read);
  Record new_record(std::string kind, ValueMap fields);

  asio::io_context& io_;
  RunFolder folder_;
  std::string copy_target_;
  std::shared_ptr<CopySender> copy_;
  Descriptor lock_;
  History history_;
  OrderClock order_;
  TargetLocks locks_;
  Destination destination_ = Destination::file;
  ChangeId last_change_ = 0;
  std::set<ChangeId> sensitive_;   ///< changes whose result is not recorded
  std::set<ChangeId> repeatable_;  ///< repeatable changes that have no outcome yet
  SensitiveOutput sensitive_output_;
  std::uint64_t last_value_file_ = 0;
  std::function<void(const Record&)> see_;
  std::vector<Writer::ValueFile> value_files_;  ///< written with the next record
  std::unique_ptr<Writer> writer_;  // last, so that it is destroyed first: its reports use the members above
};

/// Replaces a value longer than `limit` bytes by its size and SHA-256. For arguments and results of changes.
Value shrunk(Value value, std::size_t limit);

/// An error in the form of records. A detail of more than `longest_detail` bytes is `shrunk`.
Value error_fields(const Error& error, std::size_t longest_detail = 8UL * 1024);

/// Fields for the records of a change.
ValueMap intent_fields(ChangeId change, const Intent& intent);
ValueMap note_fields(ChangeId change, const std::string& key, const Value& value);
/// `sensitive`: the same as in its intent.
ValueMap outcome_fields(ChangeId change, const Outcome& outcome, bool sensitive);

}  // namespace opshost::journal
