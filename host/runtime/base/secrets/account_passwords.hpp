#pragma once
// Finds the passwords that programs such as chpasswd, htpasswd and usermod take as an argument or as their input.
#include <string_view>
#include <vector>

#include "host/runtime/base/secrets/unescape.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost {

/// Adds the positions of such arguments, and of the input that a shell line gives with echo, printf or `<<`. The text
/// may have the command as a shell line or as a list, also within quotes.
void find_account_passwords(std::string_view text, std::vector<TextRange>& found);

/// The positions of the passwords in the standard input of this command line.
std::vector<TextRange> find_passwords_in_input(std::string_view command, std::string_view input);

/// The arguments of a call, with "***" in place of the passwords in its option `stdin`.
ValueList without_password_input(ValueList arguments);

}  // namespace opshost
