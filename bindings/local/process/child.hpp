#pragma once
// One running child process on the loop: its pipes and its exit.
#include <sys/types.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <memory>
#include <string>
#include <vector>

#include "bindings/common/stdout_file.hpp"
#include "bindings/local/process/process_tree.hpp"
#include "bindings/local/process/spawn.hpp"
#include "host/runtime/base/text/output.hpp"
#include "host/runtime/fiber/blocking.hpp"
#include "host/runtime/fiber/last_line.hpp"

namespace opshost::local {

/// Belongs to the loop's thread. Every event is recorded here and wakes the coroutine in `changed`.
class Child : public std::enable_shared_from_this<Child> {
 public:
  struct Options {
    std::string input;        ///< written to its stdin, which is then closed
    std::size_t keep = 0;     ///< limit for the bytes kept of each output
    bool cuts_lines = false;  ///< lines wait for next_line; reading pauses until they were taken
    bool shows_last_line = false;
    std::shared_ptr<place::StdoutFile> file{};  ///< gets its stdout; reading pauses while that is full
  };
  struct Line {
    std::string text;
    const char* stream = "";  ///< "stdout" or "stderr"
  };

  Child(Call& call, Spawned spawned, Options options);
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  /// Starts watching the child. Call once, after a shared_ptr owns this object.
  void start();

  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] bool exited() const { return exited_; }
  [[nodiscard]] TimePoint exited_at() const { return exited_at_; }
  /// True while any process holds its stdout or stderr open.
  [[nodiscard]] bool output_open() const { return output_.open || errors_.open; }

  /// Waits for an event since the last call, or until `until`. Throws if the child cannot be watched.
  Awaitable<void> changed(TimePoint until = kNoDeadline);
  void wake();

  std::optional<Line> next_line();
  /// Resumes reading after lines were taken, or the file was written.
  void read_on();
  /// Reads what is available on the open outputs. False: nothing was.
  bool read_what_is_there();
  /// From now on reading does not pause, for lines or for the file.
  void stop_pausing();

  /// Signals the process group, or only the process while it has no group yet.
  void signal_group(int signal) const;
  /// Only after exit: returns the wait status.
  int reap();
  /// For a child that does not end: reaps it when it does.
  void reap_later();
  /// Gives up the child: closes all descriptors and, unless it is reaped, kills it with its group.
  void abandon();

  struct Output {
    Output(const asio::any_io_executor& executor, const char* stream, std::size_t keep)
        : pipe(executor), name(stream), kept(keep) {}
    asio::posix::stream_descriptor pipe;
    const char* name;
    TailBuffer kept;
    LineSplitter lines;
    bool open = true;
    bool waiting = false;  ///< a read is in progress
  };
  [[nodiscard]] Output& output() { return output_; }
  [[nodiscard]] Output& errors() { return errors_; }
  [[nodiscard]] const Descriptor& report() const { return report_; }

 private:
  void watch_exit();
  static Awaitable<void> watch_exit_on_thread(std::shared_ptr<Child> self);
  void note_exit();
  void arm_read(Output& output);
  void read_turn(Output& output);
  std::size_t read_once(Output& output);
  void end_of(Output& output);
  void arm_write();
  void write_turn();
  void close();

  asio::any_io_executor executor_;
  BlockingThreads& blocking_;
  const pid_t pid_;
  Descriptor report_;
  asio::posix::stream_descriptor exit_;  ///< the pidfd
  asio::posix::stream_descriptor stdin_;
  Output output_;
  Output errors_;
  asio::steady_timer change_;
  LastLine last_line_;
  std::shared_ptr<place::StdoutFile> file_;
  std::string input_;
  std::size_t written_ = 0;
  bool cuts_lines_;
  bool changed_ = false;
  bool exited_ = false;
  bool reaped_ = false;
  bool reap_on_exit_ = false;
  TimePoint exited_at_{};
  std::exception_ptr watch_error_;
};

/// Ends the child with all its processes: SIGTERM, after `grace` SIGKILL. Returns the processes that could not be
/// killed. Ignores that the call was stopped; takes at most `grace` plus two seconds.
Awaitable<std::vector<ProcessEntry>> terminate(Call& call, std::shared_ptr<Child> child, Duration grace);

}  // namespace opshost::local
