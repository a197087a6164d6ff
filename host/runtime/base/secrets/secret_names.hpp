#pragma once
// The only list of words that name a secret. stdlib/internal/secrets/ finds the values of such names in files.
#include <cstdint>
#include <string_view>

namespace opshost {

enum class Secrecy : std::uint8_t {
  none,
  possible,  ///< the value decides: ssl_key, auth, salt
  probable,  ///< a secret, unless the value is a number or a switch: PASSWORD_OF_ADMIN, tokens
  certain,   ///< db_password, requirepass, bindpw, psk
};

/// Classifies the name of a setting, variable, column or file. The result is only for masking, so the words may change
/// between releases. What a saved plan or a resume compares depends on is_secret_name and speaks_of_credentials.
Secrecy secrecy_of_name(std::string_view name);

/// True if the value of the name is masked in any output. False for "pass" and other words of ordinary sentences.
bool is_masked_name(std::string_view name);

/// True if a word of the text probably or certainly names a secret.
bool mentions_secret(std::string_view text);

}  // namespace opshost
