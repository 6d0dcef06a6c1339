// Plans which flows the clients of a seed start, and when, from a table of operations with their
// weights and random parameters.
// Invariant: draws are keyed by client and count, so removing one flow does not shift the others.

import type { Json } from '../../../../core/lib/json.ts';
import { HOUR, SECOND } from '../../../lib/clock.ts';
import { type Draws, type Sequence, stream } from '../../../lib/prng.ts';
import { drawTimes } from '../../../plan/faults.ts';
import type { Options } from '../../../plan/options.ts';
import type { ClientDecision, Planner } from '../../../plan/plan.ts';
import { BORDER_NAMES } from '../grants.ts';
import { CHOICES, KEYED } from '../profiles.ts';
import { CSR_DEFECTS } from './certificate.ts';
import { DEFECTS } from './exchange-metadata.ts';
import { KEYS } from './flow.ts';
import { RESUMABLE } from './interruptions.ts';
import { edgeCaseFlow } from './invalid.ts';
import { RENEWED_NAMES, TARGET_NAMES } from './misuse.ts';
import { KEY_CHANGE_DEFECTS } from './request.ts';
import { RENEWAL_REQUEST_NAMES } from './subscription.ts';

type With = { readonly [member: string]: Json };

interface Operation {
  readonly name: string;
  readonly weight: number;
  readonly draw: (sequence: Sequence, client: number) => With;
}

const GAP = stream('client.gap');
const WHAT = stream('client.what');
const FLOW = stream('client.flow');
const FIRST_INVALID = stream('client.first-invalid');
const RESUME = stream('client.resume');
const SLOW = stream('client.slow');
const IMPATIENT = stream('client.impatient');
const RULED_FLOW = stream('client.ruled-flow');

const some: Operation['draw'] = (sequence) => ({ pick: sequence.below(1000) });
const none: Operation['draw'] = () => ({});

const OPERATIONS: readonly Operation[] = [
  { name: 'certificate', weight: 34, draw: drawCertificate },
  { name: 'renew', weight: 8, draw: drawRenewal },
  { name: 'new-authorization', weight: 8, draw: drawPreauthorization },
  { name: 'revoke', weight: 12, draw: drawRevocation },
  { name: 'download', weight: 6, draw: (s) => ({ pick: s.below(1000), full: s.below(2) === 1 }) },
  { name: 'contact', weight: 6, draw: drawContact },
  { name: 'look-account', weight: 3, draw: none },
  { name: 'look-order', weight: 6, draw: some },
  { name: 'orders', weight: 4, draw: none },
  { name: 'key-change', weight: 6, draw: drawKey },
  { name: 'register', weight: 3, draw: drawRegistration },
  { name: 'deactivate-authorization', weight: 4, draw: some },
  { name: 'deactivate-account', weight: 2, draw: none },
  { name: 'list', weight: 3, draw: none },
  { name: 'directory', weight: 1, draw: none },
  { name: 'wrong', weight: 4, draw: (sequence) => ({ bend: sequence.pick(DEFECTS) }) },
  { name: 'trespass', weight: 5, draw: drawMisuse },
];

/** Parameter overrides for runs with an issuance policy (`rules`). */
const RULED: { readonly [operation: string]: Operation['draw'] } = {
  certificate: drawRuled,
  'new-authorization': (sequence, client) => {
    if (sequence.below(2) === 0) return {};
    const value = `c${client}.example`;
    return { identifiers: [{ type: 'dns', value, subdomainAuthAllowed: true }] };
  },
  trespass: (sequence) => {
    return sequence.below(2) === 0 ? { what: sequence.pick(RENEWED_NAMES) } : {};
  },
};

const WEIGHT = OPERATIONS.reduce((sum, { weight }) => sum + weight, 0);

/** Plans the flows of all clients for the safety phase. */
export const planClients: Planner = (draws, options) => {
  const decisions: ClientDecision[] = [];
  for (let client = 0; client < options.clients; client++) {
    decisions.push(...planClient(draws, options, client));
  }
  return decisions;
};

/** Clients take turns, and go through the invalid requests from a random start. */
export const planInvalid: Planner = (draws, options) => {
  const { invalidPerHour, edgeCases, clients, safetySecs } = options;
  if (invalidPerHour === 0 || clients === 0) return [];
  const first = draws.below(1000, FIRST_INVALID, 0, 0);
  const times = drawTimes(draws, 'client.invalid', 0, HOUR / invalidPerHour, safetySecs * SECOND);
  return times.map((atUs, count) => {
    const pick = first + count;
    const flow = edgeCases > 0 ? edgeCaseFlow(pick) : { operation: 'invalid', with: { pick } };
    return { kind: 'client', atUs, client: pick % clients, ...flow };
  });
};

