#pragma once
// The journal of a run: its format, and how a resume uses it.
//
// A run's folder has journal.jsonl, with one record a line, and values/, with values too long for a record. A line is
//
//   {"n":7,"t":"2026-03-01T05:02:11.250Z","k":"intent", ...fields..., "crc":"1c291ca3"}
//
// `n` counts from 1 without gaps; `crc` is the CRC-32C of everything before `,"crc"`. A torn last line, or one with a
// wrong CRC, was never durable: a resume cuts it off. A wrong CRC before the last line means a damaged file, and the
// run is refused. Paths are names of groups, items and called procedures, joined by "/". A record has `order_time`
// before its `crc` if that is later than `t` (store/order_time.hpp).
//
//   k         fields                                written
//   start     format, version, procedure, summary,  before anything else
//             params, uses, targets, who, files,
//             plan: {name, sha256, document}, the
//             saved plan that the run is held to;
//             copy: the machine of a second journal; copy_is_optional: the run continues if that is lost;
//             prompt: true for the changes of `repl` and `eval`;
//             fleet: its options, if shards do the work (fleet/shard_journal.hpp); libraries: those loaded so far;
//             setup: script_folders, memory, jit, project, vault_password_file;
//             api (2), guards_way_back: the run has the rules of docs/internals/engine.md (see has_old_rules);
//             knows_inputs, records_inputs, has_api_2_libraries: always true; opshost 0.7.0 reads them;
//             nonce: random, and part of the names of its jobs, temporary files and backups (RunJournal::nonce)
//   session   format, version, who, files, edited,  when another process continues the run; `plan`: a new one
//             mode (resume, cleanup, rollback),
//             plan, copy, setup, skip_hosts,
//             skip_steps, ignored_runs, libraries
//   copy      state (taken over, given up), who,    when this journal becomes the one that goes on (copy/sender.hpp);
//             copy                                  `copy`: that machine keeps its copy
//   file      name, sha256, origin                  for each Lua file loaded after the start
//   library   name, version, commit, directory      for each library loaded after the start
//   source    file, version, path | group, host,    a local file that a step sends (stdlib/internal/inputs/sources.lua)
//             handler, leaves
//   handled   path                                  a handler with sources has ended without a step of its own
//   fact      path, value                           when it was read; durable before its fiber continues
//   try       path, ok, value, error, failed_hosts  when its function ended; if it failed, `value` is the error with
//                                                   its long texts; failed_hosts: see tolerated.lua
//   require   path, seen                            when the precondition held
//   mark      path, ...                             what the engine notes for a resume; the last one of a path counts
//   target    name                                  a host that is locked after the start
//   step      path, at, parts, title, undo,         when a step is reached; with the next durable record
//             handlers, subjects, no_return, block, (see Step in history.hpp); no_return "": it passes no point;
//             own                                   `own`: it is no ready step, handler or wait
//   attempt   path, number, api, continues          before `run` is called; `api` (2): its calls are recorded;
//                                                   `continues`: it keeps the changes of the attempt before it
//   call      path, number, called, digest, ...     before the intents of one call that changes something
//   return    path, number, value | error, ...      after that call, if its outcomes do not tell all; both records are
//                                                   described in stdlib/internal/journal/call_log.lua
//   intent    id, step, function, subject,          durable before the change is sent; a plain script's: written
//             arguments, repeatable, at, diff,
//             planned, description
//   note      id, key, value                        while it runs; with the next durable record
//   outcome   id, result | error                    durable before the fiber continues; a plain script's: later
//   acted     path, value                           when `run` returned
//   decided   path, answer, by                      the operator's decision about a step in doubt, or a failed one
//   shell     path, line                            before a `!` line of the prompt at the failed step `path` runs
//   end       path, state, seen, value | error, by  state: done, already (nothing to do), skipped (`by` whom), failed
//   cleanup   path, group, state                    state: registered, ran, failed
//   answer    path, kind, value, by, no_return      the answer of a person
//   group     path                                  its body returned; its clean-ups run next
//   log       path, text
//   host      name, state, error, stops             in a shard: a host is done or failed; `stops`: all shards stop
//   item      path                                  the function of an item of a fan-out has returned
//   skippable host | step                           a failure that --skip-host or --skip-step can go round
//   skip      path, host, by                        an item or an undo is left out and stays pending
//   rollback  state                                 begun, done, partial; in a fleet also withdrawn: it sent nothing
//   result    state, exit_code, value | error,      when this process leaves the run; run_state.hpp has the states.
//             owed, unfinished, syncs, unchanged    `unchanged`: the run keeps the result that it had before
//   abandon   reason, who                           the run is given up
//
// `require`, a `try` that has returned nothing, and `acted` and `end` of a wait or a `repeatable` step without a value
// are written at once, and synced with the next durable record or after 0.1 s. No change is sent before that sync, so
// a power cut that loses them leaves the journal of a kill just before them.
//
// Clean-ups and undos are recorded as steps, with "clean-up: " or "undo: " before the path.
//
// Replay: a resume runs the procedure again from the start. Facts, tries, requires and answers return the recorded
// value; finished steps are skipped (History). An unfinished step is checked for its goal first (by `done`; after
// `acted` also by `verify`). If the goal is not reached, the current attempt's changes decide (doubt.hpp):
//
//   no attempt, or its changes were not sent             run it again
//   only repeatable changes were sent                    run it again
//   else                                                 the operator says
//
// That holds for ready steps and for those with `whole`. Any other function continues at its first unfinished change
// (stdlib/internal/engine/replay/continuation.lua).
//
// A change counts as sent if its intent has no outcome (its fate is unknown), or if the outcome is a result, an error
// with maybe_applied, or the error of a command that ran and failed.
//
// A clean-up that ran before its group ended may have undone steps. It reopens all steps of the group that began after
// its registration: for finished ones, `done` is checked again. Those without `done` whose changes cannot be repeated
// are a question of their own: an answer about a step that was cut off says nothing about a step that was done.
// stdlib/internal/engine/reopened.lua decides whether a repetition could destroy the work of later steps.
// A step that is unfinished when a `try` around it ends is given up. It runs again only if it sent a change, a clean-up
// has reopened it, and the operator says so.
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/value.hpp"

