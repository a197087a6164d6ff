#pragma once
// Follows a run for a person who watches it at the terminal.
#include <boost/asio/steady_timer.hpp>
#include <memory>

#include "host/cli/progress/events.hpp"
#include "host/runtime/fiber/scheduler.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/natives/procedure/run_observer.hpp"

namespace opshost::progress {

class TerminalArea;

class Progress final : public lua::RunObserver {
 public:
  /// `live`: draws the run at the bottom of the terminal behind stderr.
  Progress(fiber::Scheduler& scheduler, bool live);
  /// Removes the drawing.
  ~Progress() override;
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  /// True if a drawing is possible: stderr is a terminal that can move its cursor.
  static bool can_be_live();

  /// Writes the run's events there, too; see Events.
  void write_events(const std::string& path);
  /// Writes the run's id and its steps to stderr, whatever the level of the log is. The level `info` would also show
  /// the diffs of private files, and many people can read the log of a CI job.
  void write_log() { writes_log_ = true; }
  void follow(journal::RunJournal& run) override;
  /// Logs what a step does. The drawing shows that already, so then only the log's file gets it.
  void log_step(std::string_view text) const override;
  void expect_items(const std::string& path, const std::vector<std::string>& names, bool hosts) override;
  void begin_group(const std::string& path) override;
  void end_group(const std::string& path, Ending ending, const std::string& error) override;
  void keep_step(const std::string& path, const std::string& state) override;
  void see_step(const std::string& path, const std::string& seen) override;
  void show_progress(const std::string& path, const std::string& text) override;
  /// Removes the drawing for good. The tree is complete then.
  void end();

  [[nodiscard]] RunTree& tree() { return tree_; }

 private:
  [[nodiscard]] std::uint64_t fiber() const;
  void apply(const journal::Record& record);
  void draw_later();
  void draw();
  void look_at_fibers(TimePoint now);

  fiber::Scheduler& scheduler_;
  TerminalArea* area_ = nullptr;  ///< nullptr: no drawing
  journal::RunJournal* run_ = nullptr;
  std::unique_ptr<Events> events_;
  RunTree tree_;
  asio::steady_timer timer_;
  std::vector<Part*> busy_;  ///< parts with a call in flight, at the last look
  bool writes_log_ = false;
  Duration pause_{};  ///< until the next drawing
};

}  // namespace opshost::progress
