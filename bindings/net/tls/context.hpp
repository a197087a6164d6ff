#pragma once
// Owning wrappers for OpenSSL's objects.
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>

#include "bindings/net/tls/tls.hpp"

namespace opshost::net {

template <auto Free>
struct OpenSslDeleter {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
using SslContextPointer = std::unique_ptr<SSL_CTX, OpenSslDeleter<SSL_CTX_free>>;
using SslPointer = std::unique_ptr<SSL, OpenSslDeleter<SSL_free>>;
using X509Pointer = std::unique_ptr<X509, OpenSslDeleter<X509_free>>;
using BioPointer = std::unique_ptr<BIO, OpenSslDeleter<BIO_free_all>>;
using PrivateKeyPointer = std::unique_ptr<EVP_PKEY, OpenSslDeleter<EVP_PKEY_free>>;

struct TlsContext::Native {
  SslContextPointer context;
};

/// Converts OpenSSL's queued errors to a code, and empties the queue.
ErrorCode take_openssl_error();

/// The certificate that failed verification, and why. OpenSSL does not keep it.
struct RefusedCertificate {
  X509Pointer certificate;
  long verdict = X509_V_OK;
};
/// Stores verification failures of `ssl`'s peer in `refused`, which has to outlive `ssl`.
void keep_refused(SSL& ssl, RefusedCertificate& refused);

/// Explains a handshake that failed with `error`, by the peer's certificate or the TLS alerts.
TlsFailure handshake_failure(const RefusedCertificate& refused, const ErrorCode& error, const TlsContext& context,
                             const std::string& host);

}  // namespace opshost::net
