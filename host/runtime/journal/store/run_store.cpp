#include "host/runtime/journal/store/run_store.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/journal/store/file_lock.hpp"
#include "host/runtime/journal/store/order_time.hpp"
#include "host/runtime/journal/store/passed_batches.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace fs = std::filesystem;

namespace {

constexpr const char* kGivenUp = "/abandoned.json";

std::string wanted_state_folder() {
  if (const char* named = std::getenv("OPSHOST_STATE"); named != nullptr && *named != '\0')
    return fs::absolute(named).string();
  if (::geteuid() == 0) return "/var/lib/opshost";
  if (const char* state = std::getenv("XDG_STATE_HOME"); state != nullptr && *state == '/')
    return std::string(state) + "/opshost";
  if (const char* home = std::getenv("HOME"); home != nullptr && *home == '/')
    return std::string(home) + "/.local/state/opshost";
  throw Error("journal.not_writable",
              "there is no directory for the journal: neither HOME nor XDG_STATE_HOME is set; set "
              "OPSHOST_STATE to a private folder");
}

[[noreturn]] void not_writable(const std::string& path, int number) {
  throw Error("journal.not_writable",
              "the journal's folder " + path + " cannot be used (" + errno_text(number) +
                  "); free disk space, take ownership of the folder, or set another one with OPSHOST_STATE");
}

std::ifstream open_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) not_readable(path, errno);
  return file;
}

/// The first or last part of the file, long enough for one record.
std::string part_of_file(const std::string& path, std::ios::seekdir from) {
  auto file = open_file(path);
  file.seekg(0, std::ios::end);
  const auto size = std::clamp<std::streamoff>(file.tellg(), 0, kLargestRecord);  // -1: not a regular file
  file.seekg(from == std::ios::end ? -size : 0, from);
  std::string text(static_cast<std::size_t>(size), '\0');
  file.read(text.data(), size);
  text.resize(static_cast<std::size_t>(file.gcount()));
  return text;
}

std::string whole_file(const std::string& path) {
  const auto file = open_file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return std::move(text).str();
}

[[noreturn]] void damaged_at(const RunFolder& folder, std::uint64_t number) {
  throw Error("journal.damaged", "record " + std::to_string(number) + " of " + folder.journal() +
                                     " is damaged and others follow it; the run cannot be resumed. Restore the "
                                     "file, or repair its targets by hand and `opshost abandon` it");
}

void share_folder(const std::string& path) {
  if (const int failure = share_with_group(path); failure != 0) not_writable(path, failure);
}

void make_with_parents(const std::string& path, bool shares) {
  std::string made;
  for (const auto& part : fs::path(path)) {
    const auto parent = made;
    made = (fs::path(made) / part).string();
    if (::mkdir(made.c_str(), 0700) == 0) {
      if (shares) share_folder(made);
      if (const int failure = sync_folder(parent); failure != 0) not_writable(parent, failure);
    } else if (errno != EEXIST) {
      not_writable(made, errno);
    }
  }
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) not_writable(path, errno);
  if (!S_ISDIR(status.st_mode)) not_writable(path, ENOTDIR);
}

RunFolder make_run_folder(const std::string& runs, std::string latest) {
  while (true) {
    latest = order_time_after(latest);
    auto id = id_at(latest);
    auto path = runs + "/" + id;
    if (::mkdir(path.c_str(), 0700) == 0) {
      share_folder(path);
      // No sync here: the journal's writer syncs this folder with its first record.
      if (::mkdir((path + "/values").c_str(), 0700) != 0) not_writable(path, errno);
      share_folder(path + "/values");
      return {std::move(id), std::move(path)};
    }
    if (errno != EEXIST) not_writable(path, errno);  // else another run has begun in the same millisecond
  }
}

bool has_no_process(const RunFolder& folder) {
  try {
    return lock_run(folder).has_value();
  } catch (const Error&) {  // the file system has no locks; a resume reports that
    return false;
  }
}

}  // namespace

