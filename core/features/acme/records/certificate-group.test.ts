import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64 } from '../../../lib/bytes.ts';
import { certificateGroups, parentGroup } from './certificate-group.ts';

function der(tag: number, ...parts: readonly (readonly number[])[]): number[] {
  const content = parts.flat();
  const { length } = content;
  return [tag, ...(length < 128 ? [length] : [0x82, length >> 8, length & 255]), ...content];
}

const FIELDS = {
  ca: 'default',
  serial: 1,
  issuer: 1,
  subject: 1,
  names: 1,
  keyId: 1,
  crlUrl: 1,
  ocspUrl: 1,
};

function groupOf(changes: Partial<typeof FIELDS>, version = der(0xa0, der(2, [2]))) {
  const { ca, serial, issuer, subject, names, keyId, crlUrl, ocspUrl } = { ...FIELDS, ...changes };
  const extension = (oid: number, value: number) =>
    der(0x30, der(6, [0x55, 0x1d, oid]), der(4, Array(100 * value).fill(value)));
  const extensions = der(
    0x30,
    extension(0x11, names),
    extension(0x23, keyId),
    extension(0x1f, crlUrl),
    der(0x30, der(6, [0x2b, 6, 1, 5, 5, 7, 1, 1]), der(4, [ocspUrl])),
  );
  const head = [version, der(2, [serial]), der(0x30), der(0x30, [issuer]), der(0x30)];
  const tbs = der(0x30, ...head, der(0x30, [subject]), der(0x30), der(0xa3, extensions));
  return certificateGroups(
    ca,
    toBase64(Uint8Array.from(der(0x30, tbs, der(0x30), der(3, [serial])))),
  );
}

test('certificates that differ only in their own fields share a group', () => {
  assert.equal(groupOf({ serial: 2, subject: 2, names: 2 }), groupOf({}));
});

test('the CA, the issuer name, the key identifier and the CRL URL each set a group apart', () => {
  const changes = [{}, { ca: 'lab' }, { issuer: 2 }, { keyId: 2 }, { crlUrl: 2 }];
  assert.is(new Set(changes.map((each) => groupOf(each).group)).size, changes.length);
});

test('an OCSP or issuer URL sets only a subgroup apart', () => {
  const { group, subgroup } = groupOf({});
  const other = groupOf({ ocspUrl: 2 });
  assert.is.not(other.subgroup, subgroup);
  assert.equal([other.group, parentGroup(other.subgroup)], [group, group]);
  assert.is(parentGroup(group), undefined);
});

test('the issuer is found in a certificate without a version', () => {
  assert.equal(groupOf({}, []), groupOf({}));
  assert.not.equal(groupOf({ issuer: 2 }, []), groupOf({}));
});

test('any bytes have a group', async () => {
  const bytes = fc.array(fc.constantFrom(0, 1, 2, 6, 0x30, 0x80, 0x82, 0xa3, 0xff), {
    maxLength: 60,
  });
  const property = fc.property(bytes, (content) => {
    const base64 = toBase64(Uint8Array.from(der(0x30, der(0x30, content))));
    return /^[0-9a-f]{16}$/.test(certificateGroups('default', base64).group);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
  assert.match(certificateGroups('default', 'not base64').group, /^[0-9a-f]{16}$/);
});

test.run();
