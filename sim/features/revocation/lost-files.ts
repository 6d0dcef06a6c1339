// Operators whose earlier CA has lost the files of some certificates. They import its index.txt, and
// revoke those certificates by serial number or vouch for them. imports.ts may still import the files.
// Invariant: it draws only from its own streams, and plans nothing unless `importsPerHour` is set.

import { SERIAL_DIGITS } from '../../../core/lib/serial.ts';
import type { Command } from '../../../core/modules.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { Operation } from '../operator.ts';
import { planActs } from '../operators/plan.ts';
import { oldCertificate, oldRevocation } from './imports.ts';

const GAP = stream('lost-file.gap');
const FLOW = stream('lost-file.flow');

export const planLostFiles: Planner = planActs(
  ({ importsPerHour }) => importsPerHour / 2,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    const operation = sequence.below(2) === 0 ? 'revoke-serial' : 'index-line';
    return { node, operation, with: { pick: sequence.below(1000) } };
  },
);

/** One in seven copies a shortened serial number from a list. */
export const runRevokeSerial: Operation = (operator, { node, with: what }) => {
  const pick = Number(what['pick'] ?? 0);
  const { ca, serial: full } = oldCertificate(operator.world.crypto, pick);
  const serial = pick % 7 === 6 ? full.slice(0, SERIAL_DIGITS) : full;
  const { reason } = oldRevocation(pick);
  operator.commandAny(node, { kind: 'revoke-serial', ca, serial, reason }, false);
};

/** Notes a line, which is revoked if `pick` is odd. Then it vouches for up to two stored lines. */
export const runIndexLine: Operation = (operator, { node, with: what }) => {
  const { crypto, nodes } = operator.world;
  const pick = Number(what['pick'] ?? 0);
  const { ca, serial, certificate } = oldCertificate(crypto, pick);
  const line = {
    ca,
    serial,
    subject: `/CN=${certificate.identifiers[0].value}`,
    notAfterMs: certificate.notAfterMs,
    ...(pick % 2 === 1 && { revokedMs: oldRevocation(pick).atMs }),
    isHeld: false,
    isMismatch: false,
  };
  const note: Command = { kind: 'note-index-lines', lines: [line], source: 'index.txt' };
  operator.commandAny(node, note, false, () => {
    const stored = nodes[node]!.disk.select({ kind: 'index-line', limit: 2 });
    const ids = stored.slice(pick % 3).map(({ id }) => id);
    operator.commandAny(node, { kind: 'vouch-for-lines', ids }, false);
  });
};
