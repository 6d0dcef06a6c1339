// The settings for issuance: [[ca]] and [mtc].
// Invariant: typed by the interfaces of config.ts; every default is valid and safe to start with.

import { KEY_TYPES } from '../../../io/pki/x509/key-type.ts';
import type { CaConfig, MtcConfig } from './config.ts';
import type { Keys } from './setting.ts';

export const CA: Keys<CaConfig> = {
  id: {
    type: 'text',
    format: 'ca-id',
    default: 'default',
    doc: 'ID of this CA, used in URLs and logs.',
    breaks: 'Orders are tied to it, so a different ID means a different CA.',
  },
  is_default: {
    type: 'flag',
    derived: 'true if there is only one CA',
    example: true,
    doc: 'Serve this CA at /acme/directory. If you have several CAs, set this on exactly one.',
    breaks: 'It issues for clients that do not select a CA.',
  },
  require_profile: {
    type: 'flag',
    optional: true,
    example: false,
    doc:
      'For a CA other than the default: issue only through profiles. If false, /acme/ID/directory ' +
      'also offers the default certificate. Default: true if a profile names this CA.',
    breaks: 'Set it to true for a retired CA, which should only serve its CRL and OCSP.',
  },
  key_file: {
    type: 'text',
    format: 'key-location',
    default: 'data/ca/key.pem',
    doc:
      'Private key of the intermediate CA, which signs certificates: a file, or a pkcs11: URI ' +
      'for a key in an HSM. If neither the key nor cert_file exists, Akamu creates both.',
    breaks: 'All nodes need the same key.',
  },
  key_password_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/run/secrets/ca-key-password',
    doc:
      'File with the password of the key files and the cluster secret. New keys are encrypted ' +
      'with it; for existing ones, run `akamu ca encrypt`. Default: the systemd credential ' +
      'akamu-key-password, if there is one.',
    breaks: 'An encrypted key is lost if its password is.',
  },
  require_encrypted_key: {
    type: 'flag',
    default: false,
    doc: 'Refuse to read or create an unencrypted key file for this CA.',
  },
  cert_file: {
    type: 'text',
    format: 'path',
    default: 'data/ca/cert.pem',
    doc: 'The intermediate CA certificate.',
    breaks:
      'The server does not start if it does not match key_file, or if only one of the two ' +
      'files exists.',
  },
  root_key_file: {
    type: 'text',
    format: 'key-location',
    derived: 'root-key.pem next to key_file',
    example: 'data/ca/root-key.pem',
    doc:
      'Private key of the root CA. It is not needed to issue certificates, so keep it ' +
      'offline until you run `akamu ca renew` or `akamu ca root-list`.',
    breaks: 'Anyone who has it can create a CA that your clients trust.',
  },
  root_cert_file: {
    type: 'text',
    format: 'path',
    derived: 'root.pem next to cert_file',
    example: 'data/ca/root.pem',
    doc: 'The root CA certificate, which clients add to their trust store.',
  },
  key_type: {
    type: 'choice',
    values: KEY_TYPES,
    default: 'ec:P-256',
    doc: 'Key type for a new CA. An existing key is not changed.',
    breaks: 'Clients must support this type to verify certificates.',
  },
  validity_days: {
    type: 'integer',
    unit: 'days',
    min: 1,
    max: 3650,
    default: 90,
    doc: 'Lifetime of issued certificates.',
    breaks:
      'Short lifetimes leave clients less time to renew; long ones keep a compromised or ' +
      'misissued certificate valid for longer.',
  },
  ca_validity_years: {
    type: 'integer',
    unit: 'years',
    min: 1,
    max: 50,
    default: 10,
    doc: 'Lifetime of the intermediate CA certificate, set when the CA is created.',
    breaks: 'Renew it with `akamu ca renew` before it expires.',
  },
  common_name: {
    type: 'text',
    format: 'operator-name',
    default: 'ACME Server CA',
    doc: 'Common name (CN) of the CA, set when the CA is created.',
    breaks: 'If a second CA has the same name, its ID is appended.',
  },
  organization: {
    type: 'text',
    format: 'operator-name',
    default: 'ACME Server',
    doc: 'Organization (O) of the CA, set when the CA is created.',
  },
  name_constraints: {
    type: 'texts',
    format: 'name-or-network',
    min: 0,
    max: 64,
    default: [],
    example: ['example.com', '10.0.0.0/8'],
    doc:
      'The only domains (with their subdomains) and IP networks that the CA can certify, set ' +
      'when the CA is created. Clients enforce this, even if a CA key is stolen. If empty, there ' +
      'is no limit.',
    breaks: 'Adding a name later takes a new root CA. Include the host in base_url.',
  },
  crl_url: {
    type: 'text',
    format: 'url',
    optional: true,
    example: 'http://acme.example.com/ca/default/crl',
    doc: 'CRL URL to include in every certificate.',
    breaks:
      'It cannot be changed in certificates already issued. Use http://, so that clients can ' +
      'fetch the CRL without verifying another certificate. If unset, the URL points to ' +
      'ca_listen_addr, if there is one.',
  },
  ocsp_url: {
    type: 'text',
    format: 'url',
    optional: true,
    example: 'http://acme.example.com/ca/ocsp',
    doc: 'OCSP responder URL to include in every certificate.',
    breaks:
      'It cannot be changed in certificates already issued. Use http://, as for crl_url. If ' +
      'unset, certificates have no OCSP URL.',
  },
  crl_next_update_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 60,
    max: 31536000,
    default: 86400,
    doc: 'How long clients may cache a CRL (nextUpdate).',
    breaks:
      'Longer values delay revocations; shorter ones make clients more sensitive to CA downtime.',
  },
  caa_identities: {
    type: 'texts',
    format: 'domain',
    min: 0,
    max: 16,
    derived: 'caa_identities in [server]',
    example: ['ca.example.com'],
    doc: 'Domain names that identify this CA in CAA records. Overrides the [server] setting.',
  },
};

