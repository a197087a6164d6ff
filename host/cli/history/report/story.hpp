#pragma once
// What a run's journal tells beyond its present state: who worked on it and when, what ran at what time, on which host.
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

/// One process that worked on the run.
struct Session {
  std::string mode;  ///< run, resume, cleanup, rollback
  std::string who;
  std::string version;  ///< of opshost
  std::string began;    ///< times of its first and its last record
  std::string ended;
  std::uint64_t first = 0;                    ///< number of its first record
  const journal::Record* result = nullptr;    ///< how it ended; nullptr: it was killed, or it still runs
  std::vector<std::string> edited_scripts{};  ///< since the session before
};

/// A time in which a step was worked on; of a plain script, a change. A step that is resumed has several.
struct Stretch {
  const journal::Step* step;       ///< nullptr: a change of a plain script, or one typed at a failed step
  std::vector<std::string> hosts;  ///< see Story::hosts_of
  std::int64_t from;               ///< milliseconds since 1970
  std::int64_t until;
  std::string state;  ///< at its end: done, already, skipped, failed; "begun": it was cut off, or still runs
};

class Story {
 public:
  /// Reads the journal. Throws the same errors as read_run, and Error usage.run for a run without a first record.
  explicit Story(journal::RunFolder folder);
  Story(const Story&) = delete;
  Story& operator=(const Story&) = delete;

  [[nodiscard]] const journal::RunFolder& folder() const { return folder_; }
  [[nodiscard]] const journal::History& history() const { return history_; }
  [[nodiscard]] const journal::Record& start() const { return *history_.start(); }
  [[nodiscard]] const std::vector<journal::Record>& records() const { return records_; }
  [[nodiscard]] const std::vector<Session>& sessions() const { return sessions_; }
  [[nodiscard]] const std::vector<Stretch>& stretches() const { return stretches_; }
  /// The steps in the order in which they first began.
  [[nodiscard]] const std::vector<const journal::Step*>& steps() const { return steps_; }

  /// The session in which the record was written.
  [[nodiscard]] const Session& session_of(const journal::Record& record) const;
  /// The time of day of a record's time: "05:02:11"; on a later day than the run began, with its date.
  [[nodiscard]] std::string clock(const std::string& time) const;
  /// The time of a change's answer; empty: there is none.
  [[nodiscard]] std::string answered_at(journal::ChangeId change) const;
  /// The error of the last session that had one; nullptr: none.
  [[nodiscard]] const Value* last_error() const;

  /// The hosts that a step works on: one that its path names, else those of its changes. Empty: it names none.
  [[nodiscard]] std::vector<std::string> hosts_of(const journal::Step& step) const;
  /// True if a process works on the run now.
  [[nodiscard]] bool is_running() const { return is_running_; }

 private:
  void read_session(const journal::Record& record);
  void read_stretch(const journal::Record& record);
  void end_open_stretches(const std::string& time);
  void add_changes_without_step();
  void read_host_names();
  [[nodiscard]] std::string host_of_subject(const std::string& subject) const;

  journal::RunFolder folder_;
  std::vector<journal::Record> records_;
  journal::History history_;
  bool is_running_ = false;
  std::vector<Session> sessions_;
  std::vector<Stretch> stretches_;
  std::map<std::string, std::size_t> open_;  ///< step path -> its stretch that has not ended
  std::vector<const journal::Step*> steps_;
  std::map<journal::ChangeId, std::string> answered_at_;
  std::set<std::string> hosts_;                   ///< known names of hosts
  std::map<std::string, std::string> addresses_;  ///< address -> the host's name in the inventory
};

/// The parts of a path between "/", for people. A name that itself begins with "/" keeps it.
std::vector<std::string> path_parts(const std::string& path);

}  // namespace opshost::cli
