#include "host/cli/natives/certificate.hpp"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>
#include <memory>

namespace opshost::cli {

namespace {

ValueList subject_of(const X509& certificate) {
  const X509_NAME* name = X509_get_subject_name(&certificate);
  ValueList parts;
  for (int i = X509_NAME_entry_count(name) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
    const int id = OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry));
    if (id != NID_commonName && id != NID_organizationName && id != NID_organizationalUnitName) continue;
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(entry));
    if (size >= 0) parts.emplace_back(OBJ_nid2sn(id) + ("=" + std::string(text, text + size)));
    OPENSSL_free(text);
  }
  return parts;
}

ValueList alternative_names_of(const X509& certificate) {
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> all(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  ValueList names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type);
    if (type != GEN_DNS && type != GEN_IPADD) continue;
    const unsigned char* bytes = ASN1_STRING_get0_data(static_cast<const ASN1_STRING*>(value));
    const int size = ASN1_STRING_length(static_cast<const ASN1_STRING*>(value));
    std::array<char, INET_ADDRSTRLEN> address{};
    if (type == GEN_DNS) {
      names.emplace_back(std::string(bytes, bytes + size));
    } else if (size == sizeof(in_addr)) {
      names.emplace_back(std::string(inet_ntop(AF_INET, bytes, address.data(), address.size())));
    }
  }
  return names;
}

}  // namespace

std::optional<Any> read_certificate(const std::string& der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());  // OpenSSL's type for bytes
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(d2i_X509(nullptr, &bytes, std::ssize(der)), X509_free);
  std::optional<Any> fields;
  if (std::tm end{}; certificate && ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &end) == 1) {
    fields = ValueMap{{"expires", std::int64_t{::timegm(&end)}},
                      {"subject", subject_of(*certificate)},
                      {"names", alternative_names_of(*certificate)}};
  }
  ERR_clear_error();  // TLS connections of this thread would report them as their own
  return fields;
}

}  // namespace opshost::cli