export const MTC: Keys<MtcConfig> = {
  enabled: {
    type: 'flag',
    default: false,
    doc: 'Record every certificate in an issuance log (Merkle Tree Certificates).',
    breaks: 'Certificates issued while this is off are added when you turn it on.',
  },
  checkpoint_interval_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 1,
    max: 604800,
    default: 3600,
    doc: 'How often to add new certificates to the log and sign a checkpoint.',
    breaks: 'Auditors see a certificate only after the next checkpoint.',
  },
  landmark_interval_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 60,
    max: 2592000,
    default: 86400,
    doc:
      'Ignored, because this log has no landmarks. Accepted for compatibility with older ' +
      'config files.',
  },
  trust_anchor_id: {
    type: 'text',
    format: 'oid',
    optional: true,
    example: '32473.1',
    doc:
      'Trust anchor ID of the log: your IANA Private Enterprise Number, followed by a number ' +
      'you choose.',
    breaks: 'Use the same ID on every node. Changing it starts a new log.',
  },
  signing_key: {
    type: 'section',
    optional: true,
    doc: "The log's signing key.",
    breaks:
      'The log stalls if the key is missing. Without this section, the key is log-key.pem ' +
      'next to the CA key.',
    keys: {
      key_file: {
        type: 'text',
        format: 'path',
        required: true,
        example: 'data/mtc/key.pem',
        doc:
          'Private key file. Use the same key on every node; in single-node mode it is created ' +
          'automatically.',
        breaks: 'Changing the key starts a new log.',
      },
      key_type: {
        type: 'choice',
        values: KEY_TYPES,
        default: 'ml-dsa-44',
        doc:
          'Ignored, because the log key is always ml-dsa-44. Accepted for compatibility with ' +
          'older config files.',
      },
    },
  },
  cosigners: {
    type: 'sections',
    min: 0,
    max: 16,
    doc: 'External witnesses that cosign every checkpoint (c2sp.org/tlog-witness).',
    breaks: 'Without one, only auditors who saved an earlier checkpoint can detect a forked log.',
    keys: {
      url: {
        type: 'text',
        format: 'url',
        required: true,
        example: 'https://cosigner.example.com',
        doc: "The witness's submission prefix. Checkpoints are sent to URL/add-checkpoint.",
      },
      cosigner_id_cert_pem: {
        type: 'text',
        format: 'path',
        optional: true,
        example: '/etc/akamu/cosigner.pem',
        doc: "File with the witness's verifier key, or a certificate for its ML-DSA-44 key.",
        breaks: 'The witness is not contacted unless this is set.',
      },
      trust_anchor_id: {
        type: 'text',
        format: 'oid',
        optional: true,
        example: '32473.3',
        doc: 'ID that the witness must sign with. Not needed with a verifier key, which includes it.',
        breaks: 'Signatures with any other ID are rejected.',
      },
    },
  },
};
