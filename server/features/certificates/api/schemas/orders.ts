// Response schemas for orders and their authorizations.

import * as s from '../../../../api/schema.ts';
import { ORDER_STATES } from '../../queries/states.ts';
import { CLIENT, REQUESTER } from './accounts.ts';

export const FAILURE = s.object('Failure', 'Why an order or a validation failed.', {
  type: s.text('ACME problem type without the URN prefix, such as `connection`.'),
  words: s.text('Short explanation of the problem type.'),
  detail: s.text('The error message that the client received.'),
});

const ORDER = {
  id: s.text('Order ID.'),
  names: s.texts('Requested identifiers.'),
  state: s.choice(ORDER_STATES, 'Order state.'),
  account: s.text('Account ID.'),
  requester: s.optional(REQUESTER),
  ...CLIENT,
  createdMs: s.time('Creation time'),
  expiresMs: s.time('Expiry of the order'),
  profile: s.optional(s.text('The profile that the client requested, if any.')),
  certificate: s.nullable(s.text('Serial number of the issued certificate.')),
  failure: s.nullable(FAILURE, 'Why the order is invalid, or was refused while `ready`, if known.'),
};

export const AUTHORIZATION_ITEM = s.object('Authorization', 'An ACME authorization.', {
  id: s.text('Authorization ID.'),
  name: s.text('The identifier to validate.'),
  state: s.choice(
    ['pending', 'valid', 'invalid', 'deactivated', 'expired', 'revoked'],
    'Authorization state.',
  ),
  challenges: s.map(
    s.choice(['pending', 'processing', 'valid', 'invalid'], 'Challenge state.'),
    'The offered challenges, by type.',
  ),
  failure: s.nullable(FAILURE, 'The last validation error.'),
});

export const ORDER_PAGE = s.page(s.object('Order', 'An ACME order.', ORDER));

export const ORDER_DETAILS = s.object('OrderDetails', 'An ACME order.', {
  ...ORDER,
  authorizations: s.list(AUTHORIZATION_ITEM, 'One authorization per identifier.'),
});
