// The client and operator operations that a scenario can use, with the members of their `with`
// tables. This table drives parsing, error messages and the list in the README. Any operation that
// passes validation can be executed.

import { isJsonObject, type Json } from '../../core/lib/json.ts';
import { CSR_DEFECTS, RARE_MISTAKES } from '../features/acme/client/certificate.ts';
import { DEFECTS } from '../features/acme/client/exchange-metadata.ts';
import { KEYS } from '../features/acme/client/flow.ts';
import { INTERFERENCES, RESUMABLE } from '../features/acme/client/interruptions.ts';
import { RENEWED_NAMES, TARGET_NAMES } from '../features/acme/client/misuse.ts';
import { KEY_CHANGE_DEFECTS } from '../features/acme/client/request.ts';
import { RENEWAL_REQUEST_NAMES } from '../features/acme/client/subscription.ts';
import { CHOICES, KEYED, TRIAL } from '../features/acme/profiles.ts';
import { TEAM_SECRETS } from '../features/acme/team-key.ts';
import { KEY_KINDS } from '../features/enrollment/keys.ts';
import {
  LABELS,
  PASSWORD_MISTAKES,
  RENEWAL_MISTAKES,
  TOKEN_MISTAKES,
} from '../features/enrollment/requests.ts';
import { TOKEN_RULES } from '../features/enrollment/tokens.ts';
import { TIMINGS, WITHDRAWALS } from '../features/enrollment/withdrawals.ts';
import { FEATURES } from '../features.ts';
import {
  COUNT,
  IDENTIFIERS,
  NODE,
  type Notation,
  oneOf,
  REASON,
  REMOVABLE,
  readAs,
  SWITCH,
  suggestion,
  TEXTS,
  type WorldSize,
} from './notation.ts';

interface OperationMember {
  readonly notation: Notation;
  /** The member is required if it has no default. */
  readonly default?: Json;
  /** It has no default, and may be absent. */
  readonly isOptional?: true;
}

interface Operation {
  readonly [member: string]: OperationMember;
}

export type ActorKind = 'client' | 'operator';

const NAMES: OperationMember = { notation: IDENTIFIERS };
const OFF: OperationMember = { notation: SWITCH, default: false };
const ON: OperationMember = { notation: SWITCH, default: true };
const PICK: OperationMember = { notation: COUNT, default: 0 };
const OF: OperationMember = { notation: NODE, default: 0 };
const AT_NODE: OperationMember = { notation: NODE, isOptional: true };
const BY: OperationMember = {
  notation: oneOf(['account', 'key', 'other', 'stranger', 'wrong key']),
  default: 'account',
};
const MISTAKE: OperationMember = {
  notation: oneOf([
    ...CSR_DEFECTS,
    'another kind of key',
    ...RARE_MISTAKES.map(({ mistake }) => mistake),
  ]),
  default: 'none',
};
const PROFILE: OperationMember = { notation: oneOf([...CHOICES, KEYED, TRIAL]), default: 'none' };
const RENEWAL_REQUEST: OperationMember = {
  notation: oneOf(['none', ...RENEWAL_REQUEST_NAMES]),
  default: 'none',
};
const STAGE: OperationMember = { notation: oneOf(RESUMABLE), default: 'finalize' };
const KEY: OperationMember = { notation: oneOf(KEYS), default: 'new' };
const TEAM_KEY: OperationMember = { notation: oneOf(TEAM_SECRETS), default: 'none' };
const FEATURE: OperationMember = { notation: oneOf(FEATURES.map(({ name }) => name)) };
const OWNER: OperationMember = { notation: oneOf(['own', 'other', 'nobody']), default: 'own' };
const DEVICE_KEY: Operation = {
  site: PICK,
  key: { notation: oneOf(KEY_KINDS), default: 'single' },
};
const EST_REQUEST: Operation = {
  device: PICK,
  label: noneOr([...LABELS, TRIAL]),
  keepsKey: OFF,
  withdraws: noneOr(WITHDRAWALS),
  of: OF,
  timing: { notation: oneOf(TIMINGS), default: 'during' },
  reason: { notation: REASON, isOptional: true },
};

