// Response schemas for operators and their sessions.

import { ROLES } from '../../../core/features/operators/role.ts';
import {
  choice,
  flag,
  list,
  nullable,
  object,
  optional,
  type Schema,
  text,
  texts,
  time,
} from '../../api/schema.ts';

const ID = text('Operator ID.');
const NAME = text('Operator name.');
const CAS = nullable(texts('The CAs that the operator is restricted to. Null if unrestricted.'));
const TOKEN = text('The new token. It cannot be retrieved later.');

const MEMBERS = {
  id: ID,
  name: NAME,
  role: choice([...ROLES, 'unknown'], '`unknown`: a role from a newer version of Akamu.'),
  cas: CAS,
  status: choice(['active', 'disabled', 'deleted'], 'Operator state.'),
  createdMs: nullable(time('Creation time')),
  createdBy: nullable(text('Who created the operator.')),
  hasCertificate: flag('True if a client certificate is registered for mTLS.'),
};

export const OPERATOR: Schema = object('Operator', 'An operator.', MEMBERS);

export const OPERATORS: Schema = object('Operators', 'All operators.', {
  operators: list(OPERATOR, 'Operators, sorted by name.'),
});

export const OPERATOR_WITH_TOKEN: Schema = object(
  'OperatorWithToken',
  'The operator and their new token.',
  { ...MEMBERS, token: TOKEN },
);

export const DISABLED_OPERATOR: Schema = object('DisabledOperator', 'The operator is disabled.', {
  ...MEMBERS,
  changed: flag('False if the operator was already disabled.'),
});

const IDENTITY = { name: NAME, role: choice(ROLES, 'Role.'), cas: CAS };

export const CALLER: Schema = object('Caller', 'The authenticated caller.', {
  id: nullable(ID, "Operator ID. Null for local access on the node's host."),
  ...IDENTITY,
});

export const LOGIN: Schema = object('Login', 'Logged in. The response sets the session cookie.', {
  id: ID,
  ...IDENTITY,
  token: optional(text("The first administrator's token. Only with `first`.")),
});

export const LOGOUT: Schema = object('Logout', 'Logged out.', { ended: flag('Always true.') });
