// What a change to a CA must satisfy, and the files that publish it.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PROPAGATION_MS } from '../../../core/features/ca/rollover.ts';
import {
  basicConstraintsCa,
  keyUsage,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { parseChainRecord } from '../history/chain-record.ts';
import {
  ACCEPTED,
  assertOutcomes,
  caOf,
  certify,
  crlFile,
  day,
  NOW_MS,
  proposalOf,
  type Terms,
  type TestCa,
  withSha1,
} from '../testing/pki.ts';
import { type CaState, filesToPublish, type Proposal, verify } from './proposal.ts';

const root = certify('Root');
const issuing = certify('CA', { by: root });
const ca = caOf(issuing, root);
const renewed = (terms: Terms = {}, name = 'CA') =>
  certify(name, { by: root, key: issuing.key, notAfterMs: day(200), ...terms });
const successor = certify('CA 2', { by: root });
const other = certify('Other');
const moved = proposalOf(certify('CA 2', { by: other }), other);
const check = ({ history }: CaState, ...chain: [TestCa, ...TestCa[]]) =>
  verify(proposalOf(...chain), history, NOW_MS);

test('a new chain must be valid, even for a CA that has none yet', () => {
  const first = (terms: Terms) => verify(proposalOf(renewed(terms)), undefined, NOW_MS);
  assertOutcomes([
    [() => first({}), ACCEPTED],
    [() => first({ notBeforeMs: day(1) }), /not valid until/],
    [() => first({ extensions: [basicConstraintsCa(), keyUsage(['keyCertSign'])] }), /crlSign/],
    [() => first({ by: withSha1(root) }), /SHA-1/],
  ]);
});

test('a certificate for a known key must continue the current one', () => {
  const extensions = [basicConstraintsCa(), subjectKeyIdentifier(root.keyId)];
  assertOutcomes([
    [() => check(ca, renewed({ notAfterMs: day(100) }), root), ACCEPTED],
    [() => check(ca, renewed({ notAfterMs: day(99) }), root), /expires before the current/],
    [() => check(ca, renewed({}, 'Renamed'), root), /another subject,/],
    [() => check(ca, renewed({ extensions }), root), /another subjectKeyIdentifier/],
    [() => check(ca.after(proposalOf(successor, root)), renewed(), root), /has replaced/],
  ]);
});

test('nothing that was revoked is installed, and the error says how to go on', () => {
  const retired = ca.with(crlFile(root, root));
  const cross = certify('Other', { by: root, key: other.key });
  const below = certify('CA', { by: other });
  const unswitched = caOf(below, cross, root, other).with(crlFile(root, root));
  const switched = { ...proposalOf(below, other, cross, root), changesRoot: true };
  assertOutcomes([
    [() => check(ca.with(crlFile(root, issuing)), renewed(), root), /cannot be certified again/],
    [() => check(ca.with(crlFile(root, successor)), successor, root), /revoked; have it reissued/],
    [() => check(retired, successor, root), /revoked.*new-root/],
    [() => check(unswitched, certify('CA 2', { by: other }), cross, root), /revoked.*switch-root/],
    [() => verify(switched, unswitched.history, NOW_MS), ACCEPTED],
  ]);
});

test('a new chain must verify under the root that clients trust, unless that is waived', () => {
  const trusting = (terms: Terms) => caOf(issuing, certify('Root', { key: root.key, ...terms }));
  assertOutcomes([
    [() => verify(moved, ca.history, NOW_MS), /not to the root that clients trust/],
    [() => verify({ ...moved, changesRoot: true }, ca.history, NOW_MS), ACCEPTED],
    [() => check(caOf(issuing), successor), ACCEPTED],
    [() => verify(moved, caOf(issuing).history, NOW_MS), /not to the root that clients trust/],
    [() => check(trusting({ pathLength: 0 }), successor, root), /with the root that clients trust/],
    [() => check(trusting({ notAfterMs: NOW_MS }), successor, root), ACCEPTED],
  ]);
});

test('a chain record is published only if the certificates alone would not do', () => {
  const files = (proposal: Proposal, state: CaState = ca, delayMs = PROPAGATION_MS) =>
    filesToPublish(proposal, state, delayMs)
      .map(({ pem, key }) => `${parseChainRecord(pem)?.number ?? 'cert'}${key ? '+key' : ''}`)
      .join(' ');
  const rootUntil = (days: number) => certify('Root', { key: root.key, notAfterMs: day(days) });
  const [sameKey, rekeyed] = [proposalOf(renewed(), root), proposalOf(successor, root)];
  assert.is(files(sameKey), 'cert');
  assert.is(files(proposalOf(renewed({ notAfterMs: day(100) }), root)), '1 cert cert');
  assert.is(files(proposalOf(renewed(), rootUntil(5001))), 'cert cert');
  assert.is(files(proposalOf(renewed(), rootUntil(5000))), '1 cert cert');
  assert.is(files(rekeyed), 'cert+key');
  assert.is(files(rekeyed, { ...ca, nextKeys: [successor.key] }), 'cert');
  assert.is(files(rekeyed, ca, 0), '1+key cert cert');
  assert.is(files(proposalOf(successor), caOf(issuing)), '1+key cert');
  assert.is(files(moved), '1+key cert cert');
  assert.is(files(rekeyed, ca.after(moved)), '2+key cert cert');
});

test.run();
