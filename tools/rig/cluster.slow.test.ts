// Tests of what a test may assume about a cluster that has just started.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { TestCluster } from './cluster.ts';
import { connectTo, Session } from './session.ts';
import { SigningKey } from './signing-key.ts';
import { openTestbed } from './testbed.ts';

/**
 * Posts to one node with a nonce from another, and counts the badNonce errors. The payload is invalid,
 * because a write would wait for peers, and on slow links its forwarding could then time out.
 */
async function badNonces(baseUrl: string, nonceOrigin: string, origin: string): Promise<number> {
  const [issuer, receiver] = [connectTo([nonceOrigin]), connectTo([origin])];
  const session = new Session(`${baseUrl}/acme/directory`, {
    transport: {
      get: (path) => issuer.get(path),
      post: (path, body) => receiver.post(path, body),
      close: () => {},
    },
  });
  try {
    const { newAccount } = await session.directory();
    const payload = { onlyReturnExisting: 'yes' };
    const { body } = await session.post({ key: new SigningKey() }, newAccount, payload);
    assert.match(body, 'onlyReturnExisting', 'the request must get past the check of its nonce');
    return session.tally.badNonces;
  } finally {
    issuer.close();
    receiver.close();
  }
}

test("nodes accept each other's nonces as soon as all are ready, even over slow links", async () => {
  const testbed = await openTestbed();
  let cluster: TestCluster | undefined;
  try {
    const databases = ['sqlite', 'sqlite', 'sqlite'] as const;
    cluster = await TestCluster.start({ ...testbed, databases, roundTripMs: 600 });
    const { baseUrl, origins } = cluster;
    const counts = origins.flatMap((from) =>
      origins.filter((to) => to !== from).map((to) => badNonces(baseUrl, from, to)),
    );
    assert.equal(await Promise.all(counts), [0, 0, 0, 0, 0, 0]);
  } finally {
    await cluster?.close();
    testbed.close();
  }
});

test('with isTls, nodes serve HTTPS and reach each other on separate gossip ports', async () => {
  const testbed = await openTestbed();
  let cluster: TestCluster | undefined;
  try {
    cluster = await TestCluster.start({ ...testbed, databases: ['sqlite', 'sqlite'], isTls: true });
    const { baseUrl, origins, nodes } = cluster;
    for (const { origin, gossipUrl, adminUrl } of nodes) {
      assert.match(origin, /^https:/);
      assert.is.not(gossipUrl, adminUrl);
    }
    assert.is(await badNonces(baseUrl, origins[0]!, origins[1]!), 0);
  } finally {
    await cluster?.close();
    testbed.close();
  }
});

test.run();
