// The audit events of operators and their sessions.

import { type By, clientEvent, defineEvents, event } from '../../lib/event.ts';
import type { Role } from '../../lib/role.ts';
import type { Sender } from '../../lib/sender.ts';
import { auditor } from '../audit/trail.ts';

type Operator = { operator: string; id: string };
type Rights = { role: Role; cas: string | undefined };
/** How long a token is valid, if it expires. */
type Lifetime = { days?: number | undefined };
/** Similar events that rate limiting left out since the last one. */
type Suppressed = { suppressed: number | undefined };

export const operatorEvent = defineEvents({
  'operator-created': event<Operator & Rights & Lifetime & By>(
    'info',
    'operator: operator created',
  ),
  'operator-role-changed': event<Operator & Rights & By>(
    'info',
    'operator: role of an operator changed',
    'operator role changed',
  ),
  'operator-token-replaced': event<Operator & Lifetime & By>(
    'info',
    'operator: operator has a new token',
    'operator token replaced',
  ),
  'operator-certificate-changed': event<Operator & By>(
    'info',
    'operator: certificate of an operator changed',
    'operator certificate changed',
  ),
  'operator-disabled': event<Operator & By>('info', 'operator: operator disabled'),
  'operator-deleted': event<Operator & By>('info', 'operator: operator deleted'),
  'logged-out': clientEvent<Operator & By>('info', 'operator: logged out'),
  // The server reports the rest. They change nothing in the database.
  'logged-in': event<Operator & Sender & Suppressed>('info', 'operator: logged in'),
  // Anyone can fail to log in, and any operator can log out as often as they like.
  'login-failed': clientEvent<
    { operator: string | undefined; reason: string } & Sender & Suppressed
  >('warn', 'operator: login failed'),
  'bootstrap-certificate-written': event<{ operator: string; file: string }>(
    'info',
    'operator: the first administrator has a certificate',
    'first admin certificate created',
  ),
  'bootstrap-certificate-failed': event<{ reason: string }>(
    'error',
    'operator: the first administrator has no certificate',
    'cannot create first admin certificate',
  ),
});

export const audit = auditor(operatorEvent);