/** Goes through the mistakes that random flows make rarely or never, spread evenly over the run. */
export const planMistakes: Planner = (_, { everyMistake, clients, safetySecs }) => {
  if (everyMistake === 0 || clients === 0) return [];
  const orders = [...CSR_DEFECTS, 'a deactivated authorization'].map((mistake, index) => {
    const identifiers = ['a', 'b'].map((host) => ({
      type: 'dns',
      value: `${host}.mistake-${index}.example`,
    }));
    return { operation: 'certificate', with: { identifiers, mistake } };
  });
  const keyChanges = KEY_CHANGE_DEFECTS.map((mistake) => ({
    operation: 'invalid-key-change',
    with: { mistake },
  }));
  return [...orders, ...keyChanges].map((flow, index, { length }) => {
    const atUs = Math.floor(((index + 1) * safetySecs * SECOND) / (length + 1));
    return { kind: 'client', atUs, client: index % clients, ...flow };
  });
};

/** Each time, a client returns to one of its orders, and half the time abandons a new one. */
export const planResumes: Planner = (draws, { resumesPerHour, clients, safetySecs }) => {
  if (resumesPerHour === 0 || clients === 0) return [];
  const times = drawTimes(draws, 'client.resumes', 0, HOUR / resumesPerHour, safetySecs * SECOND);
  return times.flatMap((atUs, count): ClientDecision[] => {
    const draw = draws.sequence(RESUME, count);
    const flow = (operation: string, members: With): ClientDecision => {
      const stage = draw.pick(RESUMABLE);
      return {
        kind: 'client',
        atUs,
        client: count % clients,
        operation,
        with: { ...members, stage },
      };
    };
    const resume = flow('resume', { pick: draw.below(1000) });
    const identifiers = [{ type: 'dns', value: `abandoned-${count}.example` }];
    return draw.chance(500_000) ? [resume, flow('abandon', { identifiers })] : [resume];
  });
};

function planClient(draws: Draws, options: Options, client: number): readonly ClientDecision[] {
  if (options.flowsPerHour === 0) return [];
  const meanUs = Math.floor(HOUR / options.flowsPerHour);
  const decisions: ClientDecision[] = [];
  let atUs = 0;
  for (let count = 0; ; count++) {
    atUs += 1 + draws.exponential(meanUs, GAP, client, count);
    if (atUs >= options.safetySecs * SECOND) return decisions;
    // A client's first flow always orders a certificate.
    const at = count === 0 ? 0 : draws.below(WEIGHT, WHAT, client, count);
    const { name, draw } = operationAt(at);
    const sequence = draws.sequence(FLOW, client * 65_536 + count);
    const ruled = options.rules === 1 ? RULED[name] : undefined;
    const other = ruled?.(draws.sequence(RULED_FLOW, client * 65_536 + count), client);
    const what = {
      ...draw(sequence, client),
      ...other,
      ...(name === 'certificate' &&
        draws.chance(options.aimedPpm, SLOW, client, count) && { slow: true }),
      ...(name === 'certificate' &&
        drawImpatience(draws.sequence(IMPATIENT, client * 65_536 + count), options)),
      ...(options.grants === 1 && name === 'certificate' && drawBorderNames(sequence)),
    };
    decisions.push({ kind: 'client', atUs, client, operation: name, with: what });
  }
}

function operationAt(weight: number): Operation {
  let rest = weight;
  for (const operation of OPERATIONS) {
    if (rest < operation.weight) return operation;
    rest -= operation.weight;
  }
  return OPERATIONS[0]!;
}

/** One to four names, including wildcards, IP addresses and names shared with other clients. */
function drawCertificate(sequence: Sequence, client: number): With {
  const count = 1 + (sequence.below(2) === 0 ? 0 : sequence.below(4));
  const names = new Map<string, With>();
  for (let i = 0; i < count; i++) {
    const name = drawName(sequence, client);
    names.set(String(name['value']), name);
  }
  return {
    identifiers: [...names.values()],
    forgets: sequence.chance(60_000),
    hastes: sequence.chance(300_000),
    mistake: sequence.chance(100_000) ? sequence.pick(CSR_DEFECTS) : 'none',
    days: sequence.chance(100_000) ? sequence.pick([1, 30, 89, 400]) : 0,
    profile: sequence.chance(200_000) ? sequence.pick(CHOICES) : 'none',
    follows: sequence.chance(80_000),
    attests: sequence.chance(80_000),
    mails: sequence.chance(60_000),
    doubles: sequence.chance(40_000),
  };
}

