#include "bindings/mysql/bind.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <sstream>

#include "bindings/mysql/connection/connector.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/secrets/revealed.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::mysql {

namespace {

constexpr char kText = 't';
constexpr char kBytes = 'b';
constexpr char kInteger = 'i';
constexpr char kNatural = 'u';
constexpr char kNumber = 'd';
constexpr char kTruth = 'l';
constexpr char kNull = 'n';

}  // namespace

std::string why_not_bindable(const Value& value, const char* taker) {
  if (const auto* number = value.get_if<double>(); number != nullptr && !std::isfinite(*number)) {
    return std::string(std::isnan(*number) ? "NaN" : "infinite") +
           ", which SQL does not have: check for a division by zero, and give ops.null for NULL";
  }
  const bool fits = value.get_if<ValueList>() == nullptr && value.get_if<ValueMap>() == nullptr &&
                    (value.get_if<Opaque>() == nullptr || secret_in(value) != nullptr);
  return fits ? "" : describe(value) + ": " + taker + " takes strings, numbers, booleans, secrets and ops.null";
}

std::string types_of(const ValueList& values, const std::string& charset) {
  const bool utf8 = charset.starts_with("utf8");
  std::string types;
  types.reserve(values.size());
  for (const Value& value : values) {
    if (const auto* text = value.get_if<std::string>()) {
      types += !utf8 || is_utf8(*text) ? kText : kBytes;
    } else if (value.get_if<std::int64_t>() != nullptr) {
      types += kInteger;
    } else if (value.get_if<std::uint64_t>() != nullptr) {
      types += kNatural;
    } else if (value.get_if<double>() != nullptr) {
      types += kNumber;
    } else if (value.get_if<bool>() != nullptr) {
      types += kTruth;
    } else {
      types += kNull;
    }
  }
  return types;
}

BoundValues::BoundValues(sql::PreparedStatement& statement, const ValueList& values, const std::string& types) {
  for (std::size_t i = 0; i < values.size(); ++i) {
    const auto position = static_cast<unsigned>(i) + 1;
    switch (types[i]) {
      case kText:
        statement.setString(position, sql::SQLString(*values[i].get_if<std::string>()));
        break;
      case kBytes:
        streams_.push_back(std::make_unique<std::istringstream>(*values[i].get_if<std::string>()));
        statement.setBlob(position, streams_.back().get());
        break;
      case kInteger:
        statement.setInt64(position, *values[i].get_if<std::int64_t>());
        break;
      case kNatural:
        statement.setUInt64(position, *values[i].get_if<std::uint64_t>());
        break;
      case kNumber:
        statement.setDouble(position, *values[i].get_if<double>());
        break;
      case kTruth:
        statement.setBoolean(position, *values[i].get_if<bool>());
        break;
      default:
        statement.setNull(position, 0);
    }
  }
}

std::string trusted_certificates(const TlsOptions& tls) {
  if (tls.ca) {
    if (access(tls.ca->c_str(), R_OK) != 0) {
      throw Error("mysql.tls", "the file of certificates to trust, " + describe(Value(*tls.ca)) +
                                   ", cannot be read: " + errno_text(errno));
    }
    return *tls.ca;
  }
  if (const char* given = std::getenv("SSL_CERT_FILE"); given != nullptr && *given != '\0') return given;
  constexpr std::array kPlaces = {
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Alpine
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL
      "/etc/pki/tls/certs/ca-bundle.crt",
      "/etc/ssl/ca-bundle.pem",  // SUSE
      "/etc/ssl/cert.pem",
  };
  for (const char* place : kPlaces) {
    if (access(place, R_OK) == 0) return place;
  }
  throw Error("mysql.tls", "this machine has no file of certificates to trust; name one as tls = {ca = FILE}");
}

unsigned whole_seconds(Duration duration) {
  constexpr std::int64_t kYear = 31'536'000;
  const std::int64_t seconds = std::chrono::ceil<std::chrono::seconds>(duration).count();
  return static_cast<unsigned>(std::clamp<std::int64_t>(seconds, 1, kYear));
}

std::string bracketed(const std::string& host) { return host.contains(':') ? "[" + host + "]" : host; }

}  // namespace opshost::mysql
