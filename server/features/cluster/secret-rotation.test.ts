// When a rekey is refused, and the secret after many. cli/rekey.slow.test.ts covers the command.

import { randomBytes } from 'node:crypto';
import { mkdirSync, rmdirSync, rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { text } from '../../../core/crdt/shape.ts';
import { MAX_SECRET_ROTATIONS } from '../../../core/features/cluster/rekey.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { ClusterSecret, SEED_BYTES } from '../../../io/peer/identity/cluster-secret.ts';
import { sealShare } from '../../../io/peer/identity/secret-share.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { withMembers } from '../../testing/members.ts';

test('a rekey is refused for a member that was not approved or is down, or if it cannot be saved', () =>
  withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const approved = [a.node, b.node];
    const { rekey, command } = a.engine.operator() as OperatorSide;
    await until(
      async () => JSON.stringify(await command({ kind: 'rekey-members' })).includes(b.node),
      () => 'b is not a member',
    );
    const assertRefused = async (members: readonly string[], reason: RegExp) => {
      assert.match(JSON.stringify(await rekey.start(members, 'test')), reason);
      assert.is(a.secret.current.generation, 0, 'the secret must stay');
    };
    await assertRefused([a.node], /members .*changed/);
    rmSync(a.secret.file);
    mkdirSync(a.secret.file);
    await assertRefused(approved, /cannot write the cluster secret/);
    rmdirSync(a.secret.file);
    await b.close();
    await assertRefused(approved, /cannot reach node/);
  }));

test('a node finds a new share behind a page of others, and the largest share is valid', () => {
  allowWarnings('cannot decrypt the new cluster secret', 'cluster secret rotated');
  return withMembers(async (start) => {
    const member = await start('a', { gossip: {} });
    const { command, cluster } = member.engine.operator() as OperatorSide;
    const store = (fingerprint: string, share: string) => {
      const shares = { [member.node]: share };
      return command({ kind: 'rekey', fingerprint, generation: 1, shares });
    };
    // These sort before every real fingerprint.
    const earlier = Array.from({ length: LIMITS.selectionPage }, (_, n) => `!${n}`);
    await Promise.all(earlier.map((fingerprint) => store(fingerprint, 'unreadable')));
    const seeds = Array.from({ length: MAX_SECRET_ROTATIONS + 1 }, (_, generation) => {
      return { generation, seed: randomBytes(SEED_BYTES).toString('base64url') };
    });
    const last = member.secret.current.merge(ClusterSecret.decode(seeds)!);
    const share = sealShare(last, cluster!.descriptor);
    assert.ok(text(share), `${share.length} characters`);
    await store(last.fingerprint, share);
    await until(
      () => member.secret.current.fingerprint === last.fingerprint,
      () => `still at generation ${member.secret.current.generation}`,
    );
  });
});

test.run();
