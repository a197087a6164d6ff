#pragma once
// A transaction: several changes, all of them or none.
#include <optional>
#include <string>
#include <vector>

#include "bindings/zk/operations.hpp"

namespace opshost::zk {

enum class StepKind : std::uint8_t { create, set, erase, check };
OPSHOST_ENUM(StepKind, "The operation of a transaction step", (create, "create"), (set, "set"), (erase, "delete"),
             (check, "check"))

struct TransactionStep {
  StepKind op = StepKind::check;
  std::string path{};
  std::string data{};
  std::optional<std::int32_t> version{};
  bool ephemeral = false;
  bool sequential = false;
  std::optional<Acl> acl{};
  std::optional<bool> null{};
};
OPSHOST_RECORD(TransactionStep, "One step of a transaction",
               (op, "create, set, delete, or check (requires the node and its `version`, changes nothing)", required),
               (path, "the node", required), (data, "create and set: the data"),
               (version, "set, delete and check: the version that the node must have"),
               (ephemeral, "create: delete it when our session ends"),
               (sequential, "create: the server appends ten digits"), (acl, "create: the permissions, as in `create`"),
               (null, "create and set: store null in place of `data`. Java clients distinguish it from empty data"))

struct StepResult {
  std::string path{};
  std::optional<NodeStat> stat{};
};
OPSHOST_RECORD(StepResult, "The result of a transaction step",
               (path, "the node; if sequential, with the digits that the server appended"),
               (stat, "for `set`, the new versions of the node"))

struct TransactionOptions {
  Duration timeout = 60s;
};
OPSHOST_RECORD(TransactionOptions, "Options of a transaction", (timeout, "timeout for the answer"))

struct FailedStep {
  std::int64_t step = 0;
  std::string op{};
  std::string path{};
  std::string code{};
};
OPSHOST_RECORD(FailedStep, "The step of a transaction that failed", (step, "its number, from 1"), (op, "its operation"),
               (path, "its node"), (code, "the error code: \"zk.bad_version\""))

/// Returns one result for each step. If a step fails, nothing was changed, and it throws Error("zk.transaction",
/// FailedStep). Also throws zk.too_large and the errors of single requests.
Awaitable<std::vector<StepResult>> run_transaction(Call& call, SessionPtr session, std::vector<TransactionStep> steps,
                                                   TransactionOptions options = {});

/// Throws Error("usage.argument").
void check_transaction(const std::vector<TransactionStep>& steps);

}  // namespace opshost::zk
