// The table of all admin API routes, each with its minimum role, parameters and handler. The docs,
// the role tests and the listener are all derived from it. Invariant: no two routes match the same
// request.

import { ACCOUNT_ROUTES } from './accounts.ts';
import { AUDIT_ROUTES } from './audit.ts';
import { AUTHORITY_ROUTES } from './authorities.ts';
import { CA_ROUTES } from './ca.ts';
import { CERTIFICATE_ROUTES } from './certificates.ts';
import { CLUSTER_ROUTES } from './cluster.ts';
import { LOG_ROUTES } from './log.ts';
import { MAIL_ROUTES } from './mail.ts';
import { MANUAL_ROUTES } from './manual.ts';
import { descriptionRoutes } from './openapi.ts';
import { OPERATOR_ROUTES } from './operators.ts';
import { ORDER_ROUTES } from './orders.ts';
import { RECALL_ROUTES } from './recalls.ts';
import type { Route } from './route.ts';
import { SERVER_ROUTES } from './server.ts';
import { SESSION_ROUTES } from './sessions.ts';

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
