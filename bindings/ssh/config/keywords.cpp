#include "bindings/ssh/config/keywords.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <vector>

#include "bindings/ssh/config/wildcard.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

namespace {

struct Deciding {
  const char* name;
  KeywordKind kind;
};

constexpr std::array kDeciding{
    Deciding{"HostName", KeywordKind::word},
    Deciding{"Port", KeywordKind::word},
    Deciding{"User", KeywordKind::word},
    Deciding{"Tag", KeywordKind::word},
    Deciding{"HostKeyAlias", KeywordKind::word},
    Deciding{"ProxyJump", KeywordKind::line},
    Deciding{"ProxyCommand", KeywordKind::line},
    Deciding{"IdentityFile", KeywordKind::added},
    Deciding{"CertificateFile", KeywordKind::added},
    Deciding{"IdentityAgent", KeywordKind::word},
    Deciding{"IdentitiesOnly", KeywordKind::word},
    Deciding{"PubkeyAuthentication", KeywordKind::word},
    Deciding{"PreferredAuthentications", KeywordKind::word},
    Deciding{"UserKnownHostsFile", KeywordKind::list},
    Deciding{"GlobalKnownHostsFile", KeywordKind::list},
    Deciding{"KnownHostsCommand", KeywordKind::line},
    Deciding{"RevokedHostKeys", KeywordKind::list},
    Deciding{"StrictHostKeyChecking", KeywordKind::word},
    Deciding{"CanonicalizeHostname", KeywordKind::word},
    Deciding{"CanonicalDomains", KeywordKind::list},
    Deciding{"CanonicalizeMaxDots", KeywordKind::word},
    Deciding{"CanonicalizeFallbackLocal", KeywordKind::word},
    Deciding{"CanonicalizePermittedCNAMEs", KeywordKind::list},
    Deciding{"RefuseConnection", KeywordKind::line},
    Deciding{"ConnectTimeout", KeywordKind::word},
    Deciding{"ServerAliveInterval", KeywordKind::word},
};

// Other keywords of OpenSSH 10.5, of Debian's patches, and of older versions.
constexpr std::array kIgnored{"AddKeysToAgent",
                              "AddressFamily",
                              "AFSTokenPassing",
                              "BatchMode",
                              "BindAddress",
                              "BindInterface",
                              "CASignatureAlgorithms",
                              "ChallengeResponseAuthentication",
                              "ChannelTimeout",
                              "CheckHostIP",
                              "Cipher",
                              "Ciphers",
                              "ClearAllForwardings",
                              "Compression",
                              "CompressionLevel",
                              "ConnectionAttempts",
                              "ControlMaster",
                              "ControlPath",
                              "ControlPersist",
                              "DynamicForward",
                              "EnableEscapeCommandline",
                              "EnableSSHKeysign",
                              "EscapeChar",
                              "ExitOnForwardFailure",
                              "FallBackToRsh",
                              "FingerprintHash",
                              "ForkAfterAuthentication",
                              "ForwardAgent",
                              "ForwardX11",
                              "ForwardX11Timeout",
                              "ForwardX11Trusted",
                              "GatewayPorts",
                              "GlobalKnownHostsFile2",
                              "GSSAPIAuthentication",
                              "GSSAPIClientIdentity",
                              "GSSAPIDelegateCredentials",
                              "GSSAPIKexAlgorithms",
                              "GSSAPIKeyExchange",
                              "GSSAPIRenewalForcesRekey",
                              "GSSAPIServerIdentity",
                              "GSSAPITrustDns",
                              "HashKnownHosts",
                              "HostbasedAcceptedAlgorithms",
                              "HostbasedAuthentication",
                              "HostbasedKeyTypes",
                              "HostKeyAlgorithms",
                              "IgnoreUnknown",
                              "IPQoS",
                              "KbdInteractiveAuthentication",
                              "KbdInteractiveDevices",
                              "KeepAlive",
                              "KerberosAuthentication",
                              "KerberosTgtPassing",
                              "KexAlgorithms",
                              "LocalCommand",
                              "LocalForward",
                              "LogLevel",
                              "LogVerbose",
                              "MACs",
                              "NoHostAuthenticationForLocalhost",
                              "NumberOfPasswordPrompts",
                              "ObscureKeystrokeTiming",
                              "PasswordAuthentication",
                              "PermitLocalCommand",
                              "PermitRemoteOpen",
                              "PKCS11Provider",
                              "Protocol",
                              "ProxyUseFdpass",
                              "PubkeyAcceptedAlgorithms",
                              "PubkeyAcceptedKeyTypes",
                              "RekeyLimit",
                              "RemoteCommand",
                              "RemoteForward",
                              "RequestTTY",
                              "RequiredRSASize",
                              "RhostsAuthentication",
                              "RhostsRSAAuthentication",
                              "RSAAuthentication",
                              "SecurityKeyProvider",
                              "SendEnv",
                              "ServerAliveCountMax",
                              "SessionType",
                              "SetEnv",
                              "SkeyAuthentication",
                              "SmartcardDevice",
                              "StdinNull",
                              "StreamLocalBindMask",
                              "StreamLocalBindUnlink",
                              "SyslogFacility",
                              "TCPKeepAlive",
                              "TISAuthentication",
                              "Tunnel",
                              "TunnelDevice",
                              "UpdateHostKeys",
                              "UsePrivilegedPort",
                              "UserKnownHostsFile2",
                              "UseRoaming",
                              "UseRsh",
                              "VerifyHostKeyDNS",
                              "VersionAddendum",
                              "VisualHostKey",
                              "WarnWeakCrypto",
                              "XAuthLocation"};

}  // namespace

KeywordKind keyword_kind(const std::string& keyword) {
  static const std::map<std::string, KeywordKind> kinds = [] {
    std::map<std::string, KeywordKind> made;
    for (const char* name : kIgnored) made[lower_case(name)] = KeywordKind::ignored;
    for (const Deciding& one : kDeciding) made[lower_case(one.name)] = one.kind;
    return made;
  }();
  const auto found = kinds.find(keyword);
  return found == kinds.end() ? KeywordKind::unknown : found->second;
}

std::optional<std::string> nearest_keyword(const std::string& keyword) {
  std::vector<std::string> written(kIgnored.begin(), kIgnored.end());
  for (const Deciding& one : kDeciding) written.emplace_back(one.name);
  std::vector<std::string> names;
  for (const std::string& name : written) names.push_back(lower_case(name));
  const auto nearest = nearest_name(keyword, names);
  if (!nearest) return std::nullopt;
  return written.at(static_cast<std::size_t>(std::find(names.begin(), names.end(), *nearest) - names.begin()));
}

}  // namespace opshost::ssh
