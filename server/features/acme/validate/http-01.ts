// The http-01 challenge (RFC 8555 §8.3; RFC 8738 §4 for IP addresses). Invariant: validation needs
// a 200 response whose body, ignoring trailing whitespace, is the key authorization. A body reached
// by a redirect is never quoted, since it may come from a network that the client cannot access.
// Never here: certificate checks.

import type { ValidationRequest } from '../../../../core/features/acme/contract/validation.ts';
import { canonicalIp } from '../../../../core/lib/names/ip-address.ts';
import type { Attempt } from './attempt.ts';
import { type Connection, connectTo, connectWithTls, type ProbeTools } from './connect.ts';
import { failed, ProbeFailure, quoted } from './failure.ts';
import { getOnce, type HttpAnswer } from './http-response.ts';
import {
  challengeTarget,
  type HttpPorts,
  type HttpTarget,
  redirectTarget,
  urlOf,
} from './http-target.ts';
import { invisibleDifference } from './invisible-characters.ts';

export interface Http01Tools extends ProbeTools {
  readonly ports: HttpPorts;
}

interface Reply {
  readonly answer: HttpAnswer;
  readonly target: HttpTarget;
  readonly peer: string;
}

const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** Resolves if the client has proved control; otherwise rejects with a ProbeFailure. */
export async function probeHttp01(
  tools: Http01Tools,
  attempt: Attempt,
  request: ValidationRequest,
): Promise<void> {
  const { identifier, token, keyAuthorization } = request;
  let target = challengeTarget(identifier.value, token, tools.ports);
  const visited: string[] = [];
  for (;;) {
    const reply = await fetchOnce(tools, attempt, target);
    visited.push(urlOf(target));
    if (!REDIRECTS.has(reply.answer.status)) {
      return checkAnswer(reply, keyAuthorization, visited.length > 1);
    }
    target = nextTarget(tools, reply, identifier.type === 'ip');
    if (visited.includes(urlOf(target))) {
      throw failed('connection', `redirect loop at ${urlOf(target)}`);
    }
    if (visited.length > tools.limits.redirects) {
      throw failed('connection', `more than ${tools.limits.redirects} redirects`);
    }
  }
}

function nextTarget(tools: Http01Tools, reply: Reply, mayBeAddress: boolean): HttpTarget {
  const { status, location } = reply.answer;
  if (location === undefined) throw incorrect(reply, `status ${status} without a Location`);
  const rules = { ports: tools.ports, mayBeAddress, urlCharacters: tools.limits.urlCharacters };
  return redirectTarget(location, reply.target, rules);
}

function checkAnswer(reply: Reply, keyAuthorization: string, redirected: boolean): void {
  const { status, body, truncated } = reply.answer;
  if (status !== 200) throw incorrect(reply, `expected status 200, got ${status}`);
  // §8.3: trailing white space is ignored; anything else must match byte for byte.
  if (!truncated && body.toString('latin1').trimEnd() === keyAuthorization) return;
  const invisible = truncated ? undefined : invisibleDifference(body, keyAuthorization);
  if (invisible !== undefined) throw incorrect(reply, `the key authorization ${invisible}`);
  const size = truncated ? `more than ${body.length} bytes` : `${body.length} bytes`;
  const got = redirected ? size : `${size} starting with ${quoted(body)}`;
  const wanted = `expected the key authorization ${quoted(keyAuthorization, 200)}`;
  throw incorrect(reply, `${wanted}, got ${got}`);
}

function incorrect({ target, peer }: Reply, detail: string): ProbeFailure {
  return failed('incorrectResponse', `${urlOf(target)} [${peer}]: ${detail}`);
}

async function fetchOnce(tools: Http01Tools, attempt: Attempt, target: HttpTarget): Promise<Reply> {
  try {
    const { socket, peer } = await connect(tools, attempt, target);
    attempt.begin('connection', `waiting for a response from ${urlOf(target)} [${peer}]`);
    const answer = await getOnce(socket, target, tools.limits);
    socket.destroy();
    return { answer, target, peer };
  } catch (error) {
    if (!(error instanceof ProbeFailure)) throw error;
    throw error.reworded(`${urlOf(target)}: ${error.message}`);
  }
}

function connect(tools: Http01Tools, attempt: Attempt, target: HttpTarget): Promise<Connection> {
  const { scheme, host, port } = target;
  if (scheme === 'http') return connectTo(tools, attempt, host, port);
  const name = canonicalIp(host) === undefined ? { serverName: host } : {};
  return connectWithTls(tools, attempt, host, port, { ...name, protocol: 'http/1.1' });
}
