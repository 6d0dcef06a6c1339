// Finds the admin routes that match a request's path.

import type { Route } from './route.ts';

/** The routes that match a path, with their parameters. Empty if it is not an API path. */
export function routesAt(routes: readonly Route[], path: string): readonly Found[] {
  const segments = path.split('/');
  return routes.flatMap((route) => {
    const parts = route.path.split('/');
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

function paramsOf(
  parts: readonly string[],
  segments: readonly string[],
): ReadonlyMap<string, string> {
  const named = parts.flatMap((part, i): [string, string][] => {
    return part.startsWith('{') ? [[part.slice(1, -1), segments[i]!]] : [];
  });
  return new Map(named);
}
