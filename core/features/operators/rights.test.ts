// Edits of one operator on two sides of a partition.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { registerValue } from '../../crdt/lattice.ts';
import { read } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import type { OperatorCommand } from './contract.ts';
import { credentialHash } from './operator.ts';
import { allowedCas, roleOf } from './rights.ts';

type Edit = Omit<
  Extract<OperatorCommand, { kind: 'change-operator' }>,
  'kind' | 'operator' | 'days'
>;

const hash = (text: string): string => text.padEnd(43, 'x');
const START = { role: 'ca_ra', credential: hash('old'), certificate: hash('old') } as const;

/** What both nodes hold after each has made its edits in isolation. */
function merged(sides: readonly (readonly Edit[])[]): Required<Edit> {
  const cluster = new Cluster(['a', 'b']);
  cluster.rig('a').administer({ kind: 'create-operator', operator: 'ci', name: 'ci', ...START });
  cluster.run(2);
  cluster.split(['a'], ['b']);
  for (const [side, node] of ['a', 'b'].entries()) {
    for (const edit of sides[side]!) {
      const answer = cluster
        .rig(node)
        .administer({ kind: 'change-operator', operator: 'ci', ...edit });
      assert.is(read(answer!).status, 200);
    }
  }
  cluster.heal();
  cluster.run(4);
  const [a, b] = ['a', 'b'].map((node) => cluster.rig(node).record('operator', 'ci'));
  assert.equal(a!.fields, b!.fields);
  const rights = { role: roleOf(a!)!, cas: allowedCas(a!) ?? [] };
  // Repeating the merged rights must give them to format 6 nodes too.
  cluster.rig('a').administer({ kind: 'change-operator', operator: 'ci', ...rights });
  const text = registerValue(cluster.rig('a').record('operator', 'ci').fields['role']);
  assert.is(text, [rights.role, ...rights.cas].join(' '));
  const [credential, certificate] = [
    credentialHash(a!, 'credential'),
    credentialHash(a!, 'certificate'),
  ];
  return { ...rights, credential, certificate };
}

test('a limit set on one side does not bring back the token that the other side replaced', () => {
  const { credential, cas } = merged([[{ credential: hash('new') }], [{ cas: ['lab'] }]]);
  assert.equal([credential, cas], [hash('new'), ['lab']]);
});

test('a limit set on one side does not undo a demotion on the other', () => {
  const { role, cas } = merged([[{ role: 'auditor' }], [{ cas: ['x'] }, { cas: ['lab'] }]]);
  assert.equal([role, cas], ['auditor', ['lab']]);
});

test('each setting ends as the last edit of a side that changed it', async () => {
  const edit = fc.oneof(
    fc.record({ role: fc.constantFrom('auditor' as const, 'ca_ra' as const) }),
    fc.record({ cas: fc.subarray(['internal', 'lab']) }),
    fc.record({ credential: fc.constantFrom(hash('one'), hash('two')) }),
    fc.record({ certificate: fc.constantFrom('', hash('one')) }),
  );
  const side = fc.array<Edit>(edit, { maxLength: 4 });
  const property = fc.property(fc.tuple(side, side), (sides) => {
    const result = merged(sides);
    for (const setting of ['role', 'cas', 'credential', 'certificate'] as const) {
      const start = String({ ...START, cas: [] }[setting]);
      const lastEdits = sides.flatMap((edits) => {
        const values = edits.filter((each) => setting in each).map((each) => String(each[setting]));
        return values.some((value) => value !== start) ? [values.at(-1)!] : [];
      });
      const allowed = lastEdits.length === 0 ? [start] : lastEdits;
      assert.ok(allowed.includes(String(result[setting])), `${setting} is ${result[setting]}`);
    }
  });
  await fc.assert(property, { numRuns: 60 });
});

test.run();
