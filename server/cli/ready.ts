// `akamu ready`: whether the running server can serve clients now, for health checks and people.
// With `--wait`, also whether it has taken up its share of the cluster's fault tolerance.
// Invariant: exit code 0 only when the server itself reports that it is ready.

import { setTimeout as sleep } from 'node:timers/promises';
import { type Explained, type Explanation, withDetails } from '../../core/lib/explanation.ts';
import { printable } from '../../io/printable.ts';
import { wrapProse } from '../../io/problem-text.ts';
import { decodeExplanation, EXPLANATION_HEADER } from '../http/explanation.ts';
import { MAINTENANCE_HEALTH } from '../http/health.ts';
import { AdminFailure, type AdminServer, callAdmin } from './admin-client.ts';
import type { Context, OptionValues } from './command.ts';
import { withStatusLine } from './progress.ts';
import { findServer, show, warn } from './server-command.ts';

const POLL_MS = 500;
/** How long `--wait` waits for a server that is not downloading. */
const TIMEOUT_MS = 60_000;
/** A line that wraps cannot be erased. */
const MAX_COLUMNS = 79;

interface Readiness {
  readonly state: 'ready' | 'downloading' | 'unready';
  readonly text: string;
  /** The parts of the error or warning in `text`, if they are known. */
  readonly explanation?: Explanation;
}

export async function showReadiness(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const readiness = await (values.has('wait')
    ? withStatusLine(context, (draw) => pollReadiness(server, draw))
    : fetchReadiness(server, '/readyz'));
  const { state, explanation } = readiness;
  const [verdict = '', ...details] = linesOf(readiness);
  const isReady = state === 'ready';
  show(values, context, { ready: isReady, state, message: verdict, details }, () =>
    isReady ? `${verdict}\n` : '',
  );
  if (!isReady) {
    const lines = details.flatMap((line) => wrapProse(line, context.widths?.stderr, '  '));
    throw new AdminFailure(withDetails(explanation ?? verdict, ...lines));
  }
  for (const warning of readinessWarnings(readiness)) warn(context, warning);
}

/** For a node that is ready. */
export function readinessWarnings(readiness: Readiness): readonly Explained[] {
  return readiness.explanation ? [readiness.explanation] : linesOf(readiness).slice(1);
}

function linesOf({ text }: Readiness): readonly string[] {
  return text.split('\n').map((line) => line.trim());
}

/** A download postpones the timeout for up to `downloadMs`. */
export async function pollReadiness(
  server: AdminServer,
  draw: (line: string) => void,
  timeoutMs: number = TIMEOUT_MS,
  downloadMs: number = Infinity,
): Promise<Readiness> {
  const beganMs = performance.now();
  for (let sinceMs = beganMs; ; await sleep(POLL_MS)) {
    const readiness = await fetchReadiness(server, MAINTENANCE_HEALTH);
    const nowMs = performance.now();
    if (readiness.state === 'downloading' && nowMs - beganMs < downloadMs) sinceMs = nowMs;
    else if (readiness.state === 'ready' || nowMs - sinceMs >= timeoutMs) return readiness;
    draw(readiness.text.split('\n')[0]!.slice(0, MAX_COLUMNS));
  }
}

/** Rejects on an error that waiting cannot fix. */
async function fetchReadiness(server: AdminServer, path: string): Promise<Readiness> {
  try {
    const { status, headers, text: body } = await callAdmin(server, 'GET', path);
    const text = body
      .trim()
      .split('\n')
      .map((line) => printable(line))
      .join('\n  ');
    const explanation = decodeExplanation(headers[EXPLANATION_HEADER.toLowerCase()]);
    const message = { text, ...(explanation && { explanation }) };
    if (status === 200 || headers['akamu-degraded'] === 'true')
      return { state: 'ready', ...message };
    if (status < 500)
      throw new AdminFailure({
        problem: `HTTP status ${status}`,
        fix: 'check [admin] listen_addr',
        details: [`  ${text}`],
      });
    return {
      state: headers['akamu-downloading'] === 'true' ? 'downloading' : 'unready',
      ...message,
    };
  } catch (error) {
    if (!(error instanceof AdminFailure && error.isTransient)) throw error;
    return { state: 'unready', text: error.message, explanation: error };
  }
}
