import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { textLog } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { parseConfig } from '../../config/testing/settings.ts';
import { readConfig } from '../../testing/config.ts';
import { buildProfiles, warnOfProfiles } from './profiles.ts';
import { lifetimeWarnings } from './settings/profiles.ts';

const HEAD = '[profiles.providers.local]\ntype = "builtin"\n';
const web = (lines: string): string => {
  return `${HEAD}[profiles.providers.local.profiles.web]\ndescription = "d"\n${lines}\n`;
};

/** CAs whose certificates allow only these purposes, or all purposes if none are given. */
const opened = (id: string, allowed?: string) => {
  const limits = { allowsPurpose: (one: string) => allowed === undefined || one === allowed };
  return { id, limits } as unknown as CertificateAuthority;
};

test("an empty profile is for TLS servers, with its CA's default validity", () => {
  const text = `${web('')}[[ca]]\nvalidity_days = 30\n`;
  const { terms } = buildProfiles(parseConfig(text), (id) => opened(`${id}.k2`)).get('web')!;
  assert.equal(terms, {
    ca: 'default.k2',
    validityMs: 30 * 86_400_000,
    keyUsages: ['digitalSignature'],
    purposes: ['1.3.6.1.5.5.7.3.1'],
    subject: {},
    hasCommonName: true,
    isRevocable: true,
  });
});

test("a profile's terms reflect its configuration", () => {
  const text = web(`validity_days = 3
validity_secs = 7200
revocation = false
key_usage = ["digital_signature", "key_encipherment"]
eku = ["client_auth", "1.2.3"]
allowed_key_types = ["ec:P-384"]
[profiles.providers.local.profiles.web.subject]
common_name = false
organization = "E"
country = "DE"`);
  const { terms } = buildProfiles(parseConfig(text), opened).get('web')!;
  assert.equal(terms, {
    ca: 'default',
    validityMs: 7_200_000,
    keyUsages: ['digitalSignature', 'keyEncipherment'],
    purposes: ['1.3.6.1.5.5.7.3.2', '1.2.3'],
    keyTypes: ['ec:P-384'],
    subject: { organization: 'E', country: 'DE' },
    hasCommonName: false,
    isRevocable: false,
  });
});

test('an EKU that is listed by both name and OID counts once', () => {
  const text = web('eku = ["time_stamping", "1.3.6.1.5.5.7.3.8"]');
  const { terms } = buildProfiles(parseConfig(text), opened).get('web')!;
  assert.equal(terms.purposes, ['1.3.6.1.5.5.7.3.8']);
});

test('a profile that its CA cannot issue is not offered, and the log says why', () => {
  allowWarnings('profile is unavailable');
  const text = web('eku = ["client_auth"]');
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line));
  const serverOnly = (id: string) => opened(id, '1.3.6.1.5.5.7.3.1');
  for (const issuing of [serverOnly, () => undefined]) {
    assert.is(buildProfiles(parseConfig(text), issuing).size, 0);
    warnOfProfiles(parseConfig(text), issuing, log);
  }
  assert.match(lines[0]!, /profile is unavailable .*web.*does not allow the eku 1\.3\.6\.1/);
  assert.match(lines[1]!, /its CA .*default.* was added after/);
});

test('conflicts between profiles, or with CAs, are reported at their position', () => {
  const refusal = (text: string): string => {
    const result = readConfig(text, 'f');
    return result.ok ? '' : result.errors.map(({ message, line }) => `${line}: ${message}`).join();
  };
  assert.is(refusal(web('ca = "other"')), '5: there is no CA with the ID "other"');
  assert.match(refusal(web('').replaceAll('web', 'mtc')), /"mtc" is reserved for Merkle Tree/);
  const twice = web('') + web('').replaceAll('local', 'more');
  assert.match(refusal(twice), /two profiles are named "web"/);
  assert.match(
    refusal(web('[profiles.providers.local.profiles.web.subject]\ncountry = "de"')),
    /^6: .*is not a country code/,
  );
});

test('the documented appliance profile allows RSA key exchange and mTLS', () => {
  const page = readFileSync(
    new URL('../../../docs/guide/manual-issuance.md', import.meta.url),
    'utf8',
  );
  const example = page.split('```toml')[1]!.split('```')[0]!;
  const { terms } = buildProfiles(parseConfig(example), opened).get('appliance')!;
  assert.equal(terms.keyUsages, ['digitalSignature', 'keyEncipherment']);
  assert.equal(terms.purposes, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
});

test('TLS server certificates of more than 825 days get a warning at their setting', () => {
  const warned = (text: string) => {
    return lifetimeWarnings(parseConfig(text)).map(({ paths }) => paths[0]!.slice(-2).join('.'));
  };
  assert.equal(warned(web('validity_days = 825')), []);
  assert.equal(warned(web('validity_days = 826')), ['web.validity_days']);
  assert.equal(warned(web('validity_secs = 71280001')), ['web.validity_secs']);
  assert.equal(warned(web('validity_days = 826\neku = ["client_auth"]')), []);
  assert.equal(warned('[[ca]]\nvalidity_days = 826'), ['0.validity_days']);
});

test.run();