void check_written(const std::string& path, int failure) {
  if (failure != 0) throw Error("journal.not_writable", "cannot write " + path + ": " + errno_text(failure));
}

void not_readable(const std::string& path, int number) {
  throw Error("journal.not_readable",
              "cannot read " + path + ": " + errno_text(number) +
                  "; use the account that owns it, or share the state directory (`opshost help teams`)");
}

JournalPlace read_journal_lines(const RunFolder& folder, JournalPlace from,
                                const std::function<void(std::uint64_t, std::string_view)>& each) {
  auto file = open_file(folder.journal());
  file.seekg(static_cast<std::streamoff>(from.bytes));
  // At the end of the file, a line has no line break: it is torn, or is being written.
  for (std::string line; std::getline(file, line) && !file.eof();) {
    if (intact_number(line) != from.records + 1) {
      if (file.peek() == std::ifstream::traits_type::eof()) break;
      damaged_at(folder, from.records + 1);
    }
    each(++from.records, line);
    from.bytes += line.size() + 1;
  }
  if (file.bad()) not_readable(folder.journal(), errno);
  return from;
}

Record record_in(const RunFolder& folder, std::uint64_t number, std::string_view line) {
  auto record = decode(line);
  if (!record) damaged_at(folder, number);
  refuse_newer(folder, *record);
  return std::move(*record);
}

void refuse_newer(const RunFolder& folder, const Record& record) {
  const auto format = record.count("format");
  if (format <= kFormat || (record.kind != "start" && record.kind != "session")) return;
  const auto version = record.text("version");
  throw Error("journal.newer", "the journal of the run " + folder.id + " has format " + std::to_string(format) +
                                   ", written by opshost " + version + ", and this is opshost " +
                                   std::string(build_info().version) + ", which reads formats up to " +
                                   std::to_string(kFormat) + "; nothing was changed. Resume it with opshost " +
                                   version + " or newer");
}

void make_private_folder(const std::string& path) {
  make_with_parents(path, true);
  share_folder(path);
}

std::string state_folder() {
  auto folder = wanted_state_folder();
  make_with_parents(folder, false);
  return folder;
}

RunFolder new_run_folder() {
  const auto runs = state_folder() + "/runs";
  make_private_folder(runs);
  const auto latest = latest_order_time();
  return add_to_index([&] { return make_run_folder(runs, latest); });
}

std::string runs_folder() { return wanted_state_folder() + "/runs"; }

std::optional<RunFolder> run_with_id(const std::string& id) {
  if (id.empty() || id.contains('/') || id == "." || id == "..") return std::nullopt;
  RunFolder folder{id, runs_folder() + "/" + id};
  // A run that this account cannot read counts: it may hold the lock of a host.
  std::error_code hidden;
  const bool is_run =
      fs::exists(folder.journal(), hidden) || (hidden && id.starts_with('2') && fs::exists(folder.path, hidden));
  return is_run ? std::optional(std::move(folder)) : std::nullopt;
}

RunFolder find_run(const std::string& name) {
  if (const auto run = run_with_id(name)) return *run;
  const ValueMap unknown{{"internal", ValueMap{{"is_unknown", true}}}};
  if (name == "last") {
    if (const auto last = find_runs({.without = trait::kPrompt, .most = 1}); !last.empty()) return last[0].folder;
    if (const auto any = find_runs({.most = 1}); !any.empty()) {
      throw Error("usage.run",
                  "there is no run \"last\", because prompts and `eval` do not count; the latest of them is " +
                      any[0].folder.id)
          .with(unknown);
    }
  }
  const auto fits = find_runs({.part_of_id = name});
  if (fits.size() == 1) return fits.front().folder;
  if (fits.size() > 1) {
    throw Error("usage.run", "\"" + name + "\" is the beginning of " + std::to_string(fits.size()) + " runs (" +
                                 fits[0].folder.id + ", " + fits[1].folder.id + ", ...); give more of the id");
  }
  std::vector<std::string> ids;
  for (auto& run : find_runs({})) ids.push_back(std::move(run.folder.id));
  throw Error("usage.run", "there is no run \"" + name + "\"" + did_you_mean(name, ids) +
                               "; `opshost runs` lists those in " + wanted_state_folder())
      .with(unknown);
}

