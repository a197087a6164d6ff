#include "bindings/common/paths.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "host/runtime/base/error.hpp"

namespace opshost::place {

void refuse_tilde(const std::string& path, const char* advice) {
  if (!path.starts_with('~')) return;
  const auto user = std::string_view(path).substr(0, path.find('/')).substr(1);
  const auto is_in_name = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '_' || letter == '-' || letter == '.';
  };
  if (!std::all_of(user.begin(), user.end(), is_in_name)) return;
  throw Error("usage.argument", "the path " + describe(Value(path), 300) +
                                    R"( starts with "~", which is not expanded: )" + advice +
                                    R"(. For a file with that name, start with "./")");
}

}  // namespace opshost::place
