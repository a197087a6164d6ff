#include "host/base/account.hpp"

#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <utility>
#include <vector>

namespace opshost {

namespace {

std::optional<Account>& acted_account() {
  static std::optional<Account> account;
  return account;
}

}  // namespace

void act_as(Account account) { acted_account() = std::move(account); }

std::optional<Account> find_account_with_id(uid_t uid) {
  if (acted_account() && uid == ::geteuid()) return acted_account();
  passwd entry{};
  passwd* found = nullptr;
  std::vector<char> buffer(1024);
  int error = EINTR;
  while (error == EINTR || error == ERANGE) {
    if (error == ERANGE) buffer.resize(buffer.size() * 2);
    error = getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &found);
  }
  if (found == nullptr) return std::nullopt;
  return Account{found->pw_name, found->pw_dir};
}

}  // namespace opshost
