// Response schemas for orders, their authorizations, and email challenge replies.

import {
  choice,
  flag,
  list,
  type Members,
  map,
  nullable,
  object,
  optional,
  page,
  type Schema,
  text,
  texts,
  time,
} from '../../../../api/schema.ts';
import type { AuthorizationItem, OrderDetails, OrderItem } from '../../queries/orders.ts';
import type { Failure } from '../../queries/problems.ts';
import type { WithRequester } from '../../queries/requesters.ts';
import { ORDER_STATES } from '../../queries/states.ts';
import { REQUESTER } from './accounts.ts';

const FAILURE = object<Failure>('Failure', 'Why an order or a validation failed.', {
  type: text('ACME problem type without the URN prefix, such as `connection`.'),
  words: text('Short explanation of the problem type.'),
  detail: text('The error message that the client received.'),
});

const ORDER: Members<WithRequester<OrderItem>> = {
  id: text('Order ID.'),
  names: texts('Requested identifiers.'),
  state: choice(ORDER_STATES, 'Order state.'),
  account: text('Account ID.'),
  requester: optional(REQUESTER),
  createdMs: time('Creation time'),
  expiresMs: time('Expiry of the order'),
  profile: optional(text('The profile that the client requested, if any.')),
  certificate: nullable(text('Serial number of the issued certificate.')),
  failure: nullable(FAILURE, 'Why the order is invalid, if known.'),
};

const AUTHORIZATION = object<AuthorizationItem>('Authorization', 'An ACME authorization.', {
  id: text('Authorization ID.'),
  name: text('The identifier to validate.'),
  state: choice(
    ['pending', 'valid', 'invalid', 'deactivated', 'expired', 'revoked'],
    'Authorization state.',
  ),
  challenges: map(
    choice(['pending', 'processing', 'valid', 'invalid'], 'Challenge state.'),
    'The offered challenges, by type.',
  ),
  failure: nullable(FAILURE, 'The last validation error.'),
});

export const ORDER_PAGE: Schema = page(object('Order', 'An ACME order.', ORDER));

export const ORDER_DETAILS: Schema = object<WithRequester<OrderDetails>>(
  'OrderDetails',
  'An ACME order.',
  {
    ...ORDER,
    authorizations: list(AUTHORIZATION, 'One authorization per identifier.'),
  },
);

export const MAIL_REPLY_RESULT: Schema = object('MailReplyResult', 'The email was processed.', {
  proven: flag('True if the email address is now validated.'),
  detail: text('Explanation of the result.'),
});
