// The configuration's types: one interface per section of akamu.toml. Field names are the TOML keys
// in camelCase, including their units.
// Invariant: the schema tables (schema.ts) are typed by these interfaces, so a field without a
// setting, or the reverse, does not compile. Only the schema documents each key and its bounds.
// Never here: defaults, parsing, anything but plain values.

import type { ChallengeType } from '../../../core/features/acme/contract/validation.ts';
import type { Durability } from '../../../core/gossip/contract.ts';
import type { LogLevel } from '../../../core/lib/log.ts';
import type { LogFormat } from '../../../io/log.ts';
import type { KeyType } from '../../../io/pki/x509/key-type.ts';

export const TLS_PROTOCOLS = ['TLSv1.2', 'TLSv1.3'] as const;
export type TlsProtocol = (typeof TLS_PROTOCOLS)[number];

/** The kinds of server that a node connects to over TLS. */
export const DESTINATIONS = ['smtp', 'webhook', 'syslog', 'cosigners', 'peers'] as const;
export type Destination = (typeof DESTINATIONS)[number];

export const WEBHOOK_FORMATS = ['generic', 'slack', 'discord', 'teams', 'alertmanager'] as const;
export type WebhookFormat = (typeof WEBHOOK_FORMATS)[number];

/** RFC 5280 §4.2.1.3, the usages an end-entity certificate can carry. */
export const KEY_USAGES = [
  'digital_signature',
  'content_commitment',
  'key_encipherment',
  'data_encipherment',
  'key_agreement',
] as const;
export type KeyUsage = (typeof KEY_USAGES)[number];

/** Where a secret is kept, as the configuration file spells it. */
export type SecretSource = { readonly file: string } | { readonly env: string };

export interface ExternalSecret {
  /** The setting by its TOML names, such as `['server', 'eab_keys', 'fleet']`. */
  readonly path: readonly (string | number)[];
  readonly source: SecretSource;
}

export interface Config {
  /** Not a setting: the settings whose values come from files or environment variables. */
  readonly externalSecrets: readonly ExternalSecret[];
  readonly listenAddr: string;
  readonly baseUrl: string;
  readonly formerBaseUrls: readonly string[];
  readonly caListenAddr: string | undefined;
  readonly database: DatabaseConfig;
  /** At least one, exactly one of them the default. */
  readonly ca: readonly CaConfig[];
  readonly server: ServerConfig;
  readonly admin: AdminConfig;
  readonly tls: TlsConfig;
  readonly outbound: OutboundConfig;
  /** Undefined without a [gossip] section: single-node mode. */
  readonly gossip: GossipConfig | undefined;
  readonly mtc: MtcConfig;
  readonly profiles: ProfilesConfig;
  readonly policy: PolicyConfig;
  readonly attestation: AttestationConfig;
  readonly emailChallenge: EmailChallengeConfig;
  readonly notices: NoticesConfig;
  readonly log: LogConfig;
  readonly debug: DebugConfig;
}

export interface DatabaseConfig {
  readonly url: string;
  readonly password?: string | undefined;
  readonly maxConnections: number;
  readonly requireTls: boolean;
}

export interface CaConfig {
  readonly id: string;
  readonly isDefault: boolean;
  /** See `issuesWithoutProfile` for the default. */
  readonly requireProfile: boolean | undefined;
  /** A path or a PKCS#11 URI, like `rootKeyFile`. */
  readonly keyFile: string;
  readonly keyPasswordFile: string | undefined;
  readonly requireEncryptedKey: boolean;
  readonly certFile: string;
  readonly rootKeyFile: string;
  readonly rootCertFile: string;
  readonly keyType: KeyType;
  readonly validityDays: number;
  readonly caValidityYears: number;
  readonly commonName: string;
  readonly organization: string;
  readonly nameConstraints: readonly string[];
  readonly crlUrl: string | undefined;
  readonly ocspUrl: string | undefined;
  readonly crlNextUpdateSecs: number;
  readonly caaIdentities: readonly string[];
}

export interface ServerConfig {
  readonly orderExpirySecs: number;
  readonly authzExpirySecs: number;
  readonly maxBodyBytes: number;
  readonly keepAliveSecs: number;
  readonly shutdownDelaySecs: number;
  readonly validationRetrySecs: number;
  readonly challengeTypes: readonly ChallengeType[];
  readonly allowSubdomainAuth: boolean;
  readonly starMaxDurationSecs?: number;
  readonly starMinLifetimeSecs: number;
  readonly httpValidationPort: number;
  readonly tlsAlpnValidationPort: number;
  readonly httpValidationAllowPrivateIps: boolean;
  readonly validationNetworks: readonly string[];
  readonly validationProxy: string | undefined;
  readonly validationProxyBypass: readonly string[];
  readonly dnsResolverAddr: readonly string[] | undefined;
  readonly externalAccountRequired: boolean;
  /** Key identifier to base64url HMAC secret. */
  readonly eabKeys: ReadonlyMap<string, string>;
  readonly sharedEabKeys: readonly string[];
  readonly termsOfServiceUrl: string | undefined;
  readonly websiteUrl: string | undefined;
  readonly caaIdentities: readonly string[];
  readonly ariRetryAfterSecs: number;
  readonly ariExplanationUrl: string | undefined;
  readonly clusterSecretFile: string | undefined;
  readonly auditLogFile: string | undefined;
  readonly auditSyslog: string | undefined;
  readonly trustedProxies: readonly string[];
}

