// Starts this build on the data of clusters whose nodes were all stopped, each with records that it
// had stored while it ran alone. docs/internals/topics/releases.md says how the data was recorded.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AcmeClient, http01Solver } from '../rig/acme-client.ts';
import { connectTo } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';
import { Fixture } from './fixture.ts';
import {
  type FixtureCluster,
  type FixtureNode,
  PORTS,
  untilAgreed,
  VIEWS,
  type View,
  withCluster,
} from './nodes.ts';
import { crlSerials, loadFixture } from './open.ts';

const [CERTIFICATES, ACCOUNTS] = VIEWS;
const ALL_SQLITE = [undefined, undefined, undefined];
const NEW_HOST = 'new.fixture.test';

for (const version of ['0.2', '0.4']) {
  test(`the nodes of release ${version} converge after a stop and an upgrade`, () =>
    withCluster(ALL_SQLITE, async (cluster) => {
      const { nodes } = cluster;
      await loadFixture(Fixture.diverged(version), cluster);
      const certificates = await Promise.all(nodes.map((node) => node.rows(CERTIFICATES)));
      const accounts = await Promise.all(nodes.map((node) => node.rows(ACCOUNTS)));
      for (const [index, { name }] of nodes.entries()) {
        const withoutSerials = onlyIn(certificates, index).map((row) => row.replace(/^\w+\|/, ''));
        assert.equal(withoutSerials.sort(), [
          `revoked|revoked-by-${name}.fixture.test`,
          `revoked|revoked-only-${name}.fixture.test`,
          `valid|only-${name}.fixture.test`,
        ]);
        assert.is(onlyIn(accounts, index).length, 1, `${name} must have an account of its own`);
      }

      await Promise.all(nodes.map((node) => node.start()));
      for (const node of nodes) {
        await untilRows(node, CERTIFICATES, merged(certificates));
        await untilRows(node, ACCOUNTS, merged(accounts));
        await untilOnCrl(node, merged(certificates));
      }
      await untilAgreed(cluster);

      await issueOn(nodes[1], cluster);
      for (const node of nodes) {
        await node.until('store the new certificate', async () => {
          return (await node.rows(CERTIFICATES)).some((row) => row.endsWith(`|valid|${NEW_HOST}`));
        });
      }
    }));
}

/** The rows of one node that no other node has. */
function onlyIn(rowsByNode: readonly (readonly string[])[], index: number): readonly string[] {
  const others = rowsByNode.toSpliced(index, 1).flat();
  return rowsByNode[index]!.filter((row) => !others.includes(row));
}

/** The rows of all nodes. A certificate that one node has revoked is not valid on any. */
function merged(rowsByNode: readonly (readonly string[])[]): readonly string[] {
  const rows = new Set(rowsByNode.flat());
  for (const row of rows) {
    if (row.includes('|revoked|')) rows.delete(row.replace('|revoked|', '|valid|'));
  }
  return [...rows].sort();
}

function untilRows(node: FixtureNode, view: View, rows: readonly string[]): Promise<void> {
  return node.until(`store exactly the ${view.name} ${rows.join(', ')}`, async () => {
    return (await node.rows(view)).join() === rows.join();
  });
}

function untilOnCrl(node: FixtureNode, certificates: readonly string[]): Promise<void> {
  const serials = certificates
    .filter((row) => row.includes('|revoked|'))
    .map((row) => row.split('|')[0]!.toUpperCase());
  return node.until(`list exactly ${serials.join(', ')} in its CRL`, async () => {
    return (await crlSerials(node)).toSorted().join() === serials.join();
  });
}

async function issueOn({ origin }: FixtureNode, { testbed }: FixtureCluster): Promise<void> {
  const transport = connectTo([origin]);
  const solver = http01Solver(testbed.responder.keyAuthorizations);
  const directoryUrl = `http://localhost:${PORTS.balancer}/acme/directory`;
  const client = new AcmeClient(directoryUrl, { transport, solver });
  const identifiers = [{ type: 'dns', value: NEW_HOST }] as const;
  try {
    await client.register();
    await client.issue({ order: { identifiers }, csr: new SigningKey().csr(identifiers) });
  } finally {
    transport.close();
  }
}

test.run();
