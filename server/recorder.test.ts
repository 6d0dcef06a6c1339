import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { emptyReplica } from '../core/crdt/replica.ts';
import { type Input, type NodeOptions, SCHEMA } from '../core/modules.ts';
import { Node } from '../core/node.ts';
import { readRecordingLine } from '../io/driver/recording.ts';
import { createPrimitives } from '../io/pki/crypto/primitives.ts';
import { tempDir } from '../io/testing/temp-dir.ts';
import { recordedNode } from './recorder.ts';

const SECRET = new TextEncoder().encode('an HMAC key of thirty-two octets');
const NONCE_KEY = new TextEncoder().encode('the key under which nonces stand');
const MOMENT = Date.UTC(2030, 0, 2, 3, 4, 5);
const refuse = (): { readonly ok: false; readonly reason: string } => ({ ok: false, reason: '' });

const OPTIONS: NodeOptions = {
  node: 'a',
  replica: emptyReplica(SCHEMA, 'a.1', '1'),
  nonces: { issuer: new Uint8Array(8), boot: new Uint8Array(4), key: NONCE_KEY },
  policy: {
    baseUrl: 'https://ca.test',
    formerBaseUrls: [],
    cas: [
      {
        id: 'default',
        chainPem: '',
        fullChainPem: '',
        rootPem: '',
        keyHashes: [],
        keyId: '',
        validityMs: 1,
        validFromMs: 0,
        validUntilMs: 1,
        crlNextUpdateMs: 1,
        caaIdentities: [],
        nameConstraints: [],
        isForServers: true,
        defaultPurposes: [],
        isForMail: true,
      },
    ],
    challengeTypes: ['http-01'],
    validationRetryMs: 1,
    orderExpiryMs: 1,
    authorizationExpiryMs: 1,
    externalAccountRequired: false,
    eabKeys: new Map([['kid', SECRET]]),
    renewalRetryAfterSecs: 1,
  },
  primitives: createPrimitives({ readCsr: refuse, readCertificate: refuse }, () => [NONCE_KEY]),
};
const NONCE: Input = {
  kind: 'request',
  request: 1,
  entropy: new Uint8Array(32),
  web: { method: 'HEAD', target: '/acme/new-nonce', contentType: '', body: '' },
};
const NOW = { wallMs: MOMENT, monoMs: 7 };

interface Fixture {
  dir: string;
  logged: string[];
  log: (message: string, fields: { readonly [name: string]: string }) => void;
}
const test = suite<Fixture>('recorder');

test.before.each((fixture) => {
  fixture.dir = tempDir();
  fixture.logged = [];
  fixture.log = (message, fields) => fixture.logged.push(`${message} ${fields['reason'] ?? ''}`);
});

test('a directory that cannot be written costs the recording, not the node', ({
  dir,
  logged,
  log,
}) => {
  const file = join(dir, 'file');
  writeFileSync(file, '');
  const errors: string[] = [];
  const recorder = { dir: file, name: 'b1', log, onError: (error: string) => errors.push(error) };
  const { node, stepper } = recordedNode(OPTIONS, recorder, MOMENT);
  assert.is(stepper, node);
  assert.match(errors.join(), 'EEXIST');
  assert.match(logged.join(), /cannot record .*EEXIST/);
});

test('a node behaves the same while it is being recorded', ({ dir, log }) => {
  const { stepper } = recordedNode(OPTIONS, { dir, name: 'b1', log }, MOMENT);
  const plain = new Node(OPTIONS);
  for (const input of [{ kind: 'boot' }, NONCE] as const) {
    assert.equal(stepper.step(NOW, input), plain.step(NOW, input));
  }
});

test('keys are not recorded, and the file is owner-only', ({ dir, log }) => {
  const { stepper } = recordedNode(OPTIONS, { dir, name: 'b1', log }, MOMENT);
  stepper.step(NOW, NONCE);
  stepper.step(NOW, { kind: 'configure', policy: OPTIONS.policy });
  const secret = Buffer.from(SECRET).toString('base64url');
  const command = { kind: 'create-eab', kid: 'new', secret, isShared: false } as const;
  stepper.step(NOW, { kind: 'command', request: 2, command });
  const [name = ''] = readdirSync(dir);
  assert.is(name, '20300102T030405Z-b1.capsule');
  assert.is(statSync(join(dir, name)).mode & 0o077, 0);
  const text = readFileSync(join(dir, name), 'utf8');
  for (const key of [SECRET, NONCE_KEY]) {
    for (const form of ['base64', 'base64url', 'hex', 'latin1'] as const) {
      assert.not.ok(text.includes(Buffer.from(key).toString(form)));
    }
  }
  const lines = text.trimEnd().split('\n').map(readRecordingLine);
  assert.equal(
    lines.map(({ line }) => line),
    ['node', 'input', 'done', 'input', 'done', 'input', 'done'],
  );
  assert.is(lines[2]?.line === 'done' && lines[2].keyed.length, 1);
});

test('the input that crashes the core is recorded, along with the error', ({ dir, log }) => {
  const { stepper } = recordedNode(OPTIONS, { dir, name: 'b1', log }, MOMENT);
  const loaded = { records: [], selections: [], ranges: [] };
  assert.throws(() => stepper.step(NOW, { kind: 'loaded', load: 9, loaded }), /pending load/);
  const text = readFileSync(join(dir, readdirSync(dir)[0]!), 'utf8');
  assert.match(text, /"load":9.*\n.*"threw".*pending load/);
});

test('a recording stops at its size limit, on a step boundary', ({ dir, logged, log }) => {
  const { stepper } = recordedNode(OPTIONS, { dir, name: 'b1', log, maxBytes: 4000 }, MOMENT);
  for (let i = 0; i < 100; i++) stepper.step(NOW, NONCE);
  const text = readFileSync(join(dir, readdirSync(dir)[0]!), 'utf8');
  assert.ok(text.length > 4000 && text.length < 6000, `${text.length}`);
  const lines = text.trimEnd().split('\n').map(readRecordingLine);
  assert.equal(
    lines.slice(-2).map(({ line }) => line),
    ['done', 'full'],
  );
  assert.match(logged.join(), /recording ended the recording reached its maximum size/);
});

test('only the newest recordings are kept, and other files are left alone', ({ dir, log }) => {
  writeFileSync(join(dir, 'notes.txt'), 'mine');
  for (let i = 0; i < 12; i++) {
    recordedNode(OPTIONS, { dir, name: 'b1', log }, MOMENT + i * 1000);
  }
  const names = readdirSync(dir).sort();
  assert.is(names.length, 9);
  assert.is(names[0], '20300102T030409Z-b1.capsule');
  assert.is(names.at(-1), 'notes.txt');
});

test.run();