export interface AdminConfig {
  readonly listenAddr: string;
  readonly bootstrapOperatorName: string;
  readonly bootstrapOperatorCertFile: string | undefined;
  readonly bootstrapOperatorKeyFile: string | undefined;
  readonly sessionTtlSecs: number;
  readonly sessionLockSecs: number;
  readonly maxFailedAuth: number;
  readonly lockoutDurationSecs: number;
}

export interface TlsConfig {
  readonly enabled: boolean;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  readonly protocols: readonly TlsProtocol[];
  readonly clientAuth: ClientAuthConfig | undefined;
}

export interface ClientAuthConfig {
  readonly required: boolean;
  readonly caFiles: readonly string[];
}

export interface OutboundConfig {
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  readonly clientCertFor: readonly Destination[];
}

export interface GossipConfig {
  readonly peers: readonly string[];
  readonly discovery: boolean;
  readonly listenAddr: string | undefined;
  readonly advertiseUrl: string | undefined;
  readonly intervalSecs: number;
  readonly tombstoneTtlSecs: number;
  readonly ownershipTtlSecs: number;
  readonly fanOut: number;
  readonly durability: Durability;
  readonly clockSkewToleranceSecs: number;
  readonly gossipEnvelopeMaxAgeSecs: number | undefined;
}

export interface MtcConfig {
  readonly enabled: boolean;
  readonly checkpointIntervalSecs: number;
  readonly landmarkIntervalSecs: number;
  readonly trustAnchorId: string | undefined;
  readonly signingKey: MtcSigningKeyConfig | undefined;
  readonly cosigners: readonly CosignerConfig[];
}

export interface MtcSigningKeyConfig {
  readonly keyFile: string;
  readonly keyType: KeyType;
}

export interface CosignerConfig {
  readonly url: string;
  readonly cosignerIdCertPem: string | undefined;
  readonly trustAnchorId: string | undefined;
}

export interface ProfilesConfig {
  readonly providers: ReadonlyMap<string, ProviderConfig>;
}

export interface ProviderConfig {
  readonly type: 'builtin';
  readonly profiles: ReadonlyMap<string, ProfileConfig>;
}

export interface ProfileConfig {
  readonly description: string;
  readonly ca: string | undefined;
  readonly validityDays: number | undefined;
  readonly validitySecs: number | undefined;
  readonly revocation: boolean;
  readonly keyUsage: readonly KeyUsage[];
  readonly eku: readonly string[];
  readonly allowedKeyTypes: readonly KeyType[];
  readonly allowedIdentifiers: readonly string[];
  readonly allowedBindings: readonly string[];
  readonly allowedAccounts: readonly string[];
  readonly subject: SubjectConfig;
}

export interface SubjectConfig {
  readonly commonName: boolean;
  readonly organization: string | undefined;
  readonly organizationalUnit: string | undefined;
  readonly country: string | undefined;
  readonly state: string | undefined;
  readonly locality: string | undefined;
}

/** Name policy and rate limits for accounts. */
export interface AccountPolicyConfig {
  readonly allowedNames: readonly string[];
  readonly deniedNames: readonly string[];
  readonly ordersPerAccount: number | undefined;
  readonly profile: string | undefined;
}

export interface PolicyConfig extends AccountPolicyConfig {
  readonly ordersPerName: number | undefined;
  readonly ordersPerAddress: number | undefined;
  readonly accountsPerAddress: number | undefined;
  /** By EAB key id. */
  readonly bindings: ReadonlyMap<string, AccountPolicyConfig>;
  /** By id. */
  readonly accounts: ReadonlyMap<string, AccountPolicyConfig>;
}

/** Files with the trusted attestation certificates, and the allowed devices. */
export interface AttestationConfig {
  readonly devices: readonly string[];
  readonly appleRoots: readonly string[];
  readonly stepRoots: readonly string[];
  readonly tpmRoots: readonly string[];
}

/** Which email addresses may be certified, and how challenges are sent (RFC 8823). */
export interface EmailChallengeConfig {
  readonly domains: readonly string[];
  readonly fromAddress: string | undefined;
  readonly replyTo: string | undefined;
  readonly smtpUrl: string | undefined;
  readonly authservId: string | undefined;
  readonly mailsPerMailbox: number;
  readonly mailsPerAccount: number;
}

export interface NoticesConfig {
  readonly webhookUrl: string | undefined;
  readonly webhookFormat: WebhookFormat;
  readonly webhookToken: string | undefined;
  readonly smtpUrl: string | undefined;
  readonly mailFrom: string | undefined;
  readonly mailTo: readonly string[];
}

export interface LogConfig {
  readonly level: LogLevel;
  readonly format: LogFormat;
}

export interface DebugConfig {
  readonly recordDir: string | undefined;
  readonly unlimitedStarts: boolean;
}
