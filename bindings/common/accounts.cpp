#include "bindings/common/accounts.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace opshost::place {

namespace {

Awaitable<std::optional<std::uint32_t>> find_id(Call& call, std::optional<std::string> name, std::string kind,
                                                std::string file, const Accounts& accounts) {
  if (!name) co_return std::nullopt;
  if (const auto number = account_number(*name)) co_return number;
  std::string text;
  try {
    text = co_await accounts.read(call, file);
  } catch (const Error& error) {
    // A small image has no such file, and so no names.
    if (!error.code().ends_with(".not_found")) throw;
  }
  const auto id = id_of(text, *name);
  if (!id) {
    throw Error(accounts.unknown_code, accounts.place + " has no " + kind + " " + describe(Value(*name)) + " in its " +
                                           file + "; for one from a directory service, give the number")
        .on(accounts.target);
  }
  co_return id;
}

}  // namespace

std::optional<std::uint32_t> account_number(std::string_view text) {
  std::uint32_t number = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || problem != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// passwd(5) and group(5): name:password:number:...
std::optional<std::uint32_t> id_of(std::string_view accounts, std::string_view name) {
  while (!accounts.empty()) {
    const auto line = accounts.substr(0, accounts.find('\n'));
    accounts.remove_prefix(std::min(line.size() + 1, accounts.size()));
    const auto password = line.find(':');
    if (password == std::string_view::npos || line.substr(0, password) != name) continue;
    const auto number = line.find(':', password + 1);
    if (number == std::string_view::npos) continue;
    const auto rest = line.substr(number + 1);
    return account_number(rest.substr(0, rest.find(':')));
  }
  return std::nullopt;
}

Awaitable<Owner> find_owner(Call& call, std::optional<std::string> owner, std::optional<std::string> group,
                            Accounts accounts) {
  Owner found;
  found.uid = co_await find_id(call, std::move(owner), "user", "/etc/passwd", accounts);
  found.gid = co_await find_id(call, std::move(group), "group", "/etc/group", accounts);
  co_return found;
}

}  // namespace opshost::place
