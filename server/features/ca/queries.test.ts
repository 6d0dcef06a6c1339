// What operators are told about the CAs of a config file.

import { randomBytes, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { readConfig } from '../../testing/config.ts';
import { plainConfig } from './plain-config.ts';
import { type CaView, describeCas } from './queries.ts';

const directory = tempDir();

function section(id: string, more: string): string {
  const file = (name: string): string => JSON.stringify(join(directory, id, name));
  return `[[ca]]\nid = "${id}"\ncommon_name = "${id} CA"
key_file = ${file('key.pem')}\ncert_file = ${file('cert.pem')}\n${more}\n`;
}

function sourceOf(...more: readonly string[]): CaView {
  const text = `base_url = "https://acme.test"
${section('lab', 'key_type = "rsa:2048"')}
${section('main', 'is_default = true\ncrl_url = "http://crl.test/ca/crl"\nocsp_url = "http://crl.test/ca/ocsp"')}
[profiles.providers.local]\ntype = "builtin"
[profiles.providers.local.profiles.bench]\ndescription = "For the lab"\nca = "lab"
${more.join('\n')}`;
  const read = readConfig(text, 'test');
  if (!read.ok) throw new Error(JSON.stringify(read.errors));
  const { config } = read;
  const caContext = {
    nowMs: Date.now(),
    random: (length: number) => new Uint8Array(randomBytes(length)),
  };
  const authorities = new Map(
    config.ca.map((ca) => [ca.id, openCa(plainConfig(config, ca), caContext)]),
  );
  return { config, authorities, version: '1.2.3', secret: ClusterSecret.of(randomBytes(32)) };
}

test('each CA has its chain, and says which URLs its certificates carry', () => {
  const [main, lab] = describeCas(sourceOf(), Date.now());
  assert.equal([main?.name, main?.isDefault, lab?.name], ['main CA', true, 'lab CA']);
  assert.equal(main?.crl, { url: 'http://crl.test/ca/crl', isInCertificates: true });
  assert.equal(main?.ocsp, { url: 'http://crl.test/ca/ocsp', isInCertificates: true });
  assert.equal(lab?.crl, { url: 'https://acme.test/ca/lab/crl', isInCertificates: false });
  assert.equal([main?.profiles.includes('bench'), lab?.profiles], [false, ['bench']]);
  assert.equal(
    lab?.chain.map(({ role }) => role),
    ['intermediate', 'root'],
  );
  assert.is(lab?.chain[0]?.keyType, 'RSA 2048');
  for (const { pem, fingerprint } of lab!.chain) {
    assert.is(fingerprint, new X509Certificate(pem).fingerprint256);
  }
});

test('after a key change the chain is that of the key in use', () => {
  const source = sourceOf();
  const [main, lab] = [source.authorities.get('main')!, source.authorities.get('lab')!];
  const sinceMs = Date.now();
  const successors = [{ ...lab, id: 'main.k2', sinceMs }];
  const authorities = new Map([['main', { ...main, successors }]]);
  const at = (nowMs: number): unknown => {
    const { name, crl, otherKeys } = describeCas({ ...source, authorities }, nowMs)[0]!;
    return [name, crl.url, ...otherKeys.map(({ id, state }) => `${id} ${state}`)];
  };
  assert.equal(at(sinceMs - 1), ['main CA', 'http://crl.test/ca/crl', 'main.k2 next']);
  assert.equal(at(sinceMs), ['lab CA', 'http://crl.test/ca/main.k2/crl', 'main previous']);
});

test('the view of an operator limited to one CA is unaffected by other CAs and their profiles', () => {
  const seen = describeCas(sourceOf(), Date.now(), ['lab']);
  const more = sourceOf(
    section('secret', ''),
    '[profiles.providers.local.profiles.hidden]\ndescription = "x"\nca = "secret"',
  );
  assert.equal(describeCas(more, Date.now(), ['lab']), seen);
  assert.equal(
    seen.map(({ id }) => id),
    ['lab'],
  );
  assert.not.match(JSON.stringify(seen), /main CA|crl\.test/);
});

test.run();
