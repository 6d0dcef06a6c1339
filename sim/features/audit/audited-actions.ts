// Checks that every action commits together with its audit line. The node on which a change first
// appears made that change, so the same commit must hold a new line about it.
// Detects: missing lines, and lines in a later commit. Misses: events that change no record, such
// as logins. Written from docs/topics/audit.md, not from the core's event table.

import { registerObject } from '../../../core/crdt/fields.ts';
import type { Last } from '../../../core/crdt/lattice.ts';
import { WATERMARK, watermarkOf } from '../../../core/crdt/pruning.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { formatTime } from '../../../core/lib/time.ts';
import type { EffectOf } from '../../../core/modules.ts';
import { type Checker, on } from '../../check/checker.ts';
import { recordFinding } from '../../check/explanation.ts';
import { storedBy } from '../../check/writes.ts';
import { linesIn } from './lines.ts';

const INVARIANT = 'an action and its audit line commit together';
/** One such line covers all the certificates and revocations in its commit. */
const IMPORT = 'ca: certificates imported';

/** The event that must record a change, and a text identifying the change (false if none). */
type Change = readonly [event: string, version: string | false];

function changesIn({ kind, id, fields }: StoredRecord): readonly Change[] {
  const has = (field: string): string | false => fields[field] !== undefined && field;
  const is = (status: string): string | false => fields['status'] === status && status;
  const replaced = (field: string): string | false => {
    const register = fields[field] as Last | undefined;
    return register !== undefined && register.version > 1 && register.at;
  };
  const made = registerObject(fields['made']);
  switch (kind) {
    case 'certificate':
      return [
        [
          made['account'] === 'imported'
            ? IMPORT
            : `ca: certificate issued${made['operator'] ? ' manually' : ''}`,
          has('made'),
        ],
        ['ca: certificate revoked', is('revoked')],
        ['ca: certificate revoked', has('compromise')],
        ['ca: certificates recalled', has('recall')],
      ];
    case 'revoked-serial':
      return (fields['entries'] as readonly string[]).map((entry) => [
        'ca: certificate revoked',
        entry,
      ]);
    case 'index-line':
      return [
        ['ca: index lines not applied', replaced('line') || has('line')],
        ['ca: index line vouched for', replaced('vouched') || has('vouched')],
      ];
    case 'import-evidence': {
      const event = 'crl' in made ? 'CRL imported' : 'imported certificates vouched for';
      return [[`ca: ${event}`, has('made')]];
    }
    case 'account':
      return [
        ['acme: account created', has('made')],
        ['acme: account deactivated', is('deactivated')],
        ['acme: account contact changed', replaced('contact')],
        ['acme: account key changed', replaced('key')],
      ];
    case 'operator':
      return [
        ['operator: operator created', has('made')],
        ['operator: role of an operator changed', replaced('role')],
        ['operator: operator has a new token', replaced('credential')],
        ['operator: certificate of an operator changed', replaced('certificate')],
        ['operator: operator disabled', is('disabled')],
        ['operator: operator deleted', has('deleted')],
        ['operator: logged out', has('ended') && String(fields['ended'])],
      ];
    case 'eab':
      return [
        ['acme: external account key created', fields['listed'] === undefined && has('secret')],
        ['acme: external account key revoked', is('revoked')],
      ];
    case 'authorization':
      return [['acme: names authorized by a grant', 'grantedBy' in made && 'made']];
    case 'node':
      return [['gossip: node removed for good', is('removed')]];
    case WATERMARK.name: {
      const { resets, beforeMs } = watermarkOf({ kind, id, fields });
      const what = beforeMs === 0 ? 'cutoff withdrawn' : 'expired certificates';
      return [[`retention: pruning ${what}`, `${resets} ${beforeMs}`]];
    }
    case 'ca-file':
      return [['ca: took over what was signed for a CA', has('made')]];
    case 'ca-issuer':
      return [['ca: new intermediate key added', has('added')]];
    case 'ca-subordinate':
      return [
        ['ca: subordinate CA signed', has('made')],
        [
          'ca: successor of a subordinate CA set',
          (fields['successor'] as Last | undefined)?.at ?? false,
        ],
      ];
    default:
      return [];
  }
}

export function auditedActions(): Checker {
  const seen = new Set<string>();
  /** The events that this record requires and no earlier record did. */
  const newIn = (record: StoredRecord): readonly string[] => {
    return changesIn(record).flatMap(([event, version]) => {
      const key = `${record.id} ${event} ${version}`;
      if (version === false || seen.has(key)) return [];
      seen.add(key);
      return [event];
    });
  };
  /** The IDs of the held journal entries that operators have applied. */
  const applied = new Set<string>();
  /** The journal repeats a certificate's revocation, which had its line, as a serial number. */
  const noteRepeated = (record: StoredRecord): void => {
    const wasRevoked = seen.has(`${record.id} ca: certificate revoked revoked`);
    if (record.kind === 'revoked-serial' && wasRevoked) newIn(record);
  };
  const hooks = on({
    // A run may begin with records on a disk.
    start: ({ boot, disk }) => void (boot === 1 && [...disk.records()].forEach(newIn)),
    replayed: (replay) => storedBy(replay).forEach(noteRepeated),
    step: ({ node, now, input, effects }, world) => {
      if (input.kind === 'command' && input.command.kind === 'apply-entries')
        for (const { id } of input.command.entries) applied.add(id);
      for (const effect of effects) {
        if (effect.kind !== 'persist') continue;
        for (const record of effect.records) {
          if (applied.has(record.id)) noteRepeated(record);
          const events = newIn(record);
          if (events.length > 0) world.judged();
          const event = events.find((each) => !hasLine(effect, each, now.wallMs));
          if (event === undefined) continue;
          const what = `commits a change to ${record.kind} ${record.id} without "${event}"`;
          return recordFinding(world, INVARIANT, node, record, what);
        }
      }
      return undefined;
    },
  });
  return { name: 'audited-actions', skipsIdleSteps: true, assumesHonestPeers: true, ...hooks };
}

/** Whether a commit holds a line for this event and second, in a chain or in the backlog. */
function hasLine(commit: EffectOf<'persist'>, event: string, atMs: number) {
  const start = `{"at":"${formatTime(atMs).slice(0, -1)}`;
  const names = event === 'ca: certificate revoked' ? [event, IMPORT] : [event];
  return linesIn(commit).some(
    (line) => line.startsWith(start) && names.some((name) => line.includes(`"event":"${name}"`)),
  );
}
