// The table of all admin API routes, each with its minimum role, parameters and handler. The docs,
// the role tests and the listener are all derived from it. Invariant: no two routes match the same
// request.

import { ACCOUNT_ROUTES } from '../features/acme/api/accounts.ts';
import { CERTIFICATE_ROUTES } from '../features/acme/api/certificates.ts';
import { MAIL_ROUTES } from '../features/acme/api/mail.ts';
import { MANUAL_ROUTES } from '../features/acme/api/manual.ts';
import { ORDER_ROUTES } from '../features/acme/api/orders.ts';
import { AUDIT_ROUTES } from '../features/audit/routes.ts';
import { AUTHORITY_ROUTES } from '../features/ca/api/authorities.ts';
import { CA_ROUTES } from '../features/ca/api/files.ts';
import { CLUSTER_ROUTES } from '../features/cluster/routes.ts';
import { LOG_ROUTES } from '../features/issuance-log/routes.ts';
import { OPERATOR_ROUTES } from '../features/operators/routes.ts';
import { SESSION_ROUTES } from '../features/operators/session-routes.ts';
import { RECALL_ROUTES } from '../features/revocation/routes.ts';
import { descriptionRoutes } from './openapi.ts';
import type { Route } from './route.ts';
import { SERVER_ROUTES } from './server.ts';

export const ROUTES: readonly Route[] = [
  ...SESSION_ROUTES,
  ...OPERATOR_ROUTES,
  ...SERVER_ROUTES,
  ...CERTIFICATE_ROUTES,
  ...MANUAL_ROUTES,
  ...RECALL_ROUTES,
  ...ACCOUNT_ROUTES,
  ...ORDER_ROUTES,
  ...MAIL_ROUTES,
  ...AUTHORITY_ROUTES,
  ...CA_ROUTES,
  ...CLUSTER_ROUTES,
  ...AUDIT_ROUTES,
  ...LOG_ROUTES,
  ...descriptionRoutes(() => ROUTES),
];

/** The routes that match a path, with their parameters. Empty if it is not an API path. */
export function routesAt(path: string): readonly Found[] {
  const segments = path.split('/');
  return PATTERNS.flatMap(({ route, parts }) => {
    if (parts.length !== segments.length) return [];
    const isHere = parts.every((part, i) => {
      return part.startsWith('{') ? segments[i] !== '' : part === segments[i];
    });
    return isHere ? [{ route, params: paramsOf(parts, segments) }] : [];
  });
}

export interface Found {
  readonly route: Route;
  /** Still percent-encoded. */
  readonly params: ReadonlyMap<string, string>;
}

const PATTERNS = ROUTES.map((route) => ({ route, parts: route.path.split('/') }));

function paramsOf(
  parts: readonly string[],
  segments: readonly string[],
): ReadonlyMap<string, string> {
  const named = parts.flatMap((part, i): [string, string][] => {
    return part.startsWith('{') ? [[part.slice(1, -1), segments[i]!]] : [];
  });
  return new Map(named);
}