/** Actor → operation → members of `with`. */
export const OPERATIONS: {
  readonly [D in ActorKind]: { readonly [operation: string]: Operation };
} = {
  client: {
    certificate: {
      identifiers: NAMES,
      node: AT_NODE,
      forgets: OFF,
      hastes: OFF,
      mistake: MISTAKE,
      days: PICK,
      hours: PICK,
      profile: PROFILE,
      follows: OFF,
      attests: OFF,
      mails: OFF,
      doubles: OFF,
      begins: OFF,
      wish: RENEWAL_REQUEST,
      slow: OFF,
      countsPolls: OFF,
      stallsSecs: PICK,
    },
    'new-authorization': { identifiers: NAMES, forgets: OFF, hastes: OFF },
    abandon: { identifiers: NAMES, stage: STAGE },
    resume: { stage: STAGE, pick: PICK },
    interfere: {
      node: { notation: NODE },
      action: { notation: oneOf(INTERFERENCES), default: 'finalize' },
    },
    renew: { whose: OWNER, pick: PICK, keepsKey: OFF, moves: OFF },
    revoke: { by: BY, pick: PICK },
    download: { pick: PICK, full: OFF },
    contact: { contact: { notation: TEXTS }, node: AT_NODE },
    connect: { node: { notation: NODE } },
    'look-account': {},
    'look-order': { pick: PICK },
    orders: {},
    'key-change': { key: KEY, pick: PICK },
    register: { key: KEY, pick: PICK, existing: OFF, agrees: ON, teamKey: TEAM_KEY },
    'deactivate-authorization': { pick: PICK },
    'deactivate-account': {},
    list: {},
    directory: {},
    wrong: { bend: { notation: oneOf(DEFECTS) } },
    invalid: { pick: PICK },
    'edge-case': { pick: PICK },
    unusual: { pick: PICK },
    'follow-up': { node: { notation: NODE } },
    'invalid-key-change': {
      mistake: { notation: oneOf(KEY_CHANGE_DEFECTS), default: 'signature' },
    },
    trespass: {
      what: { notation: oneOf([...TARGET_NAMES, ...RENEWED_NAMES]) },
      whose: { ...OWNER, default: 'other' },
      pick: PICK,
    },
  },
  operator: {
    list: {},
    chain: {},
    root: {},
    directory: {},
    status: {},
    sync: {},
    rotate: {},
    rekey: {},
    'rekey-progress': {},
    'stop-waiting': {},
    'confirm-clock': {},
    'had-operator': {},
    misregister: { of: OF },
    remove: { node: { notation: REMOVABLE } },
    revoke: { of: OF, pick: PICK, reason: { notation: REASON, default: 0 } },
    deactivate: { of: OF, pick: PICK },
    'revoke-eab': { pick: PICK },
    'create-operator': { pick: PICK },
    'oidc-login': { pick: PICK },
    'oidc-disable': { pick: PICK },
    'change-operator': { of: OF, pick: PICK },
    'disable-operator': { of: OF, pick: PICK },
    'delete-operator': { of: OF, pick: PICK },
    'end-sessions': { of: OF, pick: PICK },
    identify: { of: OF, pick: PICK },
    recall: { of: OF, pick: PICK },
    'end-recall': { of: OF, pick: PICK },
    'note-replaced': { of: OF, pick: PICK },
    'revoke-recalled': { of: OF, pick: PICK },
    import: { of: OF, pick: PICK },
    'add-evidence': { pick: PICK },
    'index-line': { pick: PICK },
    'revoke-serial': { pick: PICK },
    ocsp: { of: OF, pick: PICK },
    fetch: { pick: PICK },
    'take-duty': {},
    audit: { pick: PICK },
    'note-notices': { pick: PICK },
    'own-certificate': { pick: PICK },
    'ca-files': { pick: PICK },
    'add-ca-file': { pick: PICK },
    'renew-ca': { pick: PICK },
    'new-ca-key': { pick: PICK },
    'new-root': { pick: PICK },
    'switch-root': { pick: PICK },
    'withdraw-renewal': { pick: PICK },
    'revoke-intermediate': { pick: PICK },
    'sign-subordinate': { pick: PICK },
    'revoke-subordinate': { pick: PICK },
    'create-eab': { pick: PICK },
    'log-status': { pick: PICK },
    operators: { pick: PICK },
    leave: {},
    prune: {},
    'retention-status': {},
    'revoke-star': { reason: { notation: REASON, default: 0 } },
    'revoke-oldest': {},
    'schedule-recall': { pick: PICK },
    'advance-recalls': { pick: PICK },
    'preview-manually': { pick: PICK },
    'due-notices': { pick: PICK },
    'send-reminders': { pick: PICK },
    'issue-manually': { pick: PICK },
    'issue-identity': { pick: PICK },
    'renew-manually': { of: OF, pick: PICK, revokes: OFF },
    'create-device-key': DEVICE_KEY,
    'register-device-key': DEVICE_KEY,
    enroll: {
      ...EST_REQUEST,
      ...DEVICE_KEY,
      mistake: noneOr([...PASSWORD_MISTAKES, ...TOKEN_MISTAKES]),
      token: noneOr([...TOKEN_RULES.keys()]),
    },
    reenroll: { ...EST_REQUEST, mistake: noneOr(RENEWAL_MISTAKES) },
    impersonate: { device: PICK, pick: PICK },
    'edge-case': { feature: FEATURE, row: PICK, pick: PICK },
  },
};

/** Calls `fail` if the operation is unknown or its `with` table is invalid. */
export function refuseOperation(
  actorKind: ActorKind,
  operation: string,
  given: Json,
  world: WorldSize,
  fail: (member: string, message: string) => never,
): void {
  const table = OPERATIONS[actorKind];
  const names = Object.keys(table);
  if (!names.includes(operation)) {
    fail('operation', `must be one of ${names.join(', ')}${suggestion(operation, names)}`);
  }
  const operationMembers = table[operation]!;
  const known = Object.keys(operationMembers);
  const values: { readonly [name: string]: unknown } = isJsonObject(given) ? given : {};
  for (const name of Object.keys(values)) {
    if (known.includes(name)) continue;
    const expected = known.length === 0 ? 'no members' : known.join(', ');
    fail(`with.${name}`, `is unknown; ${operation} takes ${expected}${suggestion(name, known)}`);
  }
  for (const [name, member] of Object.entries(operationMembers)) {
    const value = values[name];
    const isMissing = value === undefined && member.default === undefined && !member.isOptional;
    if (isMissing) fail(`with.${name}`, `is missing; ${operation} needs it`);
    if (value === undefined) continue;
    readAs(member.notation, value, world, (message) => fail(`with.${name}`, message));
  }
}

function noneOr(choices: readonly string[]): OperationMember {
  return { notation: oneOf(['none', ...choices]), default: 'none' };
}