void check_process(const RunFolder& folder, History& history) {
  if (history.is_in_empty_rollback() && has_no_process(folder)) history.note_process_gone();
}

ReadRun read_run(const RunFolder& folder) {
  ReadRun run;
  const auto apply = [&](std::uint64_t number, std::string_view line) {
    run.history.apply(record_in(folder, number, line));
  };
  std::error_code unreadable;
  const auto size = fs::file_size(folder.journal(), unreadable);  // first, because a live journal grows
  run.good_bytes = read_lines_for_resume(folder, apply).bytes;
  run.torn = run.good_bytes < size;
  check_process(folder, run.history);
  return run;
}

std::vector<Record> read_records(const RunFolder& folder) {
  std::vector<Record> records;
  read_journal_lines(folder, {}, [&](std::uint64_t number, std::string_view line) {
    records.push_back(record_in(folder, number, line));
  });
  return records;
}

std::optional<Record> read_first(const RunFolder& folder) {
  const auto text = part_of_file(folder.journal(), std::ios::beg);
  const auto end = text.find('\n');
  return end == std::string::npos ? std::nullopt : decode(std::string_view(text).substr(0, end));
}

std::optional<Record> read_last(const RunFolder& folder) {
  const auto text = part_of_file(folder.journal(), std::ios::end);
  if (!text.ends_with('\n')) return std::nullopt;
  const auto before = text.size() < 2 ? std::string::npos : text.rfind('\n', text.size() - 2);
  return decode(std::string_view(text).substr(before == std::string::npos ? 0 : before + 1));
}

bool is_value_name(std::string_view name) {
  return name.starts_with("values/") && name.ends_with(".json") && name.rfind('/') == name.find('/');
}

std::string read_run_file(const RunFolder& folder, const std::string& name) {
  return whole_file(folder.path + "/" + name);
}

Value whole_value(const std::string& folder, const Value& field) {
  if (field.field("$file") == nullptr) return from_journal_form(field);
  const auto path = folder + "/" + text_field(field, "$file");
  const auto text = whole_file(path);
  auto value = sha256_hex(text) == text_field(field, "sha256") ? parse_json(text) : std::nullopt;
  if (!value) {
    throw Error("journal.damaged", "the value in " + path +
                                       " was altered; the run cannot be "
                                       "resumed. Restore the file, or `opshost abandon` the run");
  }
  return from_journal_form(*value);
}

void give_up(const RunFolder& folder, const Value& why) {
  const auto path = folder.path + kGivenUp;
  const Descriptor file(open_state_file(path, O_WRONLY | O_TRUNC));
  int failure = file ? write_all(file.get(), json_text(why) + "\n") : errno;
  if (failure == 0 && ::fsync(file.get()) != 0) failure = errno;
  if (failure == 0) failure = sync_folder(folder.path);
  if (failure != 0) not_writable(path, failure);
}

bool is_given_up(const RunFolder& folder) {
  std::error_code unreadable;
  return fs::exists(folder.path + kGivenUp, unreadable);
}

std::string state_text(const RunFolder& folder, const History& history) {
  // Without a result the run is either in progress or was killed, at worst when it had just been rolled back.
  const bool open = history.result() == nullptr && history.abandoned() == nullptr && !history.rolled_back();
  return open && has_no_process(folder) ? "killed while " + history.state() : history.state();
}

std::optional<Descriptor> lock_run(const RunFolder& folder) {
  const auto path = folder.path + "/lock";
  Descriptor file(open_state_file(path, O_RDWR));
  if (!file) not_writable(folder.path, errno);
  if (!take_lock(file, path)) return std::nullopt;
  return file;
}

}  // namespace opshost::journal
