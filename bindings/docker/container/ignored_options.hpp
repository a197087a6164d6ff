#pragma once
// Options that the engine accepts and then ignores. They are refused if that does harm, and otherwise logged.
#include <string>

#include "bindings/docker/container/create.hpp"

namespace opshost::docker {

/// Throws Error("usage.argument") if the container would lack its volumes or its address.
void refuse_ignored(const CreateOptions& options);
void warn_of_ignored(const CreateOptions& options);
void warn_of_ignored(const UpdateOptions& options, const std::string& container);

/// Warns of fields in `config` and `host_config` that the new container `id` lacks: misspelt ones, and those of newer
/// engines. Never throws, because the container exists.
Awaitable<void> warn_of_unknown_fields(Call& call, Connection& engine, std::string id, const CreateOptions& options);

/// For `delete { volumes = true }`: the engine keeps an anonymous volume that is mounted by its name.
void warn_of_kept_volumes(const Value& inspected, const std::string& container);

/// Logs the field Warnings of the answer to a creation or an update, such as "Limitation discarded".
void log_engine_warnings(const std::string& answer, const std::string& container);

}  // namespace opshost::docker
