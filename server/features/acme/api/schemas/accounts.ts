// Response schemas for ACME accounts and EAB keys.

import {
  choice,
  flag,
  integer,
  type Members,
  nullable,
  object,
  page,
  type Schema,
  text,
  texts,
  time,
} from '../../../../api/schema.ts';
import type { AccountDetails, AccountItem } from '../../queries/accounts.ts';
import { BINDING_STATES, type BindingItem } from '../../queries/eab-keys.ts';
import type { Requester } from '../../queries/requesters.ts';
import { ACCOUNT_STATES } from '../../queries/states.ts';

const ACCOUNT: Members<AccountItem> = {
  id: text('Account ID: the last part of the account URL.'),
  state: choice(ACCOUNT_STATES, 'Account state.'),
  contact: texts('Contacts that the client registered.'),
  createdMs: time('Creation time'),
  binding: nullable(text('ID of the EAB key that the account registered with.')),
};

export const ACCOUNT_PAGE: Schema = page(object('Account', 'An ACME account.', ACCOUNT));

export const ACCOUNT_DETAILS: Schema = object<AccountDetails>(
  'AccountDetails',
  'An ACME account.',
  {
    ...ACCOUNT,
    thumbprint: text('Account key thumbprint (RFC 7638), in base64url.'),
    certificates: integer('Number of currently valid certificates.'),
  },
);

export const DEACTIVATED_ACCOUNT: Schema = object(
  'DeactivatedAccount',
  'The account is inactive.',
  {
    account: text('Account ID.'),
    status: choice(['deactivated', 'revoked'], 'Account state.'),
    changed: flag('False if the account was already inactive.'),
  },
);

const KID = text('Key ID.');
const USED_BY = nullable(text('ID of the account that registered with this single-use key.'));
const GRANTS = texts('Names that its accounts get without a challenge, unless the key is revoked.');
const PROFILE = nullable(text('Profile imposed on its accounts.'));

export const EAB_KEY_PAGE: Schema = page(
  object<BindingItem>('EabKey', 'An EAB key, without its HMAC key.', {
    kid: KID,
    state: choice(
      BINDING_STATES,
      "`free`: single-use and not used yet. `shared`: any number of accounts can use it. `disabled`: the nodes' config files disagree about it.",
    ),
    account: USED_BY,
    grants: GRANTS,
    profile: PROFILE,
    createdMs: nullable(time('Creation time')),
  }),
);

export const NEW_EAB_KEY: Schema = object('NewEabKey', 'The new EAB key.', {
  kid: KID,
  state: choice(['free', 'shared'], '`free`: single-use. `shared`: any number of accounts.'),
  grants: GRANTS,
  profile: PROFILE,
  secret: text('HMAC key, in base64url. It cannot be retrieved later.'),
});

export const REVOKED_EAB_KEY: Schema = object('RevokedEabKey', 'The EAB key is revoked.', {
  kid: KID,
  status: choice(['revoked'], 'Key state.'),
  usedBy: USED_BY,
  changed: flag('False if the key was already revoked.'),
});

export const REQUESTER: Schema = object<Requester>(
  'Requester',
  'The account that ordered. Operators who are restricted to some CAs do not get it.',
  {
    contact: texts('Contact URLs.'),
    binding: nullable(text('ID of the EAB key that the account registered with.')),
  },
);
