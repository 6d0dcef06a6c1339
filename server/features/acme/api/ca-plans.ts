// The admin route that says what a change to a CA would do to the certificates that are in use.
// Invariant: it changes nothing, and a count that fails or is slow does not hold up a revocation.

import { isDeepStrictEqual } from 'node:util';
import type { CaRevocation } from '../../../../core/features/ca/records.ts';
import { done } from '../../../../core/runtime/result.ts';
import { StoreError } from '../../../../io/store/store.ts';
import { within } from '../../../../io/timeout.ts';
import { route } from '../../../api/route.ts';
import { BadRequest } from '../../../api/shape.ts';
import { CA_IMPACT } from '../../ca/api/schemas.ts';
import { forecast } from '../../ca/forecast.ts';
import { issuerStandings } from '../../ca/issuers.ts';
import { countUntrusted } from '../queries/untrusted.ts';

declare module '../../../api/route.ts' {
  interface RouteLists {
    caPlan: typeof CA_PLAN_ROUTES;
  }
}

const MAX_CHANGES = 1_000;
/** Less than the command waits for a response. */
const COUNT_TIMEOUT_MS = 10_000;

export const CA_PLAN_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/ca-plans',
    syncsFirst: true,
    minRole: 'administrator',
    description: 'Preview what revoking or withdrawing parts of a CA would do. Changes nothing.',
    returns: CA_IMPACT,
    body: {
      revoke: {
        type: 'texts',
        optional: true,
        max: MAX_CHANGES,
        example: ['kJ3/0a1b/2'],
        doc: "CA certificates, each as its signer's key hash, its serial number and a reason code.",
      },
      withdraw: {
        type: 'texts',
        optional: true,
        max: MAX_CHANGES,
        example: ['default/kJ3'],
        doc: 'IDs of keys, chains and files, from `GET /admin/changes`.',
      },
    },
    run: async ({ server: { authorities, caWatch, config, reader }, body }) => {
      await caWatch.refresh();
      const nowMs = Date.now();
      const revocations = (body.revoke ?? []).map((text) => parseRevocation(text, nowMs));
      const change = { revocations, withdrawals: body.withdraw ?? [] };
      const { issuers, ...rest } = forecast(config(), authorities, caWatch.source, change, nowMs);
      const before = issuerStandings(authorities);
      if (isDeepStrictEqual(issuers, before)) return done({ ...rest, untrusted: 0 });
      const count = countUntrusted(reader, issuers, nowMs, before).catch(unknownCount);
      const untrusted = (await within(COUNT_TIMEOUT_MS, count)) ?? null;
      return done({ ...rest, untrusted });
    },
  }),
];

function parseRevocation(text: string, atMs: number): CaRevocation {
  const [, parent, serial, reason] = /^([\w-]+)\/(-?[0-9a-f]+)\/(\d{1,2})$/.exec(text) ?? [];
  if (parent && serial) return { parent, serial, reason: Number(reason), atMs };
  throw new BadRequest('"revoke" has an invalid entry', 'write each as KEY_HASH/SERIAL/REASON');
}

function unknownCount(error: unknown): null {
  if (error instanceof StoreError) return null;
  throw error;
}
