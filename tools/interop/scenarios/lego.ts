// What lego must be able to do with the server: every challenge type, wildcards, IP addresses,
// every key type it knows, renewal and revocation.
// Invariant: every certificate is verified by OpenSSL.

import { leafOf, revocationReason, verifyChain, verifyRevocation } from '../checks/openssl.ts';
import { Lego } from '../clients/lego.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const programs = ['lego', 'openssl', 'curl'] as const;

export const LEGO_SCENARIOS: readonly Scenario[] = [
  { title: 'lego obtains over http-01, renews and revokes', programs, play: life },
  { title: 'lego obtains over tls-alpn-01', programs, play: tlsAlpn },
  { title: 'lego obtains a wildcard and its base name over dns-01', programs, play: wildcard },
  { title: 'lego obtains a certificate for a CSR from OpenSSL', programs, play: ownCsr },
  { title: 'lego uses accounts and certificates of every key type', programs, play: keyTypes },
  { title: 'lego shows why a name could not be validated', programs, play: refusals },
];

async function life(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server();
  const lego = new Lego(fixture, akamu);
  const names = [fixture.host('www'), fixture.host('alias')];
  const other = [fixture.host('other')];
  await lego.run(names, 'http-01', [], 'run');
  await lego.run(other, 'http-01', [], 'run');
  const issued = lego.issued(names[0]!);
  await verifyChain(issued, names);
  const before = leafOf(issued).serialNumber;
  await lego.run(names, 'http-01', [], 'renew', '--days', '365', '--no-random-sleep');
  await verifyChain(issued, names);
  expect('a renewal has the same serial', leafOf(issued).serialNumber === before, false);
  await lego.run(names, 'http-01', [], 'revoke', '--keep', '--reason', '1');
  await verifyRevocation(akamu, { good: [lego.issued(other[0]!)], revoked: [issued] });
  expect('the reason on the list', await revocationReason(issued), 'Key Compromise');
  await lego.refuses(/acme:error:alreadyRevoked/, names, 'http-01', [], 'revoke', '--keep');
}

async function tlsAlpn(fixture: Fixture): Promise<void> {
  const lego = new Lego(fixture, await fixture.server());
  const names = [fixture.host('www'), fixture.host('mail')];
  await lego.run(names, 'tls-alpn-01', [], 'run');
  await verifyChain(lego.issued(names[0]!), names);
}

async function wildcard(fixture: Fixture): Promise<void> {
  const lego = new Lego(fixture, await fixture.server());
  const base = fixture.host('zone');
  await lego.run([`*.${base}`, base], 'dns-01', [], 'run');
  await verifyChain(lego.issued(`*.${base}`), [`*.${base}`, base]);
}

/** The CSR has a common name, names in upper case, and extra extensions. */
async function ownCsr(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server();
  const lego = new Lego(fixture, akamu);
  const names = [fixture.host('first'), fixture.host('second')];
  const csrFile = fixture.path('request.csr');
  const upper = names.map((name) => name.toUpperCase());
  await succeed('openssl', [
    ...['req', '-new', '-newkey', 'rsa:2048', '-nodes', '-keyout', fixture.path('key.pem')],
    ...['-subj', `/O=Example/CN=${upper[0]}`, '-out', csrFile],
    ...['-addext', `subjectAltName=${upper.map((name) => `DNS:${name}`).join(',')}`],
    ...['-addext', 'keyUsage=digitalSignature,keyEncipherment'],
  ]);
  await lego.run([], 'http-01', ['--csr', csrFile], 'run');
  await verifyChain(lego.issued(upper[0]!), names);
}

async function keyTypes(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server();
  for (const type of ['rsa2048', 'rsa4096', 'ec256', 'ec384']) {
    const lego = new Lego(fixture, akamu, `lego-${type}`);
    const name = fixture.host(type);
    await lego.run([name], 'http-01', ['--key-type', type], 'run');
    await verifyChain(lego.issued(name), [name]);
    const { modulusLength, namedCurve } =
      leafOf(lego.issued(name)).publicKey.asymmetricKeyDetails ?? {};
    const found = modulusLength ? `rsa${modulusLength}` : namedCurve;
    const curves: Readonly<Record<string, string>> = { ec256: 'prime256v1', ec384: 'secp384r1' };
    expect('the key of the certificate', found, curves[type] ?? type);
  }
}

async function refusals(fixture: Fixture): Promise<void> {
  const lego = new Lego(fixture, await fixture.server({ validationRetrySecs: 1 }));
  const unservedHost = fixture.host('nobody');
  const elsewhere = ['--http.port', `:${fixture.tlsAlpnPort}`];
  await lego.refuses(/acme:error:connection/, [unservedHost], 'http-01', elsewhere, 'run');
  await lego.refuses(/acme:error:dns/, ['no.such.name.test'], 'http-01', [], 'run');
}