/** A host that hangs may recover early or late in the CA's retry period, or only after it. */
function drawImpatience(sequence: Sequence, { impatientPpm }: Options): With {
  if (!sequence.chance(impatientPpm)) return {};
  return { countsPolls: true, stallsSecs: sequence.pick([0, 0, 0, 5, 25, 45, 70]) };
}

/** Subdomain orders, key types, requested periods, unusual STAR terms, and wildcard pairs. */
function drawRuled(sequence: Sequence, client: number): With {
  const count = 1 + sequence.below(3);
  const domain = sequence.pick([undefined, `c${client}.example`, `c${client}.example`]);
  const ancestorDomain = sequence.chance(50_000) ? 'elsewhere.example' : domain;
  const hosts = Array.from({ length: count }, (_, at): With => {
    const value = `h${at}-${sequence.below(3)}.d${sequence.below(2)}.c${client}.example`;
    return { type: 'dns', value, ...(ancestorDomain !== undefined && { ancestorDomain }) };
  });
  const keyed = {
    profile: KEYED,
    follows: false,
    mistake: sequence.pick(['none', 'another kind of key']),
  };
  return {
    ...(sequence.below(2) === 0 && { identifiers: hosts }),
    ...(sequence.below(4) === 0 && keyed),
    ...(sequence.below(10) === 0 && { days: 30, begins: true, profile: 'none' }),
    ...(sequence.below(6) === 0 && { follows: true, wish: sequence.pick(RENEWAL_REQUEST_NAMES) }),
    ...(sequence.below(10) === 0 && { days: 0, hours: 6, begins: false, profile: 'none' }),
    ...(sequence.below(6) === 0 && drawPair(sequence, client)),
  };
}

function drawPair(sequence: Sequence, client: number): With {
  const domain = `pair${client}-${sequence.below(3)}.example`;
  return { identifiers: [domain, `*.${domain}`].map((value) => ({ type: 'dns', value })) };
}

/** Every other order tests the borders of the grants. */
function drawBorderNames(sequence: Sequence): With {
  if (sequence.below(2) > 0) return {};
  const names = new Set([1, 2, 3, 4].map(() => sequence.pick(BORDER_NAMES)));
  return { identifiers: [...names].map((value) => ({ type: 'dns', value })) };
}

function drawPreauthorization(sequence: Sequence, client: number): With {
  const name = drawName(sequence, client);
  const value = String(name['value']).replace('*.', '');
  return { identifiers: [{ type: name['type']!, value }], forgets: false };
}

function drawName(sequence: Sequence, client: number): With {
  const kind = sequence.below(10);
  const number = sequence.below(6);
  if (kind === 0) return { type: 'ip', value: `192.0.2.${(client * 6 + number) % 256}` };
  if (kind === 1) return { type: 'ip', value: `2001:db8::${client + 1}:${number + 1}` };
  if (kind === 2) return { type: 'dns', value: `*.c${client}-${number}.example` };
  if (kind < 5) return { type: 'dns', value: `shared-${number}.example` };
  return { type: 'dns', value: `c${client}-${number}.example` };
}

function drawRenewal(sequence: Sequence): With {
  const whose = sequence.pick(['own', 'own', 'own', 'own', 'other', 'nobody']);
  return {
    whose,
    pick: sequence.below(1000),
    keepsKey: sequence.below(2) === 1,
    moves: sequence.below(8) === 0,
  };
}

function drawRevocation(sequence: Sequence): With {
  const by = sequence.pick(['account', 'account', 'key', 'other', 'stranger', 'wrong key']);
  return { by, pick: sequence.below(1000) };
}

/** Usually a fresh key. */
function drawKey(sequence: Sequence): With {
  const key = sequence.below(2) === 0 ? 'new' : sequence.pick(KEYS);
  return { key, pick: sequence.below(1000) };
}

function drawRegistration(sequence: Sequence): With {
  const key = drawKey(sequence);
  return { ...key, existing: sequence.below(2) === 1, agrees: sequence.below(4) > 0 };
}

function drawMisuse(sequence: Sequence): With {
  const whose = sequence.pick(['other', 'other', 'nobody', 'own']);
  return { what: sequence.pick(TARGET_NAMES), whose, pick: sequence.below(1000) };
}

function drawContact(sequence: Sequence, client: number): With {
  const count = sequence.below(3);
  const contact: string[] = [];
  for (let i = 0; i < count; i++)
    contact.push(`mailto:c${client}-${sequence.below(1000)}@example.org`);
  return { contact };
}
