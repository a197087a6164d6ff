#include "host/runtime/base/os/account.hpp"

#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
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

Account own_account() {
  auto account = find_account_with_id(::geteuid()).value_or(Account{});
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != '\0') account.home = home;
  if (const char* user = std::getenv("USER"); account.name.empty()) account.name = user == nullptr ? "root" : user;
  return account;
}

}  // namespace opshost
