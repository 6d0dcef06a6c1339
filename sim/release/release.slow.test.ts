// Compares the description of each release with its code, built from the git history.

import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Delta, encodeDelta, encodeRequest } from '../../core/crdt/delta.ts';
import type { Field, Kind } from '../../core/crdt/kind.ts';
import { LATTICES } from '../../core/crdt/lattice.ts';
import { joinFields } from '../../core/crdt/merge.ts';
import type { Fields } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { vectorToJson } from '../../core/crdt/version-vector.ts';
import { PROTOCOL, protocolNames, withProtocol } from '../../core/gossip/versions/protocol.ts';
import type { Json } from '../../core/lib/json.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { installRelease } from '../../tools/rig/release-build.ts';
import { releaseNamed } from '../../tools/rig/releases.ts';
import { asReadBy, asSentBy, isReadable } from '../world/older-messages.ts';
import type { AkamuRelease } from './description.ts';
import { FORMAT_2 } from './format-2.ts';
import { FORMAT_6 } from './format-6.ts';
import { schemaOf } from './modules.ts';
import { PROTOCOL_1 } from './protocol-1.ts';
import { PROTOCOL_2 } from './protocol-2.ts';
import { RELEASES } from './releases.ts';
import { sampleRecords, variants } from './testing/samples.ts';

const SINCE_PROTOCOL_1 = 'modules crdt/lattice crdt/merge crdt/delta';
const VALIDATION = 'features/acme/contract/validation';
const CORE_MODULES = `${SINCE_PROTOCOL_1} gossip/versions/protocol ${VALIDATION}`;
/** The releases in which those modules had other paths. */
const FORMER_CORE_MODULES = new Map([
  [FORMAT_2, 'crdt/schema crdt/merge crdt/page acme/contents acme/validation'],
  [FORMAT_6, 'record/schema record/merge replica/page object/contents contract/validation'],
  [PROTOCOL_1, `${SINCE_PROTOCOL_1} gossip/protocol contract/validation`],
  [PROTOCOL_2, `${SINCE_PROTOCOL_1} gossip/protocol ${VALIDATION}`],
]);

/** The exports of a release's core modules and of its call decoder, in one object. */
async function load(release: AkamuRelease) {
  const { commit, protocol } = release;
  const modules = FORMER_CORE_MODULES.get(release) ?? CORE_MODULES;
  const entryPoint = pathToFileURL(await installRelease(releaseNamed(commit), tempDir()));
  const calls = protocol < 2 ? 'io/channel/fast-call' : 'io/peer/channel/fast-call';
  const files = [...modules.split(' ').map((name) => `core/${name}`), calls];
  const urls = files.map((file) => new URL(`../${file}.js`, entryPoint).href);
  const real = Object.assign({}, ...(await Promise.all(urls.map((url) => import(url)))));
  if (protocol === 0) return real;
  // Later releases have a schema object. Give its methods the names of the earlier functions.
  const schema: Schema = real.SCHEMA;
  return {
    ...real,
    SCHEMA: latticesOf(schema.kinds, real.LATTICES),
    DELETABLE: schema.deletable,
    isUrgent: schema.isUrgent.bind(schema),
    expiresMsOf: schema.expiresMsOf.bind(schema),
    refuseRecord: schema.malformed.bind(schema),
    faultOf: schema.invalid.bind(schema),
    joinFields: real.joinFields.bind(null, schema),
    readPage: real.decodeDelta.bind(null, schema),
  };
}

/** By kind and field: the values of a status, or the name of another lattice. */
function latticesOf(kinds: readonly Kind[], lattices: object) {
  const describe = ([name, { lattice, values }]: [string, Field]) => {
    return [name, values ?? Object.entries(lattices).find(([, each]) => each === lattice)![0]];
  };
  return Object.fromEntries(
    kinds.map(({ name, fields }) => [
      name,
      Object.fromEntries(Object.entries(fields).map(describe)),
    ]),
  );
}

const vector = new Map([['n0.1', 1]]);
const cursor = { boot: 'b', generation: 1, bulk: vector, urgent: vector };
const after = { kind: 'operator', id: 'a' };
const REQUEST = { origin: 'n0.1', vector, cursor, chain: '', scan: { after }, clockMs: 0 };
const DELTA: Delta = {
  ...{ base: vector, chain: '', since: cursor, next: cursor, known: null, records: [] },
  ...{ gcWatermark: vector, clockMs: 0, isEstablished: true },
  complete: { vector, digest: { day: 1, sum: null } },
  scan: { after, through: after, vector, records: [] },
};
const ANNOUNCING = { encode: vectorToJson, knows: protocolNames(PROTOCOL) };
const HEADER = { exchange: 1, boot: 1, issuedMs: 0 } as const;
const samples = sampleRecords();

