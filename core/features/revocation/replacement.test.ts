import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { first } from '../../crdt/lattice.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import { candidateOf, findReplaced } from './replacement.ts';

/** `names` are `type:value`. */
function candidate(account: string, names: readonly string[], recalledMs?: number) {
  const identifiers = names.map((name) => ({
    type: name.split(':')[0]!,
    value: name.split(':')[1]!,
  }));
  const made = first('0000000000000-0000-a', { account, identifiers, notAfterMs: 9 });
  const record = { kind: 'certificate', id: account, fields: { made, status: 'valid' } };
  return { ...candidateOf(record as unknown as StoredRecord, 0), issuedMs: 2, recalledMs };
}

function replaces(imported: readonly string[], manual: readonly string[]): boolean {
  return findReplaced([candidate('imported', imported, 1), candidate('manual', manual)]).length > 0;
}

test("a person's new certificate replaces the imported one, which lists fewer of the names", () => {
  assert.ok(replaces(['other:Jane Doe'], ['cn:Jane Doe']));
  assert.ok(replaces(['dns:jdoe'], ['cn:JDoe']));
  assert.ok(replaces(['email:j@a.test'], ['cn:Jane Doe', 'email:j@a.test']));
  assert.ok(replaces(['other:j@a.test'], ['upn:j@a.test']));
  assert.ok(replaces(['other:Jane Doe'], ['cn:Jane Doe', 'upn:j@a.test']));
  assert.not(replaces(['other:Jane Doe'], ['cn:Joe Doe']));
  assert.not(replaces(['email:j@a.test'], ['cn:Jane Doe']));
});

test.run();
