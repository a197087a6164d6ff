#pragma once
// Users of this machine, by their number.
#include <sys/types.h>

#include <optional>
#include <string>

namespace opshost {

struct Account {
  std::string name;
  std::string home;
};

/// The user's entry in the user database; nullopt if there is none. May ask a directory service, so it can block.
/// Thread-safe, unlike getpwuid, which returns shared memory.
std::optional<Account> find_account_with_id(uid_t uid);

/// The user of this process: HOME wins over the user database, and USER, else "root", stands in for a missing entry.
Account own_account();

/// From now on this is the entry of the process's own user. Call it before any thread starts.
void act_as(Account account);

}  // namespace opshost
