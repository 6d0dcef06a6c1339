// The bugs that a scenario or the playground can plant. Unlike most mutants, each stays hidden
// until the user does something in particular.

import type { StoredRecord } from '../core/crdt/record.ts';
import { CERTIFICATE } from '../core/features/acme/records/kinds.ts';
import type { Mutation } from './check/mutant.ts';
import { editRecords, onDeltaReceived, onDeltaSent, onStep } from './check/mutant.ts';

interface Bug {
  readonly title: string;
  /** How to expose it in the playground. */
  readonly hint: string;
  readonly build: Mutation;
}

/** By their names in scenario files. */
export const BUGS: ReadonlyMap<string, Bug> = new Map(
  Object.entries({
    'lost-revocation': {
      title: 'Gossip leaves out revocations',
      hint: 'Order a certificate, then revoke it.',
      build: onDeltaSent((delta) =>
        editRecords(delta, (record) => (isRevoked(record) ? undefined : record)),
      ),
    },
    'lossy-restart': {
      title: 'A restart deletes certificates',
      hint: 'Order a certificate. Once a node has it, crash and restart that node.',
      build: onStep((step, { machine }) => (now, input) => {
        if (input.kind !== 'boot') return step(now, input);
        const forget = [...machine.disk.records()].filter(({ kind }) => kind === 'certificate');
        return [{ kind: 'persist', records: [], forget, metadata: new Map() }, ...step(now, input)];
      }),
    },
    'skipped-merge': {
      title: 'Concurrent revocations are not merged',
      hint: 'Order a certificate. Once every node has it, revoke it on both sides of a partition, then heal the network.',
      build: onDeltaReceived((delta, { machine: { disk } }) => {
        return editRecords(delta, (record) =>
          isRevoked(disk.get(record.kind, record.id)) ? undefined : record,
        );
      }),
    },
  }),
);

function isRevoked(record: StoredRecord | undefined): boolean {
  return record?.kind === 'certificate' && CERTIFICATE.read(record, 'status') === 'revoked';
}
