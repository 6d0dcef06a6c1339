// The chains that a move to a new root creates, and the switch between them.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Certificate, formatIssuer } from '../../../io/pki/x509/certificate.ts';
import { leadsToOldRoot } from '../chain/chain.ts';
import { chainLimits } from '../chain/limits.ts';
import { nameConstraints } from '../chain/name-constraints.ts';
import {
  type CaInMemory,
  CONFIG,
  caOf,
  certificates,
  certify,
  crlFile,
  NOW,
  NOW_MS,
  newKey,
  under,
} from '../testing/pki.ts';
import { newRoot, requireSwitched, switchRoot } from './new-root.ts';

const keys = { rootKey: newKey(), key: newKey() };
const move = (ca: CaInMemory, held: Certificate[] = [], config = CONFIG) =>
  newRoot(ca, config, NOW, keys, held);

test('the old root signs the new one if its path length allows, and nothing once it is invalid', () => {
  const key = newKey();
  const ca = under({ key });
  const held = certificates(certify('Root', { key, pathLength: 1 }));
  for (const [{ certificates: chain, changesRoot = false }, signers] of [
    [move(ca), 'new old old new'],
    [move(under({ pathLength: 2 })), 'new old old new'],
    [move(under({ pathLength: 1 })), 'old old new new'],
    [move(ca, held), 'old old new new'],
    [move(under({ notAfterMs: NOW_MS })), 'new new'],
    [move(ca.with(crlFile(ca.root, ca.root))), 'new new'],
  ] as const) {
    assert.is(
      chain.map((each) => (/\d/.test(formatIssuer(each)) ? 'new' : 'old')).join(' '),
      signers,
    );
    assert.is(changesRoot, signers === 'new new');
  }
});

test('the old root stays the default until the switch, which can be repeated and undone', () => {
  const [notBeforeMs, selfSigned] = [NOW_MS, caOf(certify('Root'))];
  for (const first of [under({}), under({ pathLength: 1, notBeforeMs }), selfSigned]) {
    assert.throws(() => switchRoot(first.files, false), /only one root/);
    let ca = first.after(move(first));
    assert.throws(() => requireSwitched(ca.files), /still moving/);
    for (const isBack of [true, false, false, true, false]) {
      ca = ca.after(switchRoot(ca.files, isBack));
      assert.is(leadsToOldRoot(ca.files), isBack);
    }
    assert.not.throws(() => requireSwitched(ca.files));
  }
});

test('name constraints pass to the new root and intermediate, unless others are configured', () => {
  const ca = under({ more: nameConstraints(['old.test']) });
  const permitted = (config = CONFIG) => {
    const chain = move(ca, [], config).certificates;
    return chainLimits([chain[0], chain.at(-1)!]).names.flatMap((each) => each.permitted.dns);
  };
  assert.equal(permitted(), ['old.test', 'old.test']);
  assert.equal(permitted({ ...CONFIG, nameConstraints: ['new.test'] }), ['new.test', 'new.test']);
});

test('the cross-certificate repeats only the constraints that Java 17 can combine', () => {
  for (const [names, isRepeated] of [
    [['a.test'], true],
    [['a.test', '10.0.0.0/8'], true],
    [['a.test', '0.0.0.0/0'], false],
    [['::/0'], false],
  ] as const) {
    const ca = under({ more: nameConstraints(names) });
    const [all] = chainLimits([ca.root.certificate]).names;
    for (const config of [CONFIG, { ...CONFIG, nameConstraints: names }]) {
      const chain = move(ca, [], config).certificates;
      assert.equal(chainLimits([chain[0], chain.at(-1)!]).names, [all, all]);
      assert.equal(chainLimits([chain[1]!]).names, isRepeated ? [{ ...all, excluded: {} }] : []);
    }
  }
});

test.run();
