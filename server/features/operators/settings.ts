// The settings for the first operator, sessions and lockouts, in [admin].

import type { Config, RustSettings, Settings } from '../../config/config.ts';
import { ignored, replaced } from '../../config/rust-settings.ts';
import { LOWER_LIMIT, UPPER_LIMIT } from '../../config/setting/restriction.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';
import { pathsIn, requiredTogether, type Violation } from '../../config/violation.ts';

const ADMIN = {
  bootstrap_operator_name: {
    type: 'text',
    scope: 'node',
    reloadable: true,
    format: 'operator-name',
    default: 'admin',
    doc: 'Name of the first administrator, who is created if there are no operators yet.',
    breaks: 'It appears in the audit log.',
  },
  bootstrap_operator_cert_file: {
    type: 'text',
    scope: 'node',
    use: 'state',
    format: 'path',
    optional: true,
    example: 'data/admin/operator.pem',
    doc:
      "Where to write the first administrator's client certificate (mTLS). If the file " +
      'exists, that certificate is used instead.',
    breaks: 'If it cannot be written, the error is logged and no administrator is created.',
  },
  bootstrap_operator_key_file: {
    type: 'text',
    scope: 'node',
    use: 'state',
    format: 'path',
    optional: true,
    example: 'data/admin/operator-key.pem',
    doc: "Where to write the first administrator's private key.",
    breaks: 'Anyone who can read it has administrator access.',
  },
  session_ttl_secs: {
    type: 'integer',
    scope: 'node',
    reloadable: true,
    restricts: UPPER_LIMIT,
    unit: 'seconds',
    min: 60,
    max: 86400,
    default: 3600,
    doc: 'How long a web console session can be idle before it expires.',
  },
  session_lock_secs: {
    type: 'integer',
    scope: 'node',
    reloadable: true,
    restricts: UPPER_LIMIT,
    unit: 'seconds',
    min: 30,
    max: 86400,
    default: 900,
    doc: 'How long a web console session can be idle before it locks and asks for the token again.',
    breaks: 'Must be less than session_ttl_secs.',
  },
  max_failed_auth: {
    type: 'integer',
    scope: 'node',
    reloadable: true,
    restricts: UPPER_LIMIT,
    unit: 'count',
    min: 1,
    max: 1000,
    default: 5,
    doc: 'Number of consecutive wrong tokens for one operator that triggers a lockout.',
    breaks: 'Until then, each wrong token is also checked against the other nodes.',
  },
  lockout_duration_secs: {
    type: 'integer',
    scope: 'node',
    reloadable: true,
    restricts: LOWER_LIMIT,
    unit: 'seconds',
    min: 1,
    max: 604800,
    default: 1800,
    doc: 'How long a lockout lasts on that node.',
    breaks:
      'During a lockout, wrong tokens get HTTP 429 without a check against other nodes. The ' +
      'correct token still works.',
  },
} satisfies SettingTable;

declare module '../../config/config.ts' {
  interface AdminConfig extends Values<typeof ADMIN> {}
}

const OPERATOR_LOGIN = replaced(
  'replace Kerberos with tokens or client certificates: akamu operator create NAME --role ROLE',
);
const ADMIN_CERTIFICATE = ignored('the admin listener gets its certificate from the default CA');
const PKCS12 = replaced(
  'use bootstrap_operator_cert_file and bootstrap_operator_key_file, which are PEM',
);

const RUST_SETTINGS: RustSettings = {
  admin: {
    auth_rate_limit: replaced('replace it with max_failed_auth and lockout_duration_secs'),
    bootstrap_key_type: ignored('the key is always ec:P-256'),
    bootstrap_operator_gssapi_principal: OPERATOR_LOGIN,
    bootstrap_operator_pkcs12_file: PKCS12,
    bootstrap_operator_pkcs12_password: PKCS12,
    ca_certs: replaced(
      "register each operator's certificate instead: akamu operator create NAME --role ROLE --certificate FILE",
    ),
    cert_file: ADMIN_CERTIFICATE,
    gssapi: OPERATOR_LOGIN,
    key_file: ADMIN_CERTIFICATE,
  },
};

export const settings: Settings = {
  groups: [{ section: 'admin', order: 10, keys: ADMIN }],
  errors: [adminErrors],
  rustSettings: RUST_SETTINGS,
};

function adminErrors({ admin }: Config): readonly Violation[] {
  const pair = requiredTogether(
    ['admin'],
    'bootstrap_operator_cert_file',
    admin.bootstrapOperatorCertFile,
    'bootstrap_operator_key_file',
    admin.bootstrapOperatorKeyFile,
  );
  if (admin.sessionLockSecs < admin.sessionTtlSecs) return pair;
  const paths = pathsIn('admin', 'session_lock_secs', 'session_ttl_secs');
  const message = 'sessions would expire before they lock';
  return [...pair, { paths, message, fix: 'make session_lock_secs less than session_ttl_secs' }];
}
