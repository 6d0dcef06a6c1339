// Checks that each earlier release merges every current field as the current code does, and that a
// simulated node of that release does only what the release could.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Field } from '../../core/crdt/kind.ts';
import { LATTICES } from '../../core/crdt/lattice.ts';
import { isLocal } from '../../core/crdt/record.ts';
import { MAX_UNKNOWN_FIELDS } from '../../core/crdt/schema.ts';
import { PROTOCOL } from '../../core/gossip/versions/protocol.ts';
import { SCHEMA } from '../../core/modules.ts';
import { RUN_OPTIONS } from '../plan/options.ts';
import { schemaOf } from './modules.ts';
import { RELEASES } from './releases.ts';
import { watch } from './testing/samples.ts';

function writtenValues({ values = [], retired = [] }: Field): readonly string[] {
  return values.filter((value) => !retired.includes(value));
}

test('every status that the last release does not know carries its rank', () => {
  const released = schemaOf(RELEASES.at(-1)!);
  for (const { name: kind, fields } of SCHEMA.kinds) {
    for (const [name, { values, lattice }] of Object.entries(fields)) {
      if (values === undefined || released.isKnownField(kind, name)) continue;
      assert.is(lattice, LATTICES.ranked, `declare ${kind}.${name} with field.ranked`);
    }
  }
});

test('the swarm draws every release that speaks an older protocol', () => {
  const drawn = RUN_OPTIONS.olderRelease.swarm.map((number) => RELEASES[number - 1]);
  const omitted = RELEASES.filter((each) => each.protocol < PROTOCOL && !drawn.includes(each));
  assert.equal(
    omitted.map(({ commit }) => commit),
    [],
  );
});

test('a release that holds journal entries has the rules to apply them', () => {
  for (const release of RELEASES.filter(({ settings }) => settings.includes('held'))) {
    for (const { name, journal } of schemaOf(release).kinds)
      assert.is(journal, SCHEMA.kind(name)!.journal, `${name} must have its journal rule`);
  }
});

for (const [at, release] of RELEASES.entries()) {
  const old = schemaOf(release);

  test(`${release.commit} accepts every status that is written, and ranks them alike`, () => {
    for (const { name: kind, fields } of SCHEMA.kinds) {
      for (const [name, field] of Object.entries(fields)) {
        const [theirs, values] = [old.latticeOf(kind, name), writtenValues(field)];
        for (const [a, b] of values.flatMap((a) => values.map((b) => [a, b] as const))) {
          assert.ok(theirs.validate(a), `${kind}.${name} = ${a} is rejected`);
          assert.is(theirs.join(a, b), field.lattice.join(a, b), `${kind}.${name}: ${a} and ${b}`);
        }
      }
    }
  });

  test(`every field of ${release.commit} keeps its lattice`, () => {
    for (const { name: kind, fields } of release.kinds) {
      for (const [name, { lattice, values }] of Object.entries(fields)) {
        const current = SCHEMA.kind(kind)!.fields[name]!;
        if (values === undefined) assert.is(current.lattice, lattice, `${kind}.${name}`);
        else assert.equal(current.values, values, `${kind}.${name}`);
      }
    }
  });

  test(`${release.commit} can merge the kinds and fields that it does not know by their form`, () => {
    const { max, set, first, last, lease, opaque } = LATTICES;
    for (const { name: kind, fields, isDeletable = false, expiresMs } of SCHEMA.kinds) {
      const added = Object.entries(fields).filter(([name]) => !old.isKnownField(kind, name));
      assert.ok(added.length <= MAX_UNKNOWN_FIELDS, `${kind} has too many new fields`);
      for (const [name, { lattice, values }] of added) {
        const isInferred = [max, set, first, last, lease, opaque].includes(lattice);
        assert.ok(isInferred || values !== undefined, `${kind}.${name} has a new lattice`);
      }
      assert.is(old.isDeletable(kind), isDeletable, `${kind} is deletable on one side only`);
      assert.ok(old.kind(kind) || expiresMs === undefined, `${kind} expires on one side only`);
    }
  });

  test(`nodes of ${release.commit} use only its fields and calls, until they are upgraded`, () => {
    const upgradeSecs = 45;
    const [before, after] = [new Set<string>(), new Set<string>()];
    watch({ older: 2, olderRelease: at + 1, upgradeSecs }, (observation) => {
      const newer = observation.atUs < upgradeSecs * 1e6 ? before : after;
      const sent = observation.kind === 'sent' ? observation.message.content.kind : undefined;
      if (sent === 'relay' && !release.calls.includes(sent)) newer.add(sent);
      for (const effect of observation.kind === 'step' ? observation.effects : []) {
        for (const { kind, fields } of effect.kind === 'persist' ? effect.records : []) {
          if (isLocal({ kind })) continue;
          const unknown = Object.keys(fields).filter((name) => !old.isKnownField(kind, name));
          for (const name of unknown) newer.add(`${kind}.${name}`);
        }
      }
    });
    assert.equal([...before], []);
    assert.is(after.has('eab.listed'), !old.isKnownField('eab', 'listed'));
    assert.is(after.has('relay'), !release.calls.includes('relay'));
  });
}

test.run();
