// Why clients were refused, in the log at the level "debug": whoever is told of a client that gets no
// certificate looks here for what the client has kept to itself.
// Invariant: what clients have sent is a value, and no line of the log. Never here: counting (meter.ts).

import type { WebResponse } from '../../core/contract/effect.ts';
import { isJsonObject, parseJson } from '../../core/lib/json.ts';
import type { Log } from '../../io/log.ts';

/** A line for an answer that is a problem document (RFC 7807), also when another node gave it. */
export function tellRefusal(log: Log, target: string, { status, body }: WebResponse): void {
  if (status < 400 || typeof body !== 'string') return;
  const problem = parseJson(body);
  if (!isJsonObject(problem)) return;
  const { type, detail } = problem;
  if (typeof type !== 'string' || typeof detail !== 'string') return;
  log.debug('acme', 'request rejected', { path: target, problem: type.split(':').at(-1)!, detail });
}
