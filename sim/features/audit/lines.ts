// Checks what an audit line says, and how lines are paged. Each event has a line with its time and its
// fields in the same commit, and each page that a node writes continues its hash chain and is as full
// as the limits allow. outcome.ts compares the events themselves with the reference models.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { AUDIT_LIMITS } from '../../../core/features/audit/limits.ts';
import { type AuditPage, readAuditPage } from '../../../core/features/audit/page.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { formatTime } from '../../../core/lib/time.ts';
import type { EffectOf } from '../../../core/modules.ts';
import { type Checker, type Observed, on } from '../../check/checker.ts';
import { ANYTHING, difference, SOME_TEXT } from '../../check/difference.ts';
import { nodeFinding } from '../../check/explanation.ts';
import type { WorldView } from '../../world/world.ts';

const INVARIANT = 'an audit line says what happened';
/** Longer values may be cut to fit. */
const MAX_VALUE_LENGTH = 300;

export function auditLines(): Checker {
  const hooks = on({
    step: (step, world) => {
      const wrong = wrongStep(step, world);
      if (!wrong) return undefined;
      return nodeFinding(world, INVARIANT, step.node, wrong);
    },
  });
  return { name: 'audit-lines', skipsIdleSteps: true, assumesHonestPeers: true, ...hooks };
}

/** The lines on the pages and in the backlogs that a commit stores. */
export function linesIn({ records, local = [] }: EffectOf<'persist'>): readonly string[] {
  return [
    ...records.flatMap((record) => (record.kind === 'audit' ? readAuditPage(record).lines : [])),
    ...local.flatMap(({ kind, fields }) => (kind === 'audit.backlog' ? fields['lines'] : [])),
  ] as readonly string[];
}

function wrongStep({ effects, now }: Observed<'step'>, world: WorldView): string | undefined {
  let commit: EffectOf<'persist'> | undefined;
  for (const effect of effects) {
    if (effect.kind === 'persist') commit = effect;
    const isEvent = effect.kind === 'log' && effect.event !== undefined;
    if (!isEvent && effect.kind !== 'audited') continue;
    world.judged();
    const wrong = isEvent
      ? wrongLine(effect, commit, now.wallMs)
      : effect.kind === 'audited' && wrongPages(effect, commit?.records ?? [], world);
    if (wrong) return wrong;
  }
  return undefined;
}

function wrongLine(
  { event, fields }: EffectOf<'log'>,
  commit: EffectOf<'persist'> | undefined,
  atMs: number,
): string | undefined {
  const at = formatTime(atMs).replace('Z', `.${String(1000 + (atMs % 1000)).slice(1)}Z`);
  const values = Object.entries(fields).map(([name, value]) => {
    return [name, String(value).length > MAX_VALUE_LENGTH ? SOME_TEXT : value];
  });
  const sender = { from: ANYTHING, agent: ANYTHING };
  const expected = { at, event: SOME_TEXT, ...sender, ...Object.fromEntries(values) };
  const hasLine = (commit ? linesIn(commit) : []).some((line) => {
    return line.includes(at) && difference('line', JSON.parse(line), expected) === undefined;
  });
  return hasLine ? undefined : `stores no line for ${event} ${JSON.stringify(fields)} at ${at}`;
}

/** `records` may also hold the lines of later events in the same transaction. */
function wrongPages(
  { passage }: EffectOf<'audited'>,
  records: readonly StoredRecord[],
  { crypto }: WorldView,
): string | undefined {
  if (passage.lines.length === 0) return undefined;
  const pages = records
    .filter(({ kind, id }) => kind === 'audit' && id.split('/')[1] === passage.chain)
    .map(readAuditPage)
    .sort((a, b) => a.page - b.page);
  const offset = passage.first - (pages[0]?.first ?? 0);
  const stored = pages.flatMap(({ lines }) => lines).slice(offset, offset + passage.lines.length);
  const hash = (before: string, line: string): string =>
    toBase64Url(crypto.primitives.sha256(`${before}\n${line}`));
  const { auditPageLength } = AUDIT_LIMITS;
  const odd = pages.find((page, at) => {
    const next = pages[at + 1];
    if (page.lines.length > 1 && lengthOf(page) > auditPageLength) return true;
    if (next === undefined) return page.end !== page.lines.reduce(hash, page.before);
    const hasRoom = lengthOf(page) + next.lines[0]!.length <= auditPageLength;
    const isLinked = next.before === page.end && next.first === page.first + page.lines.length;
    return hasRoom || !isLinked || next.page !== page.page + 1;
  });
  if (odd !== undefined) return `stores a wrong page ${odd.page} of ${passage.chain}`;
  return difference(`the lines of ${passage.chain}`, stored, passage.lines);
}

function lengthOf({ lines }: AuditPage): number {
  return lines.reduce((sum, line) => sum + line.length, 0);
}
