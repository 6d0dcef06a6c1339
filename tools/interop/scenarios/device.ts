// Devices that attest their keys, and what OpenSSL reads in their certificates. The vendors are
// simulated; real devices differ in who signed their certificates.
// Invariant: a device from an unknown vendor gets nothing. Never here: how a device speaks ACME
// (clients/npm/device.ts).

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Holder, root } from '../../../server/features/acme/validate/testing/device.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { fail, succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const PROGRAM = fileURLToPath(new URL('../clients/npm/device.ts', import.meta.url));

export const DEVICE_SCENARIOS: readonly Scenario[] = [
  {
    title: 'devices attest their keys and get certificates for their serial numbers',
    programs: ['openssl', 'swtpm'],
    play: attest,
  },
];

async function attest(fixture: Fixture): Promise<void> {
  const home = fixture.path('devices');
  mkdirSync(home);
  const known = keep(home, 'known');
  const untrusted = keep(home, 'stranger');
  const roots = JSON.stringify([known.certificateFile]);
  const more = `[attestation]\ndevices = ["9112233", "C02XK1ABCD", "laptop-7"]\nstep_roots = ${roots}\napple_roots = ${roots}\ntpm_roots = ${roots}\n`;
  const { directoryUrl, trustFile, rootFile } = await fixture.server({ more });
  const trust = { NODE_EXTRA_CA_CERTS: trustFile };
  for (const [format, serial] of [
    ['step', '9112233'],
    ['apple', 'C02XK1ABCD'],
    ['tpm', 'laptop-7'],
  ] as const) {
    const chain = join(home, `${format}.pem`);
    const visit = [PROGRAM, directoryUrl, format, serial];
    await succeed(process.execPath, [...visit, known.keyFile, chain], trust);
    const verify = [
      '-CAfile',
      rootFile,
      '-untrusted',
      chain,
      '-x509_strict',
      '-purpose',
      'sslclient',
    ];
    await succeed('openssl', ['verify', ...verify, chain]);
    const subject = await succeed('openssl', ['x509', '-in', chain, '-noout', '-subject']);
    expect('the subject', subject.trim().replaceAll(' ', ''), `subject=CN=${serial}`);
    // OpenSSL 3.0 cannot print the name, but can dump it: id-on-permanentIdentifier, and the
    // number.
    const text = await succeed('openssl', ['x509', '-in', chain, '-noout', '-text']);
    expect('an otherName', /Alternative Name:[^\n]*\n\s*othername:/.test(text), true);
    const why = /does not chain to a trusted root/;
    await fail(why, process.execPath, [...visit, untrusted.keyFile, chain], trust);
  }
}

/** A device vendor. The tests use two with the same name. */
function keep(home: string, label: string): { readonly keyFile: string; certificateFile: string } {
  const manufacturer: Holder = root();
  const keyFile = join(home, `${label}.key`);
  const certificateFile = join(home, `${label}.der`);
  writeFileSync(keyFile, manufacturer.privateKey.export({ type: 'pkcs8', format: 'pem' }));
  writeFileSync(certificateFile, manufacturer.der);
  return { keyFile, certificateFile };
}
