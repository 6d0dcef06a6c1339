// Response schemas for ACME accounts and EAB keys.

import { ENROLLMENTS } from '../../../../../core/features/acme/records/enrolled.ts';
import * as s from '../../../../api/schema.ts';
import { ACCOUNT_STATES } from '../../queries/states.ts';

export const CLIENT = {
  address: s.optional(s.text('IP address of the client that requested it, if recorded.')),
  userAgent: s.optional(s.text('User agent of that client, if recorded.')),
};

export const ENROLLMENT = s.optional(
  s.choice(
    ENROLLMENTS,
    'Set if the client enrolled without ACME: its credential over EST, or `login` for a person.',
  ),
);

const WORKLOAD_MEMBERS = {
  profile: s.text('The profile whose `[tokens]` section accepted the token.'),
  issuer: s.text("The token's `iss` claim."),
  subject: s.text("The token's `sub` claim."),
};

export const WORKLOAD = s.optional(
  s.object('Workload', 'Set if the client enrolled with a token.', WORKLOAD_MEMBERS),
);

export const PERSON = s.optional(
  s.object('Person', 'Set if a person logged in to get the certificate.', WORKLOAD_MEMBERS),
);

export const WORKLOAD_ACCESS = s.object('WorkloadAccess', 'What a subject can still do.', {
  ...WORKLOAD_MEMBERS,
  account: s.text('Account ID.'),
  isActive: s.flag('False if the account is deactivated, which bars the subject from `profile`.'),
  canEnroll: s.flag('True if the account is active, and `profiles` includes `profile`.'),
  profiles: s.texts("The profiles that accept its issuer's tokens on this node."),
});

export const DEVICE = s.object('Device', 'What a device that enrolled over EST can still do.', {
  account: s.text('Account ID.'),
  eabKey: s.text('ID of the EAB key that it enrolled with.'),
  canRenew: s.flag('True if it can renew with a valid certificate, or enroll again.'),
  canEnrollOthers: s.flag('True if its EAB key is shared, and can still enroll other names.'),
  hasCompromisedKey: s.optional(s.flag('True if the key of this certificate is compromised.')),
});

/** Whether the holder can come back. Operators who are restricted to some CAs get only `enrollment`. */
export const ENROLLED = {
  enrollment: ENROLLMENT,
  device: s.optional(DEVICE),
  workload: s.optional(WORKLOAD_ACCESS),
  person: s.optional(WORKLOAD_ACCESS),
};

const ACCOUNT = {
  id: s.text('Account ID: the last part of the account URL.'),
  state: s.choice(ACCOUNT_STATES, 'Account state.'),
  contact: s.texts("Contacts that the client registered, or a person's addresses."),
  createdMs: s.time('Creation time'),
  binding: s.nullable(s.text('ID of the EAB key that the account registered with.')),
  enrollment: ENROLLMENT,
  workload: WORKLOAD,
  person: PERSON,
  ...CLIENT,
};

export const ACCOUNT_PAGE = s.page(s.object('Account', 'An ACME account.', ACCOUNT));

export const ACCOUNT_DETAILS = s.object('AccountDetails', 'An ACME account.', {
  ...ACCOUNT,
  ...ENROLLED,
  thumbprint: s.text('Account key thumbprint (RFC 7638), in base64url, or `none` without ACME.'),
  certificates: s.integer('Number of currently valid certificates.'),
});

export const DEACTIVATED_ACCOUNT = s.object('DeactivatedAccount', 'The account is inactive.', {
  account: s.text('Account ID.'),
  status: s.choice(['deactivated', 'revoked'], 'Account state.'),
  changed: s.flag('False if the account was already inactive.'),
  ...ENROLLED,
});

const KID = s.text('Key ID.');
const USED_BY = s.nullable(s.text('ID of the account that registered with this single-use key.'));
const GRANTS = s.texts(
  'Names that its accounts get without a challenge, unless the key is revoked.',
);
const PROFILE = s.nullable(s.text('Profile imposed on its accounts.'));

export const EAB_KEY_PAGE = s.page(
  s.object('EabKey', 'An EAB key, without its HMAC key.', {
    kid: KID,
    state: s.choice(
      ['free', 'used', 'shared', 'disabled', 'revoked'],
      "`free`: single-use and not used yet. `shared`: any number of accounts can use it. `disabled`: the nodes' config files disagree about it.",
    ),
    account: USED_BY,
    accounts: s.integer('Number of accounts that registered with the key.'),
    grants: GRANTS,
    profile: PROFILE,
    createdMs: s.nullable(s.time('Creation time')),
    createdBy: s.optional(s.text('The operator who created the key, if recorded.')),
  }),
);

const GRANT_WARNING = s.object('GrantWarning', 'Grants that have no effect.', {
  message: s.text('Why, worded for people.'),
  fix: s.text('What to do.'),
});

export const NEW_EAB_KEY = s.object('NewEabKey', 'The new EAB key.', {
  kid: KID,
  state: s.choice(['free', 'shared'], '`free`: single-use. `shared`: any number of accounts.'),
  grants: GRANTS,
  profile: PROFILE,
  secret: s.text('HMAC key, in base64url. It cannot be retrieved later.'),
  certbotCommand: s.text('A shell command that gets a certificate for `NAME`.'),
  warnings: s.optional(s.list(GRANT_WARNING, 'Set if no CA can certify some of the grants.')),
});

export const REVOKED_EAB_KEY = s.object('RevokedEabKey', 'The EAB key is revoked.', {
  kid: KID,
  status: s.choice(['revoked'], 'Key state.'),
  usedBy: USED_BY,
  changed: s.flag('False if the key was already revoked.'),
  hasDevices: s.optional(s.flag('True if devices enrolled with it, and can no longer renew.')),
});

export const REQUESTER = s.object(
  'Requester',
  'The account that ordered. Operators who are restricted to some CAs do not get it.',
  {
    contact: s.texts('Contact URLs.'),
    binding: s.nullable(s.text('ID of the EAB key that the account registered with.')),
  },
);
