// The settings of [profiles]: kinds of certificates that clients choose from by name.
// Invariant: typed by the interfaces of config.ts; every default is valid and safe to start with.

import { KEY_TYPES } from '../../../io/pki/x509/key-type.ts';
import {
  KEY_USAGES,
  type ProfileConfig,
  type ProfilesConfig,
  type SubjectConfig,
} from './config.ts';
import type { Keys } from './setting.ts';

const SUBJECT: Keys<SubjectConfig> = {
  common_name: {
    type: 'flag',
    default: true,
    doc: 'Use the first DNS name as the common name (CN), as in certificates without a profile.',
    breaks: 'Some older software and certificate lists show no name without it.',
  },
  organization: {
    type: 'text',
    format: 'operator-name',
    optional: true,
    example: 'Example Corp',
    doc: 'Organization (O).',
    breaks: 'Software that authorizes by subject may rely on it.',
  },
  organizational_unit: {
    type: 'text',
    format: 'operator-name',
    optional: true,
    example: 'Web',
    doc: 'Organizational unit (OU).',
    breaks: 'Software that authorizes by subject may rely on it.',
  },
  country: {
    type: 'text',
    format: 'country',
    optional: true,
    example: 'DE',
    doc: 'Country (C), as two capital letters.',
  },
  state: {
    type: 'text',
    format: 'operator-name',
    optional: true,
    example: 'Bavaria',
    doc: 'State or province (ST).',
  },
  locality: {
    type: 'text',
    format: 'operator-name',
    optional: true,
    example: 'Munich',
    doc: 'Locality (L).',
  },
};

const PROFILE: Keys<ProfileConfig> = {
  description: {
    type: 'text',
    format: 'text',
    required: true,
    example: 'TLS server certificates',
    doc: 'Description of the profile, published in the ACME directory.',
  },
  ca: {
    type: 'text',
    format: 'ca-id',
    optional: true,
    example: 'default',
    doc: 'ID of the [[ca]] that issues these certificates.',
    breaks: "Clients must trust that CA's root. If unset, the default CA is used.",
  },
  validity_days: {
    type: 'integer',
    unit: 'days',
    min: 1,
    max: 3650,
    optional: true,
    example: 90,
    doc: "Certificate lifetime. If unset, the CA's validity_days applies.",
  },
  validity_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 300,
    max: 315360000,
    optional: true,
    example: 576000,
    doc: 'Certificate lifetime in seconds, for short-lived certificates. Overrides validity_days.',
    breaks: 'Clients that check for renewal once a day need a lifetime of more than a day.',
  },
  revocation: {
    type: 'flag',
    default: true,
    doc:
      'Include CRL and OCSP URLs in certificates. If false, certificates get the noRevAvail ' +
      'extension instead (RFC 9608).',
    breaks:
      'A stolen key then works until the certificate expires, so disable this only for ' +
      'short-lived certificates.',
  },
  key_usage: {
    type: 'choices',
    values: KEY_USAGES,
    min: 1,
    default: ['digital_signature'],
    doc: 'Key usages (RFC 5280 §4.2.1.3).',
    breaks: 'Software rejects a certificate for any use that is not listed.',
  },
  eku: {
    type: 'texts',
    format: 'eku',
    min: 1,
    max: 16,
    default: ['server_auth'],
    doc: 'Extended key usages (EKUs, RFC 5280 §4.2.1.12), as names or OIDs.',
    breaks: 'Software rejects a certificate for any use that is not listed.',
  },
  allowed_key_types: {
    type: 'choices',
    values: KEY_TYPES,
    min: 0,
    default: [],
    example: ['ec:P-256', 'ec:P-384'],
    doc: 'Key types allowed in CSRs. If empty, all are allowed.',
  },
  allowed_identifiers: {
    type: 'texts',
    format: 'identifier-pattern',
    min: 0,
    max: 64,
    default: [],
    example: ['dns:.*\\.example\\.com'],
    doc:
      'Regular expressions for the names (SANs) that this profile allows. Every name in an ' +
      'order must match one of them. If empty, all names are allowed.',
  },
  allowed_bindings: {
    type: 'texts',
    format: 'key-identifier',
    min: 0,
    max: 1000,
    default: [],
    example: ['kid-1'],
    doc:
      'IDs of the EAB keys whose accounts may use this profile. If both this and ' +
      'allowed_accounts are empty, any account may use it.',
  },
  allowed_accounts: {
    type: 'texts',
    format: 'key-identifier',
    min: 0,
    max: 1000,
    default: [],
    example: ['ZUXC9ALsJjXfdzGr4qXXfuwRxv0'],
    doc:
      'IDs of other accounts that may use this profile. The ID follows /acme/account/ in the ' +
      'account URL.',
  },
  subject: {
    type: 'section',
    doc: 'Subject fields of the certificates.',
    breaks: 'The subject is left empty if the CA certificate has name constraints on subjects.',
    keys: SUBJECT,
  },
};

export const PROFILES: Keys<ProfilesConfig> = {
  providers: {
    type: 'section-map',
    nameFormat: 'profile-name',
    exampleName: 'local',
    max: 16,
    doc: 'Profile providers, under names you choose.',
    breaks: "Without profiles, certificates are issued for TLS and last the CA's validity_days.",
    keys: {
      type: {
        type: 'choice',
        values: ['builtin'],
        required: true,
        example: 'builtin',
        doc: 'Provider type. Only "builtin" is supported, which reads profiles from this file.',
      },
      profiles: {
        type: 'section-map',
        nameFormat: 'profile-name',
        exampleName: 'tlsserver',
        max: 64,
        doc: 'A profile, under the name that clients request.',
        breaks: 'Requests for an unknown profile are rejected.',
        keys: PROFILE,
      },
    },
  },
};
