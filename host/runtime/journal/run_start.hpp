#pragma once
// Writes the first and the last record of a run, and the first record of each resume.
#include "host/runtime/base/value.hpp"
#include "host/runtime/journal/run_journal.hpp"

namespace opshost::journal {

/// A Lua file of the run.
struct FileHash {
  std::string name;
  std::string sha256;
  bool built_in = false;
};

Value file_fields(const FileHash& file);

/// Writes `fields` (procedure, params, ...) with who, version and files. The record is durable on return, and also goes
/// to syslog. Throws Error.
void write_start(RunJournal& run, ValueMap fields, const std::vector<FileHash>& files);
void write_session(RunJournal& run, ValueMap fields, const std::vector<FileHash>& files);
/// Writes the last record of this process, also to syslog. `fields`: state, exit_code, value or error, owed.
void write_result(RunJournal& run, ValueMap fields);

/// True if the file exists and has that SHA-256.
bool is_unchanged(const std::string& path, const std::string& sha256);

/// "the built-in library ark" for each library of which this opshost has changed or lost one of `files` (file_fields).
std::vector<std::string> changed_libraries(const ValueList& files);

/// The changed_libraries of the run, and its files that have changed on disk.
std::vector<std::string> edited_files(const History& history);

}  // namespace opshost::journal
