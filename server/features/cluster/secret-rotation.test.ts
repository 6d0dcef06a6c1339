// The cluster secret after many rotations. server/features/cluster/cli/rekey.slow.test.ts covers the command.

import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { text } from '../../../core/crdt/shape.ts';
import { MAX_SECRET_ROTATIONS } from '../../../core/features/cluster/rekey.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { ClusterSecret, SEED_BYTES } from '../../../io/peer/identity/cluster-secret.ts';
import { sealShare } from '../../../io/peer/identity/secret-share.ts';
import { until } from '../../../tools/rig/until.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { withMembers } from '../../testing/members.ts';

test('a node finds a new share behind a page of others, and the largest share is valid', () => {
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
