#pragma once
// File operations that need a program on the host, because SFTP lacks them.
#include <memory>
#include <string>

#include "bindings/common/files.hpp"
#include "bindings/ssh/files/access.hpp"
#include "bindings/ssh/transport/connection.hpp"

namespace opshost::ssh {

using place::ChecksumAlgorithm;
using place::TempType;

using ChecksumOptions = WithAccess<place::ChecksumOptions>;
using TempOptions = WithAccess<place::TempOptions>;

/// Returns lower-case digits, computed on the host by md5sum, sha256sum, ... Throws Error with code ssh.not_found,
/// ssh.permission or ssh.wrong_type, and ssh.checksum if the host lacks the program.
Awaitable<std::string> checksum(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                ChecksumOptions options);
/// The SHA-256 of the first `size` bytes of a file. Another text if the host cannot compute it.
Awaitable<std::string> sha256_of_start(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                       std::uint64_t size, AccessOptions access);
/// Returns the path. Throws like the functions in files.hpp.
Awaitable<std::string> make_temp(Call& call, std::shared_ptr<Connection> connection, TempOptions options);

/// Throws Error("usage.argument").
void check_temp_options(const TempOptions& options);

}  // namespace opshost::ssh