for (const release of RELEASES) {
  const real = await load(release);
  const schema = schemaOf(release);

  test(`${release.commit} has the kinds, lattices and challenge types of its description`, () => {
    assert.equal(latticesOf(release.kinds, LATTICES), real.SCHEMA);
    assert.equal(schema.deletable, real.DELETABLE);
    assert.equal(release.challengeTypes, real.CHALLENGE_TYPES);
  });

  test(`${release.commit} merges, expires and prioritizes current records as described`, () => {
    assert.ok(samples.length > 100);
    for (const versions of samples) {
      for (const [at, record] of versions.entries()) {
        const [{ kind, fields }, earlier] = [record, versions[Math.max(0, at - 1)]!.fields];
        assert.equal(
          joinFields(schema, kind, earlier, fields),
          real.joinFields(kind, earlier, fields),
        );
        assert.is(schema.isUrgent(record), real.isUrgent(record), kind);
        assert.is(schema.expiresMsOf(record), real.expiresMsOf(record), kind);
      }
    }
  });

  test(`${release.commit} accepts current records, and rejects altered ones as described`, () => {
    const tried = new Set<string>();
    let rejected = 0;
    for (const record of samples.map((versions) => versions.at(-1)!)) {
      const { kind, id } = record;
      const realFault = (fields: Json) => {
        return real.refuseRecord(kind, id, fields) ?? real.faultOf({ kind, id, fields });
      };
      assert.is(realFault(record.fields), undefined);
      for (const [path, json] of variants(record.fields, kind)) {
        if (tried.has(path)) continue;
        tried.add(path);
        const fields = json as Fields;
        const fault = schema.malformed(kind, id, fields) ?? schema.invalid({ kind, id, fields });
        assert.is(fault, realFault(fields), path);
        if (fault !== undefined) rejected++;
      }
    }
    assert.ok(rejected > 300 && tried.size - rejected > 100, `${rejected} of ${tried.size}`);
  });

  test(`${release.commit} knows the calls of its description`, () => {
    const relay = { kind: 'relay', target: '/', isSpent: false };
    const contents = [
      { json: relay, octets: Buffer.alloc(0), bytes: Buffer.alloc(0) },
      { json: { kind: 'poll', question: 1 } },
    ];
    const known = contents.filter((content) => {
      try {
        return real.readFastCall(release === FORMAT_2 ? content.json : content);
      } catch (error) {
        assert.match(String(error), 'this is no call');
        return false;
      }
    });
    assert.equal(
      known.map(({ json }) => json.kind),
      release.calls,
    );
  });

  if (release.protocol === 0) {
    test(`${release.commit} reads current messages, and none with an extra or missing member`, () => {
      const messages = [
        [
          encodeRequest(REQUEST, ANNOUNCING),
          real.readAsk,
          (ask: Json) => ({ kind: 'ask', ask, push: null }),
        ],
        [encodeDelta(DELTA), real.readPage, (push: Json) => ({ kind: 'ask', ask: null, push })],
      ] as const;
      for (const [json, read, wrap] of messages) {
        const sealed = (part: Json) =>
          ({ ...HEADER, ...wrap(part), kind: 'ask', envelope: {} as never }) as const;
        assert.ok(read(json) !== undefined && isReadable(release, sealed(json)));
        for (const [path, changed] of variants(json)) {
          // The entries of a version vector are not members.
          if (/ = |base|vector|floor|bulk|urgent/.test(path.split(' with')[0]!)) continue;
          assert.is(read(changed), undefined, path);
          assert.not(isReadable(release, sealed(changed)), path);
          if (path.endsWith('member'))
            assert.equal(asSentBy(release, sealed(changed)), sealed(json));
        }
      }
    });

    continue;
  }

  test(`${release.commit} has the protocol version and the commands of its description`, () => {
    assert.is(release.protocol, real.PROTOCOL);
    const modules: readonly { commands?: object }[] = real.REGISTRY.modules;
    const names = modules.flatMap(({ commands = {} }) => Object.keys(commands));
    assert.equal([...release.commands].sort(), names.sort());
  });

  test(`${release.commit} reads the described members of current messages, and ignores others`, () => {
    const checkpoint = { origin: 'n0.1', revision: 1, sent: vector, total: 1 };
    const next = { ...cursor, checkpoint };
    const ask = encodeRequest({ ...REQUEST, cursor: next, repair: { kind: 'compare', width: 16 } });
    const delta = encodeDelta({ ...DELTA, next, repair: { kind: 'fetched', count: 1 } });
    const push = { ...(withProtocol(delta, PROTOCOL, 1, 0) as object), another: 1 };
    const message = { ...HEADER, kind: 'ask', ask, push, envelope: {} as never } as const;
    assert.equal(asReadBy(release, message), {
      ...message,
      ask: real.encodeRequest(real.decodeRequest(ask)),
      push: real.withProtocol(real.encodeDelta(real.readPage(push)), PROTOCOL, 1, 0),
    });
  });
}

test.run();
