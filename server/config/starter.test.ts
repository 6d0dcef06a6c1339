import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { canonicalIp } from '../../core/lib/names/ip-address.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { readConfig } from '../testing/config.ts';
import { type Answers, starterConfig } from './starter.ts';
import { collectWarnings } from './warnings.ts';

const answers: fc.Arbitrary<Answers> = fc.record(
  {
    host: fc.oneof(
      fc.constantFrom('localhost', 'vm'),
      fc.domain(),
      fc.oneof(fc.ipV4(), fc.ipV6()).map((address) => canonicalIp(address)!),
    ),
    port: fc.constantFrom(443, 8443, 9000),
    caName: fc.string({ minLength: 1, maxLength: 64 }),
    organization: fc.string({ unit: 'grapheme-composite', minLength: 1, maxLength: 20 }),
    networks: fc.subarray(['10.0.0.0/8', '192.168.1.0/24', 'fd00::/8', '127.0.1.1']),
    everywhere: fc.constantFrom('0.0.0.0', '::'),
  },
  { noNullPrototype: true },
);

// The checks look for a CA in the working directory, where `npm start` may have created one.
const home = process.cwd();
test.before(() => process.chdir(tempDir()));
test.after(() => process.chdir(home));

test('any answers give a config that loads without warnings, and its commented settings load too', async () => {
  await fc.assert(
    fc.property(answers, (given) => {
      const text = starterConfig(given);
      const read = readConfig(text, 'akamu.toml');
      assert.ok(read.ok, JSON.stringify(read));
      assert.equal(collectWarnings({ ...read, file: 'akamu.toml', text }), []);
      const { ca, server } = read.config;
      assert.equal(
        [ca[0]!.commonName, ca[0]!.organization, server.validationNetworks],
        [given.caName, given.organization, given.networks],
      );
      const all = readConfig(text.replace(/^#(?! )/gm, ''), 'akamu.toml');
      assert.ok(all.ok, JSON.stringify(all));
    }),
  );
});

test('a trial listens on loopback only, and needs no root', () => {
  const trial = { host: 'localhost', caName: 'A', organization: 'B', networks: ['127.0.0.1'] };
  const text = starterConfig({ ...trial, port: 8443, everywhere: '::' });
  assert.match(text, '\nlisten_addr = "127.0.0.1:8443"\n');
  assert.match(text, '\nhttp_validation_port = 5002\n');
  assert.not.match(text, /ca_listen_addr|crl_url/);
  assert.ok(text.split('\n').every((line) => line.length <= 80));
});

test.run();
