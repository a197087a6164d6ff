// A plain script's journal: from its first change on, and nothing of it stays in memory.
#include "host/runtime/journal/script_journal.hpp"
#include "host/runtime/journal/store/run_index.hpp"

#include <doctest/doctest.h>
#include <sys/resource.h>

#include <cstdlib>
#include <filesystem>

#include "tests/host/support/fake_call.hpp"

using namespace opshost;
using opshost::journal::FileHash;
using opshost::journal::find_runs;
using opshost::journal::Intent;
using opshost::journal::ScriptJournal;

namespace {

class StateFolder {
 public:
  StateFolder() { ::setenv("OPSHOST_STATE", std::filesystem::absolute("script_journal_state").c_str(), 1); }
  ~StateFolder() {
    ::unsetenv("OPSHOST_STATE");
    std::filesystem::remove_all("script_journal_state");
  }
  StateFolder(const StateFolder&) = delete;
  StateFolder& operator=(const StateFolder&) = delete;
};

/// No file grows beyond this size meanwhile.
class FileSizeLimit {
 public:
  explicit FileSizeLimit(std::uintmax_t size) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit limit{.rlim_cur = size, .rlim_max = before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~FileSizeLimit() { ::setrlimit(RLIMIT_FSIZE, &before_); }
  FileSizeLimit(const FileSizeLimit&) = delete;
  FileSizeLimit& operator=(const FileSizeLimit&) = delete;

 private:
  rlimit before_{};
};

Awaitable<void> change(ScriptJournal& journal, int number) {
  Intent intent;
  intent.function = "local.write_file";
  intent.arguments = {std::to_string(number), "text"};
  const auto id = co_await journal.intent(std::move(intent));
  journal.note(id, "inode", number);
  journal::Outcome outcome;
  outcome.result = number;
  co_await journal.outcome(id, std::move(outcome));
}

}  // namespace

TEST_CASE("a script that changes nothing leaves no run; a change is in the file, and no longer in memory") {
  const StateFolder folder;
  test::Loop loop;
  ScriptJournal journal(loop.context, "script.lua", {"--flag"}, [] { return std::vector<FileHash>(); });
  CHECK(journal.run() == nullptr);
  CHECK(find_runs({}).empty());
  for (int number = 1; number <= 3; ++number) loop.run(change(journal, number));
  REQUIRE(journal.run() != nullptr);
  CHECK(journal.run()->history().changes().empty());
  CHECK_FALSE(journal.run()->flush());

  const auto written = read_run(journal.run()->folder()).history;
  REQUIRE(written.changes().size() == 3);
  const auto& last = written.changes().rbegin()->second;
  CHECK(last.function == "local.write_file");
  CHECK(last.state() == "sent");
  CHECK(*last.note("inode") == Value(3));
}

TEST_CASE("a change that cannot be written down is not sent") {
  const StateFolder folder;
  test::Loop loop;
  ScriptJournal journal(loop.context, "script.lua", {}, [] { return std::vector<FileHash>(); });
  loop.run(change(journal, 1));
  REQUIRE_FALSE(journal.run()->flush());
  const FileSizeLimit limit(std::filesystem::file_size(journal.run()->folder().path + "/journal.jsonl"));
  CHECK_THROWS_WITH_AS(loop.run(change(journal, 2)), doctest::Contains("cannot be written (File too large)"), Error);
}
