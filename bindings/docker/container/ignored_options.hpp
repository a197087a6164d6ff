#pragma once
// Options that the engine accepts and then ignores.
#include <string>

#include "bindings/docker/container/create.hpp"

namespace opshost::docker {

/// Throws Error("usage.argument") for an option that another one replaces, or that the network makes useless.
void refuse_ignored(const CreateOptions& options);

/// Deletes the new container `id` and throws Error("usage.argument") if it lacks a field of `config` or `host_config`:
/// a misspelt one, or one of a newer engine. An engine shows that only after the creation.
Awaitable<void> refuse_unknown_fields(Call& call, Connection& engine, std::string id, const CreateOptions& options,
                                      bool has_newer_fields);

/// For `delete { volumes = true }`: the engine keeps an anonymous volume that is mounted by its name.
void warn_of_kept_volumes(const Value& inspected, const std::string& container);

/// Logs the field Warnings of the answer to a creation or an update, such as "Limitation discarded".
void log_engine_warnings(const std::string& answer, const std::string& container);

}  // namespace opshost::docker
