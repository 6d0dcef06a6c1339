import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { done } from '../../../core/runtime/result.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { RouteRequest } from '../../api/route.ts';
import { certificateOf } from '../certificates/queries/testing/databases.ts';
import { REVOKE_ROUTES } from './revoke-routes.ts';

test("a revocation stands without its certificate, and never gets another's names", async () => {
  allowWarnings('Error: down');
  const other = certificateOf(1, { names: ['a'], from: 0, to: 1 });
  for (const [revoked, load] of [
    [{ serial: other.id, withoutCertificate: true }, async () => [other]],
    [{ serial: other.id }, () => Promise.reject(new Error('down'))],
  ] as const) {
    const node = { command: async () => done(revoked), records: { load } };
    const request = { node, server: { authorities: new Map() }, caller: {}, body: {} };
    for (const { run } of REVOKE_ROUTES)
      assert.equal(await run(request as unknown as RouteRequest), done(revoked));
  }
});

test.run();
