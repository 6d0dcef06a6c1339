// Reads the peer channel's test vectors: the short ones from its specification, and the long ones
// from testdata. All their keys are public test keys.

import { readFileSync } from 'node:fs';
import type { SealedHeader } from '../../../../core/channel/sessions.ts';
import type { NodeDescriptor } from '../../../../core/gossip/members/descriptor.ts';
import type { NodeKeys } from '../../identity/node-keys.ts';
import { SealedMessages } from '../sealed-messages.ts';

interface TestNode {
  readonly testSigningKey: string;
  readonly testKemSeed: string;
  readonly descriptor: NodeDescriptor;
}

export interface KemVector {
  readonly body: string;
  readonly testKemSharedKey: string;
}

interface LongVectors {
  readonly alice: TestNode;
  readonly bob: TestNode;
  readonly handshake: Record<'request' | 'answer', Record<'body' | 'presence', string>>;
  readonly sealed: KemVector;
  readonly share: KemVector;
}

export const LONG: LongVectors = JSON.parse(read('io/peer/channel/testdata/vectors.json'));

/** An indented line continues the previous one. */
const SHORT = new Map(
  read('docs/internals/reference/peer-channel.md')
    .split('## Test vectors')[1]!
    .replace(/\r?\n +/g, '')
    .split('\n')
    .filter((line) => line.includes(' = '))
    .map((line) => line.split(' = ').map((part) => part.trim()) as [string, string]),
);

export function vector(name: string): string {
  const value = SHORT.get(name);
  if (value === undefined) throw new Error(`the page must have the vector "${name}"`);
  return value;
}

export const HEADER: SealedHeader = {
  kind: 'ask',
  from: vector('from'),
  boot: vector('boot'),
  to: vector('to'),
  toBoot: vector('toBoot'),
  number: Number(vector('number')),
  issueMs: Number(vector('issueMs')),
  inAnswerTo: '',
  fastKey: Buffer.from(vector('test session key')).toString('base64url'),
};

export function testKeysOf({ testSigningKey, testKemSeed, descriptor }: TestNode): NodeKeys {
  const kemSeeds = [new Uint8Array(Buffer.from(testKemSeed, 'base64url'))];
  return { signing: Buffer.from(testSigningKey, 'base64url'), kemSeeds, descriptor };
}

export function sealedMessagesOf(node: TestNode): SealedMessages {
  const limits = { skewToleranceMs: 0, sealedBytes: 100_000, inflatedBytes: 100_000 };
  const messages = new SealedMessages(testKeysOf(node), limits);
  messages.members([LONG.alice.descriptor, LONG.bob.descriptor]);
  return messages;
}

function read(path: string): string {
  return readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');
}
