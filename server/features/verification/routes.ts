// The admin route that says what a change to a CA would do to the certificates that are in use.
// Invariant: it changes nothing, and a count that fails or is slow does not hold up a revocation.

import { isDeepStrictEqual } from 'node:util';
import { MAX_CA_FILE_LENGTH } from '../../../core/features/ca/files.ts';
import type { CaRevocation } from '../../../core/features/ca/records.ts';
import { done } from '../../../core/runtime/result.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { StoreError } from '../../../io/store/store.ts';
import { within } from '../../../io/timeout.ts';
import { route } from '../../api/route.ts';
import { BadRequest, optionalText } from '../../api/shape.ts';
import { warningMembers } from '../../http/explanation.ts';
import { CA_IMPACT } from '../ca/api/schemas.ts';
import { forecast } from '../ca/forecast.ts';
import { type Authorities, issuerStandings } from '../ca/issuers.ts';
import { countUntrusted } from '../certificates/queries/untrusted.ts';
import { explainBreakage, previewBreakage, uncheckable } from './preview.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    caPlan: typeof CA_PLAN_ROUTES;
  }
}

const MAX_CHANGES = 1_000;
const MAX_FILES = 32;
const MAX_BYTES = 1_048_576;
/** Less than the command waits for a response. */
const COUNT_TIMEOUT_MS = 10_000;

export const CA_PLAN_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/ca-plans',
    syncsFirst: true,
    minRole: 'administrator',
    description:
      'Preview what adding, revoking or withdrawing parts of a CA would do. Changes nothing.',
    maxBytes: MAX_BYTES,
    returns: CA_IMPACT,
    body: {
      ca: optionalText('default', 'The CA that `add` is for.'),
      add: {
        type: 'texts',
        optional: true,
        max: MAX_FILES,
        maxLength: MAX_CA_FILE_LENGTH,
        example: ['-----BEGIN CERTIFICATE-----…'],
        doc: 'Files in PEM format, as for `POST /admin/ca/{ca}/files`.',
      },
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
      const { ca = '', add = [], withdraw: withdrawals = [] } = body;
      if (add.length > 0 && !authorities.has(ca)) {
        throw new BadRequest('"add" needs the ID of a configured CA', 'send it as "ca"');
      }
      const files = add.map((pem, index) => ({ ca, pem, atMs: nowMs + index }));
      const change = { files, revocations, withdrawals };
      const before = new Map(authorities);
      const { after, ...rest } = forecast(config(), before, caWatch.source, change, nowMs);
      const [untrusted = null, breakage = uncheckable('the search timed out')] = await Promise.all([
        within(COUNT_TIMEOUT_MS, countNewlyUntrusted(reader, before, after, nowMs)),
        within(
          COUNT_TIMEOUT_MS,
          previewBreakage(reader, { config: config(), before, after }, nowMs),
        ),
      ]);
      return done({ ...rest, untrusted, ...warningMembers(breakage.map(explainBreakage)) });
    },
  }),
];

function parseRevocation(text: string, atMs: number): CaRevocation {
  const [, parent, serial, reason] = /^([\w-]+)\/(-?[0-9a-f]+)\/(\d{1,2})$/.exec(text) ?? [];
  if (parent && serial) return { parent, serial, reason: Number(reason), atMs };
  throw new BadRequest('"revoke" has an invalid entry', 'write each as KEY_HASH/SERIAL/REASON');
}

/** Null if the database fails. */
async function countNewlyUntrusted(
  reader: Reader,
  before: Authorities,
  after: Authorities,
  nowMs: number,
): Promise<number | null> {
  const earlier = issuerStandings(before);
  const later = issuerStandings(after);
  if (isDeepStrictEqual(earlier, later)) return 0;
  return countUntrusted(reader, later, nowMs, earlier).catch((error: unknown) => {
    if (error instanceof StoreError) return null;
    throw error;
  });
}
