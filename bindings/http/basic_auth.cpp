#include "bindings/http/basic_auth.hpp"

#include "host/runtime/base/text/base64.hpp"

namespace opshost::http {

std::string basic_auth(std::string_view user_info) { return "Basic " + base64_encoded(user_info); }

}  // namespace opshost::http
