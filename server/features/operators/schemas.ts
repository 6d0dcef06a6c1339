// Response schemas for operators and their sessions.

import { ROLES } from '../../../core/lib/role.ts';
import * as s from '../../api/schema.ts';

export type Operator = s.Infer<typeof OPERATOR>;

const ID = s.text('Operator ID.');
const NAME = s.text('Operator name.');
const CAS = s.nullable(
  s.texts('The CAs that the operator is restricted to. Null if unrestricted.'),
);
const TOKEN = s.text('The new token. It cannot be retrieved later.');

const LAST_LOGIN = s.object('LastLogin', 'What the identity provider said at the last login.', {
  atMs: s.time('Time of the login'),
  clientId: s.text("Akamu's client ID at the provider."),
  subject: s.text('The `sub` claim.'),
  isPairwise: s.flag('True if the provider gives each client another subject.'),
  stableId: s.optional(s.text("Entra ID's `oid` claim, which is the same for every client.")),
  address: s.optional(s.text('The verified email address, or else the `upn` claim.')),
  claim: s.text('The claim that decided the role.'),
  values: s.texts('Its values that gave the role. Empty if the login was denied.'),
  needsUserInfo: s.optional(s.flag('True if the ID token alone did not give the role.')),
});

const MEMBERS = {
  id: ID,
  name: NAME,
  role: s.choice([...ROLES, 'unknown'], '`unknown`: a role from a newer version of Akamu.'),
  cas: CAS,
  status: s.choice(['active', 'disabled', 'deleted'], 'Operator state.'),
  createdMs: s.nullable(s.time('Creation time')),
  createdBy: s.nullable(s.text('Who created the operator.')),
  hasCertificate: s.flag('True if a client certificate is registered for mTLS.'),
  certificateFingerprint: s.nullable(s.text('SHA-256 fingerprint of that certificate, in hex.')),
  tokenExpiresMs: s.nullable(s.time('Expiry of the token, if it has one')),
  isLocked: s.optional(
    s.flag('In a list: true if a restore has locked the operator out until they get a new token.'),
  ),
  ssoIssuer: s.optional(s.text('The identity provider, if the operator uses single sign-on.')),
  lastLogin: s.optional(LAST_LOGIN),
  hasLostRole: s.optional(
    s.flag('In a list: true if the last login was denied, or no longer gives the role.'),
  ),
};

export const OPERATOR = s.object('Operator', 'An operator.', MEMBERS);

export const OPERATORS = s.object('Operators', 'All operators.', {
  operators: s.list(OPERATOR, 'Operators, sorted by name.'),
});

export const OPERATOR_WITH_TOKEN = s.object(
  'OperatorWithToken',
  'The operator and their new token.',
  { ...MEMBERS, token: TOKEN },
);

export const DISABLED_OPERATOR = s.object('DisabledOperator', 'The operator is disabled.', {
  ...MEMBERS,
  changed: s.flag('False if the operator was already disabled.'),
});

const IDENTITY = { name: NAME, role: s.choice(ROLES, 'Role.'), cas: CAS };

export const CALLER = s.object('Caller', 'The authenticated caller.', {
  id: s.nullable(ID, "Operator ID. Null for local access on the node's host."),
  ...IDENTITY,
});

export const LOGIN = s.object('Login', 'Logged in. The response sets the session cookie.', {
  id: ID,
  ...IDENTITY,
  token: s.optional(s.text("The first administrator's token. Only with `first`.")),
});

export const LOGOUT = s.object('Logout', 'Logged out.', { ended: s.flag('Always true.') });
