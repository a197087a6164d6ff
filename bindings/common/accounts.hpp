#pragma once
// Users and groups of a place, from its /etc/passwd and /etc/group.
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/fiber/call.hpp"

namespace opshost::place {

/// Numbers of a user and a group; nullopt: not wanted.
struct Owner {
  std::optional<std::uint32_t> uid{};
  std::optional<std::uint32_t> gid{};
};

/// Where to look up names.
struct Accounts {
  std::function<Awaitable<std::string>(Call& call, std::string path)> read;  ///< reads a file of the place
  std::string place;                                                         ///< for errors: "container web-1"
  std::string target;                                                        ///< target of the error
  std::string unknown_code;                                                  ///< the error's code: "ssh.user_unknown"
};

/// The number that was given in place of a name; nullopt: it is a name.
std::optional<std::uint32_t> account_number(std::string_view text);

/// The number of a name in the text of /etc/passwd or /etc/group; nullopt: it is not there.
std::optional<std::uint32_t> id_of(std::string_view accounts, std::string_view name);

/// Converts names or numbers, as the options `owner` and `group` take them. Reads the files only for names. Throws
/// Error(accounts.unknown_code) for a name that is not in them.
Awaitable<Owner> find_owner(Call& call, std::optional<std::string> owner, std::optional<std::string> group,
                            Accounts accounts);

}  // namespace opshost::place
