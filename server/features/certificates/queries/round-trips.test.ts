// What is stored in each database reads back the same from its SQL view and through a list's cursor.

import * as assert from 'uvu/assert';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { sampleRecord } from '../../../../io/store/testing/samples.contract.ts';
import { parsePaging } from '../../../api/search.ts';
import { findAccounts } from './accounts.ts';
import { findCertificates } from './certificates.ts';
import { ACCOUNT_STATES } from './states.ts';
import { certificateOf, NOW, onEachDatabase } from './testing/databases.ts';

const CHALLENGE_STATES = ['pending', 'processing', 'valid', 'invalid'];
/** The view shows a pending one as processing while a challenge is, so that one gets none. */
const AUTHORIZATION_STATES = ['valid', 'invalid', 'pending', 'deactivated', 'revoked'];

const register = <T>(value: T) => ({ at: 'stamp', value });
const texts = (rows: readonly (readonly unknown[])[]) => rows.map((row) => row.join(' '));

/** Follows the cursor, one item at a time. */
async function allItems<T>(
  find: (
    paging: ReturnType<typeof parsePaging>,
  ) => Promise<{ items: readonly T[]; next: string | null }>,
): Promise<readonly T[]> {
  const items: T[] = [];
  for (let after: string | undefined, pages = 0; pages < 20; pages++) {
    const page = await find(parsePaging({ limit: 1, ...(after && { after }) }));
    items.push(...page.items);
    if (page.next === null) break;
    after = page.next;
  }
  return items;
}

onEachDatabase('round trips', {
  'each revocation reason': async ({ reader, write }) => {
    const reasons = Object.entries(REVOCATION_REASONS);
    const records = reasons.map(([, reason], at) => {
      // Some expire together, so that the cursor needs both of its parts.
      const record = certificateOf(at, {
        names: ['a'],
        from: 0,
        to: 1 + (at >> 1),
        isRevoked: true,
      });
      return {
        ...record,
        fields: { ...record.fields, revocation: register({ atMs: at, reason }) },
      };
    });
    await write(...records);
    const sql = 'SELECT revoked_at_ms, revocation_reason FROM certificates ORDER BY serial';
    assert.equal(
      texts(await reader.rows(sql, [])),
      reasons.map(([, code], at) => `${at} ${code}`),
    );
    for (const soonest of [true, false]) {
      const items = await allItems((paging) =>
        findCertificates(reader, { ...paging, soonest, state: 'revoked' }, NOW),
      );
      const found = items.map(({ revokedMs, reason }) => `${revokedMs} ${reason}`);
      assert.equal(
        soonest ? found : found.reverse(),
        reasons.map(([name], at) => `${at} ${name}`),
      );
    }
  },

  'each state of an account': async ({ reader, write }) => {
    const made = register({ createdMs: 1 });
    await write(
      ...ACCOUNT_STATES.map((status) =>
        sampleRecord('account', status, 1, { made, status, key: register({ thumbprint: status }) }),
      ),
    );
    for (const state of ACCOUNT_STATES) {
      const items = await allItems((paging) => findAccounts(reader, { ...paging, state }, NOW));
      const rows = await reader.rows('SELECT id FROM accounts WHERE status = ?', [state]);
      assert.equal(
        [items.map((item) => [item.id, item.state]), texts(rows)],
        [[[state, state]], [state]],
      );
    }
  },

  'each state of an authorization and of its challenges': async ({ reader, write }) => {
    const rows = AUTHORIZATION_STATES.map((status, at) => [
      status,
      ...[0, 1, 2].map((shift) => CHALLENGE_STATES[(at + shift) % 4]!),
    ]);
    const records = rows.map(([status, http, dns, alpn], at) => {
      const fields = {
        made: register({}),
        status: status!,
        'http-01': http!,
        'dns-01': dns!,
        'tls-alpn-01': alpn!,
      };
      return sampleRecord('authorization', `${at}`, 1, fields);
    });
    await write(...records);
    const sql = 'SELECT status, http_01, dns_01, tls_alpn_01 FROM authorizations ORDER BY id';
    assert.equal(texts(await reader.rows(sql, [])), texts(rows));
  },
}).run();
