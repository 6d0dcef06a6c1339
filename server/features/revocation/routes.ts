// Admin routes for recalls, which have certificates renewed now and revoked later. Invariant: a
// recall covers exactly the serial numbers listed. Never here: revocation, which the node with the
// jobs lease performs (server/features/revocation/recall-job.ts).

import { setTimeout as sleep } from 'node:timers/promises';
import { RECALL_PAGE } from '../../../core/features/revocation/recall.ts';
import { done, type Result, refusal } from '../../../core/runtime/result.ts';
import { type RouteRequest, route } from '../../api/route.ts';
import { found, parseTimeParameter } from '../../api/search.ts';
import { optionalFlag, optionalText } from '../../api/shape.ts';
import { type Cursor, findRecalls, isRecall, recalledAfter } from './queries.ts';
import { ENDED_RECALL, RECALLS, STARTED_RECALL } from './schemas.ts';

export const RECALL_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/recalls',
    minRole: 'auditor',
    description: 'List recalls (forced renewals) and their progress, newest first.',
    returns: RECALLS,
    run: async ({ server }) => found(findRecalls(server.reader, Date.now())),
  }),
  route({
    method: 'POST',
    path: '/admin/recalls/{recall}',
    minRole: 'ca_operations',
    description:
      'Start or extend a recall: tell clients to renew certificates now, and optionally revoke them later.',
    returns: STARTED_RECALL,
    body: {
      serials: {
        type: 'texts',
        max: RECALL_PAGE,
        example: ['0a1b'],
        doc: 'Full serial numbers, in lowercase hex.',
      },
      reason: {
        type: 'integer',
        optional: true,
        example: 4,
        doc: 'Revocation reason code from RFC 5280 §5.3.1 (default: 4, superseded).',
      },
      explanation: optionalText(
        'https://intranet.example.com/incident',
        'URL of a page that explains the recall. ACME clients show it to their users.',
      ),
      revokeAt: optionalText(
        '2027-01-31T12:00Z',
        'Revoke the certificates at this UTC date or time, even if not yet replaced (default: never).',
      ),
      revokeReplaced: optionalFlag(true, 'Revoke each certificate an hour after it is replaced.'),
    },
    run: async ({ node, params, body }) => {
      const { serials, reason = 4, explanation, revokeAt, revokeReplaced } = body;
      const revokeMs = parseTimeParameter('revokeAt', revokeAt);
      return node.command({
        kind: 'recall',
        recall: params.recall,
        serials,
        reason,
        ...(explanation !== undefined && { explanationUrl: explanation }),
        ...(revokeMs !== undefined && { revokeMs }),
        ...(revokeReplaced && { revokesReplaced: true }),
        ...(node.cluster && { skewedPeers: node.cluster.calls.skewedPeers }),
      });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/recalls/{recall}/end',
    syncsFirst: true,
    minRole: 'ca_operations',
    description: 'End a recall. Certificates that have not been revoked yet stay valid.',
    returns: ENDED_RECALL,
    run: end,
  }),
];

const UNKNOWN = refusal('not_found', 'recall not found', {
  fix: 'check the name with',
  command: 'akamu recall list',
});
/** How long a request to end a recall waits. The rest is finished in the background. */
const TIMEOUT_MS = 2_000;
/** The pause after each page, as a multiple of its duration, to leave time for clients. */
const PAUSES = 1;

/** The outcome of one run of `endFrom`. `next` is where to resume. */
interface Ended {
  readonly answer: Result | undefined;
  readonly changed: number;
  readonly next?: Cursor | undefined;
}

async function end(request: RouteRequest<'recall'>): Promise<Result | undefined> {
  const { recall } = request.params;
  if (!(await isRecall(request.server.reader, recall))) return UNKNOWN;
  const { answer, changed, next } = await endFrom(request, undefined, TIMEOUT_MS);
  if (!answer?.ok) return answer;
  // If this fails or the node dies, the recall job finishes the work (server/features/revocation/recall-job.ts).
  if (next !== undefined) void endFrom(request, next).catch(() => {});
  return done({ recall, changed, ...(next && { isEnding: true }) });
}

/** The first page ends the recall: none of its certificates is revoked after that. */
async function endFrom(
  { node, params: { recall }, server: { reader } }: RouteRequest<'recall'>,
  from: Cursor | undefined,
  timeoutMs = Number.POSITIVE_INFINITY,
): Promise<Ended> {
  const endMs = performance.now() + timeoutMs;
  let changed = 0;
  for (let cursor = from; ;) {
    const startedMs = performance.now();
    const { records, next } = await recalledAfter(reader, cursor, Date.now(), recall);
    const serials = records.map(({ id }) => id);
    const endsRecall = cursor === undefined && ({ isWhole: true } as const);
    const answer = await node.command({ kind: 'end-recall', recall, serials, ...endsRecall });
    if (!answer?.ok) return { answer, changed };
    changed += answer.value.changed;
    if (next === undefined || performance.now() >= endMs) return { answer, changed, next };
    cursor = next;
    if (from !== undefined) await sleep(PAUSES * (performance.now() - startedMs));
  }
}
