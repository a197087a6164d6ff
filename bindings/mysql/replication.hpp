#pragma once
// Normalises the answers of SHOW SLAVE STATUS, SHOW REPLICA STATUS and SHOW ALL SLAVES STATUS to one record.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/base/value.hpp"
#include "host/runtime/declare/record.hpp"

namespace opshost::mysql {

enum class ThreadState : std::uint8_t { running, stopped, connecting };
OPSHOST_ENUM(ThreadState, "State of a replica's thread", (running, "running"), (stopped, "stopped"),
             (connecting, "connecting"))

struct ReplicationFailure {
  std::int64_t errno_value = 0;
  std::string message{};
  std::optional<std::string> at{};
  std::optional<std::string> table{};
  std::optional<std::string> key{};
  std::optional<std::string> entry{};
  std::optional<std::string> statement{};
  bool in_worker = false;
};
OPSHOST_RECORD(
    ReplicationFailure, "Why a thread of a replica stopped, or cannot connect",
    (errno_value, "1062 duplicate entry, 1032 row not found, 1236 binary log missing, ...", named("errno")),
    (message, "the server's message"), (at, "when, in the server's format"),
    (table, "the table concerned: \"app.orders\"; nil if the message does not name it"),
    (key, "for a duplicate entry: the key, \"PRIMARY\""), (entry, "for a duplicate entry: the value"),
    (statement, "the statement, if the primary logs statements"),
    (in_worker,
     "true: a parallel worker of MySQL failed. `message` ends with the worker's error, if the account may read "
     "performance_schema.replication_applier_status_by_worker"))

struct LogPosition {
  std::string file{};
  std::uint64_t position = 0;
};
OPSHOST_RECORD(LogPosition, "A position in a binary log", (file, "file name of the log"),
               (position, "position in bytes"))

struct ReplicaStatus {
  std::string channel{};
  std::string primary_host{};
  std::uint64_t primary_port = 0;
  std::string primary_user{};
  std::optional<std::string> primary_server_id{};
  std::optional<std::string> primary_uuid{};
  ThreadState io = ThreadState::stopped;
  ThreadState applier = ThreadState::stopped;
  std::optional<std::string> io_state{};
  std::optional<std::string> applier_state{};
  std::optional<std::uint64_t> lag{};
  std::uint64_t delay = 0;
  LogPosition received{};
  LogPosition applied{};
  std::optional<std::string> relay_log{};
  bool uses_gtid = false;
  std::optional<std::string> received_gtid{};
  std::optional<std::string> applied_gtid{};
  std::optional<ReplicationFailure> io_error{};
  std::optional<ReplicationFailure> applier_error{};
  std::uint64_t skip_counter = 0;
  std::vector<std::string> filters{};
  bool encrypted = false;
};
OPSHOST_RECORD(
    ReplicaStatus, "Replication status of a server",
    (channel, "name of the channel, or of MariaDB's connection; usually empty"), (primary_host, "host of the primary"),
    (primary_port, "its port"), (primary_user, "the account used on the primary"),
    (primary_server_id, "the primary's server_id; known after the first connection"),
    (primary_uuid, "the primary's server_uuid; MySQL only"), (io, "state of the I/O thread, which fetches changes"),
    (applier, "state of the applier (SQL) thread"), (io_state, "the server's description of what the I/O thread does"),
    (applier_state, "the server's description of what the applier thread does"),
    (lag, "replication lag in seconds; nil if the server does not know it, for example while a thread is stopped"),
    (delay, "configured delay in seconds"),
    (received, "position in the primary's binary log up to which changes were fetched"),
    (applied, "position in the primary's binary log up to which changes were applied"),
    (relay_log, "position in the relay log"), (uses_gtid, "true: replication uses GTIDs to find its position"),
    (received_gtid, "GTIDs fetched, in the server's format"),
    (applied_gtid, "GTIDs applied; for MariaDB the position from which it would continue"),
    (io_error, "the last error of the I/O thread"), (applier_error, "the last error of the applier thread"),
    (skip_counter, "number of events still to skip"), (filters, "replication filters: \"Replicate_Do_DB = app\""),
    (encrypted, "true: replication is configured to use TLS"))

using StatusRow = std::map<std::string, Value>;

/// One record per row. Fields that a version does not have stay empty.
std::vector<ReplicaStatus> normalize_replica_status(std::vector<StatusRow> rows);

/// Parses a thread's last error: its number and message, and the table, key and entry if the message names them.
ReplicationFailure parse_replication_failure(std::int64_t number, const std::string& message);

}  // namespace opshost::mysql
