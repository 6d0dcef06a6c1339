// Tests the independent log verifier against the draft's vectors and a forgeable in-memory log.

import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { numbered } from '../../../core/features/issuance-log/testing/memory-tiles.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { ServedLog } from '../../../server/features/issuance-log/testing/served-log.ts';
import { originOf, provenHash, readAuthority } from './mtc-certificate.ts';
import { isPartOf, leafHash, type Read, readLog, type TiledLog, treeHash } from './tiled-log.ts';

test('MTC, Subtree Test Vectors: all subtrees of up to 130 entries, and their inclusion proofs', () => {
  const leaves = numbered(0, 130).map(leafHash);
  const known = new Map<string, Buffer>();
  const hashOf = (start: number, end: number): Buffer => {
    const name = `[${start}, ${end})`;
    const hash = known.get(name) ?? treeHash(leaves.slice(start, end));
    known.set(name, hash);
    return hash;
  };
  const pathOf = (index: number, start: number, end: number): readonly Buffer[] => {
    if (end - start === 1) return [];
    let middle = start + 1;
    while (middle + (middle - start) < end) middle += middle - start;
    return index < middle
      ? [...pathOf(index, start, middle), hashOf(middle, end)]
      : [...pathOf(index, middle, end), hashOf(start, middle)];
  };
  const [subtrees, proofs] = [createHash('sha256'), createHash('sha256')];
  for (let end = 0; end <= leaves.length; end++) {
    for (let start = 0; start <= end; start++) {
      if (start % 2 ** Math.ceil(Math.log2(Math.max(1, end - start))) !== 0) continue;
      const hash = hashOf(start, end);
      subtrees.update(`[${start}, ${end}) ${hash.toString('hex')}\n`);
      for (let index = start; index < end; index++) {
        const path = pathOf(index, start, end);
        const words = [`${index} [${start}, ${end})`, ...path.map((each) => each.toString('hex'))];
        proofs.update(`${words.join(' ')}\n`);
        assert.ok(provenHash(index, leaves[index]!, { start, end, path }).equals(hash), words[0]);
      }
    }
  }
  const expected = 'b82806ad4265bb151c1119c0f4db437bb4d1a1f887b3a7fba1cd4ebf552e3e81';
  assert.is(subtrees.digest('hex'), expected);
  const expectedProofs = 'ac2a8f989e44d99e399db448050ff5f19757df53cfb716aa81015d3955d8163f';
  assert.is(proofs.digest('hex'), expectedProofs);
});

/** `forge` tampers with a response. */
function look(
  served: ServedLog,
  forge: (path: string, bytes: Buffer) => Buffer = (_, bytes) => bytes,
): Promise<TiledLog> {
  const authority = readAuthority(Buffer.from(fromPem(served.log.anchorPem)[0]!.der));
  const read: Read = async (path) => {
    const bytes = await served.resource(path);
    assert.ok(bytes, `${path} is not served`);
    return forge(path, Buffer.from(bytes));
  };
  return readLog(read, originOf(authority, 1), authority.cosigner);
}

async function refusalOf(reading: Promise<unknown>): Promise<string> {
  return reading.then(
    () => 'accepted',
    ({ message }: Error) => message,
  );
}

test('tlog-tiles, Merkle Tree: a log verifies at every size, and is consistent with earlier sizes', async () => {
  const served = new ServedLog();
  const heads: TiledLog['head'][] = [];
  for (const size of [1, 255, 256, 257, 700]) {
    served.append(...numbered(served.logged.length, size)).sign();
    const log = await look(served);
    heads.push(log.head);
    assert.is(log.entries.length, size);
    for (const head of heads) assert.ok(isPartOf(log, head), `${head.end} of ${size}`);
  }
});

test('a log is rejected if one bit of anything that it serves is flipped', async () => {
  const served = new ServedLog().append(...numbered(0, 700)).sign();
  const paths: string[] = [];
  await look(served, (path, bytes) => {
    paths.push(path);
    return bytes;
  });
  // Three bundles, three tiles of hashes, and the one above them.
  assert.is(new Set(paths).size, 8);
  for (const forged of paths) {
    const refusal = await refusalOf(
      look(served, (path, bytes) => {
        if (path === forged) bytes[bytes.length >> 1]! ^= 1;
        return bytes;
      }),
    );
    assert.match(refusal, /^(?:tlog-|RFC 4648)/, forged);
  }
});

test('tlog-checkpoint: another log under the same checkpoint is refused', async () => {
  const served = new ServedLog().append(...numbered(0, 300)).sign();
  const other = new ServedLog().append(...numbered(1, 301)).sign();
  other.note = served.note;
  assert.match(await refusalOf(look(other)), /another tree was signed/);
});

test.run();