namespace opshost::journal {

/// Version of the format. Increase it with every change that an older opshost would misread in a resume. Each opshost
/// reads all earlier formats. In every format the start record has `procedure`, `targets`, `version` and, from 2 on,
/// `format`: a journal without it is of format 1. Format 3 adds the copy of a journal, 4 fleets, 5 skips and runs that
/// continue after a rollback that sent nothing, 6 calls and ctx:during, and 7 recorded reads and variables.
inline constexpr std::uint64_t kFormat = 7;

/// Maximum size of a record in bytes, with its line break.
inline constexpr std::size_t kLargestRecord = 64UL * 1024;
/// Maximum size of one value in a record.
inline constexpr std::size_t kMostOfRecord = 32UL * 1024;
/// Maximum size, as JSON, of a value that a resume needs.
inline constexpr std::size_t kLargestValue = 16UL * 1024 * 1024;

/// nullptr: no such field.
const Value* field_in(const ValueMap& fields, std::string_view name);

struct Record {
  std::uint64_t number = 0;
  std::string time;  ///< UTC, "2026-03-01T05:02:11.250Z"
  std::string kind;
  ValueMap fields;                 ///< in journal form, see to_journal_form
  std::string later_order_time{};  ///< empty: its order time is `time`

  /// Compare this, and print `time`.
  [[nodiscard]] const std::string& order_time() const { return later_order_time.empty() ? time : later_order_time; }
  [[nodiscard]] const Value* field(std::string_view name) const { return field_in(fields, name); }
  /// A copy; null if there is no such field.
  [[nodiscard]] Value value(std::string_view name) const { return field(name) == nullptr ? Value() : *field(name); }
  /// Not in journal form; "" if there is no such text.
  [[nodiscard]] std::string text(std::string_view name) const;
  /// The same for a list of texts.
  [[nodiscard]] std::vector<std::string> texts(std::string_view name) const;
  [[nodiscard]] bool flag(std::string_view name) const;
  [[nodiscard]] std::uint64_t count(std::string_view name) const;
};

/// The record as a line, with its line break.
std::string encode(const Record& record);
/// encode() in two steps: the first does most of the work, the second adds the number and the CRC.
std::string encode_unnumbered(const Record& record);
std::string numbered(std::uint64_t number, std::string_view unnumbered);
/// nullopt: the line is torn, damaged or not a record.
std::optional<Record> decode(std::string_view line);
/// The number of the record in a line without its line break; 0: the line is torn or damaged. Much faster than decode.
std::uint64_t intact_number(std::string_view line);

/// The value in journal form. Secrets are blanked, also by the names of fields. Bytes that are not UTF-8 become
/// {"$hex": ...}, NaN and infinity {"$number": ...}, and a map with a name that is not UTF-8
/// {"$pairs": [[name, value], ...]}. A map that looks like one of these becomes {"$map": ...}.
Value to_journal_form(const Value& value);
/// The same form with nothing blanked, for what a shard of a fleet works with. Never for a record.
Value to_exact_form(const Value& value);
/// The place of a value that the journal form blanks: ".password", "[2].url", "" for the value itself. nullopt: nothing
/// is blanked, so the value can be restored.
std::optional<std::string> blanked_place(const Value& value);
Value from_journal_form(const Value& value);
/// The journal form of a text, with nothing blanked. Names of files and steps need it too: they may be GBK.
Value bytes_form(std::string bytes);
/// The reverse of bytes_form(); empty for any other value.
std::string bytes_from(const Value& form);
/// The same for a field of a map; empty if it is missing.
std::string bytes_field(const Value& map, std::string_view name);
/// The journal form of a map whose elements have their form already.
Value map_form(ValueMap map);
/// The reverse of map_form(): the names as they were, the elements still in their form.
ValueMap members_of(const ValueMap& form);

using RecordTime = std::chrono::sys_time<std::chrono::milliseconds>;
std::string record_time(RecordTime moment);
/// The current time in the format of records.
std::string utc_now();

}  // namespace opshost::journal
