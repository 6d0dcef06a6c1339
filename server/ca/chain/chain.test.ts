// External CAs created with openssl, as found in companies: chains in any order, with gaps,
// unrelated certificates and legacy quirks. openssl's verdict on a chain is the reference.

import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import type { OpenedCa } from '../ca.ts';
import { CaError } from '../config.ts';
import { openCa } from '../testing/open-ca.ts';

const test = skipIf(suite(), NO_OPENSSL);

/** All certificates created here are valid by this time. */
const NOW_MS = Date.now() + DAY_MS / 24;
const directory = tempDir();
const at = (name: string): string => join(directory, name);

function openssl(...parameters: readonly string[]): { ok: boolean; output: string } {
  const { status, stdout, stderr } = spawnSync('openssl', parameters, {
    encoding: 'utf8',
    cwd: directory,
  });
  return { ok: status === 0, output: stdout + stderr };
}

const CA = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign'];
const IDS = ['subjectKeyIdentifier=hash', 'authorityKeyIdentifier=keyid'];

interface RecordedOptions {
  /** The signer; absent for a root. */
  readonly by?: string;
  readonly curve?: string;
  /** An existing key. */
  readonly key?: string;
  readonly days?: number;
  readonly extensions?: readonly string[];
  readonly more?: readonly string[];
}

/** Creates NAME.pem, and NAME.key unless a key is given. Returns the certificate's PEM. */
function make(name: string, making: RecordedOptions = {}): string {
  const { by, curve = 'prime256v1', key = `${name}.key`, days = 1000, more = [] } = making;
  if (making.key === undefined)
    openssl('ecparam', '-name', curve, '-genkey', '-noout', '-out', key);
  const extensions = `${(making.extensions ?? [...CA, ...IDS]).join('\n')}\n`;
  writeFileSync(at('extensions'), extensions);
  const subject = `/O=House/CN=${name.replace(/-.*/, '')}`;
  const request = ['req', '-new', '-key', key, '-subj', subject, '-out', 'request'];
  assert.ok(
    openssl(...request, ...more.filter((word) => word === '-config' || word.endsWith('.cnf'))).ok,
  );
  const signer = by === undefined ? ['-signkey', key] : ['-CA', `${by}.pem`, '-CAkey', `${by}.key`];
  const rest = more.filter((word) => /^-sha/.test(word));
  const line = ['x509', '-req', '-in', 'request', ...signer, '-set_serial', `${++serial}`];
  const created = openssl(
    ...line,
    '-days',
    `${days}`,
    '-extfile',
    'extensions',
    '-out',
    `${name}.pem`,
    ...rest,
  );
  assert.ok(created.ok, created.output);
  return readFileSync(at(`${name}.pem`), 'utf8');
}
let serial = 1;

let root: string;
let policy: string;
let issuing: string;
let unrelated: string;
let direct: string;

test.before(() => {
  root = make('root');
  policy = make('policy', { by: 'root' });
  issuing = make('issuing', { by: 'policy' });
  unrelated = make('stranger');
  direct = make('direct', { by: 'root', key: 'issuing.key' });
});

/** Opens the CA whose files have these texts. */
function open(cert: string, rootCert: string = '', days = 0): OpenedCa {
  writeFileSync(at('cert_file.pem'), cert);
  rmSync(at('beside.pem'), { force: true });
  if (rootCert !== '') writeFileSync(at('beside.pem'), rootCert);
  const files = { keyFile: at('issuing.key'), certFile: at('cert_file.pem') };
  const names = {
    id: 'default',
    commonName: 'x',
    keyType: 'ec:P-256',
    rootCertFile: at('beside.pem'),
  } as const;
  const caContext = {
    nowMs: NOW_MS + days * DAY_MS,
    random: (length: number) => new Uint8Array(length),
  };
  return openCa({ ...files, ...names, validityDays: 90, caValidityYears: 10 }, caContext);
}

function warningsOf(ca: OpenedCa, days = 0): string {
  return ca
    .warnings(NOW_MS + days * DAY_MS)
    .map(({ message, fix }) => `${message}; ${fix}`)
    .join('\n');
}

function refusalOf(...parameters: Parameters<typeof open>): string {
  try {
    open(...parameters);
  } catch (error) {
    assert.instance(error, CaError);
    return (error as CaError).message;
  }
  throw new Error('it was opened');
}

test('of several certificates for one key, the valid one is used, in any order and either file', () => {
  const expired = {
    root: make('root-old', { key: 'root.key', days: 2 }),
    policy: make('policy-old', { by: 'root', key: 'policy.key', days: 2 }),
    issuing: make('issuing-old', { by: 'policy', key: 'issuing.key', days: 2 }),
  };
  const [old, valid] = [Object.values(expired).join(''), issuing + policy + root];
  const layouts: readonly (readonly [cert: string, rootCert: string])[] = [
    [old + valid, ''],
    [valid + old, ''],
    [old, valid],
    [valid, old],
    [issuing + policy, expired.root + root],
  ];
  // Before they expire, they already lose to those that last longer.
  for (const days of [0, 5]) {
    for (const [cert, rootCert] of layouts) {
      const ca = open(cert, rootCert, days);
      assert.equal([ca.chainPem, ca.rootPem, warningsOf(ca, days)], [issuing + policy, root, '']);
    }
  }
});

test('a root that its intermediate names by serial number wins over a reissue that lasts longer', () => {
  const extensions = [
    ...CA,
    'subjectKeyIdentifier=hash',
    'authorityKeyIdentifier=keyid,issuer:always',
  ];
  const pinning = make('issuing-pinning', { by: 'root', key: 'issuing.key', extensions });
  const reissue = make('root-long', { key: 'root.key', days: 2000 });
  assert.is(open(pinning + reissue + root).rootPem, root);
});

test('a chain is assembled from certificates in any order and any file', () => {
  const layouts: readonly (readonly [cert: string, rootCert?: string])[] = [
    [issuing + policy + root],
    [root + policy + issuing],
    [issuing + issuing + policy + policy + root],
    [issuing + policy, root],
    [issuing, policy + root],
    [issuing, root + policy],
    [readFileSync(at('issuing.key'), 'utf8') + issuing + root + policy],
  ];
  for (const [cert, rootCert] of layouts) {
    const ca = open(cert, rootCert);
    assert.equal([ca.chainPem, ca.rootPem, warningsOf(ca)], [issuing + policy, root, '']);
  }
});

test('a missing intermediate is reported, and the root is not used', () => {
  const missing =
    /the certificate of "O=House, CN=policy", the issuer of "O=House, CN=issuing", is missing; add it/;
  const ca = open(issuing, root);
  assert.match(warningsOf(ca), missing);
  assert.is(ca.rootPem, undefined);
  assert.match(refusalOf(issuing + root), missing);
});

test('an unrelated certificate is rejected, or gives a warning if it is a separate root', () => {
  const foreign = /of "O=House, CN=stranger" is not part of this CA's chain; remove it/;
  assert.match(refusalOf(issuing + policy + root + unrelated), foreign);
  assert.match(warningsOf(open(issuing + policy + root, unrelated)), foreign);
});

test('a re-keyed root is not accepted as the issuer of an old intermediate', () => {
  make('root-again');
  const message = refusalOf(direct + readFileSync(at('root-again.pem'), 'utf8'));
  assert.match(message, /has the right name but the wrong key; replace it/);
});

test('SHA-1 signatures are rejected by name, with or without the root', () => {
  const old = make('direct-sha1', { by: 'root', key: 'issuing.key', more: ['-sha1'] });
  for (const cert of [old, old + root]) {
    const message = refusalOf(cert);
    assert.match(
      message,
      /cert_file\.pem: the certificate of "O=House, CN=direct" is signed with SHA-1/,
    );
    assert.match(message, /; reissue it with SHA-256$/);
  }
  const ownSignature = make('root-sha1', { key: 'root.key', more: ['-sha1'] });
  assert.is(open(direct + ownSignature).rootPem, ownSignature, "nobody looks at a root's own");
});

test('a root is accepted even if we would not certify its key', () => {
  const brainpool = make('pool', { curve: 'brainpoolP256r1' });
  const below = make('under', { by: 'pool', key: 'issuing.key' });
  const ca = open(below + brainpool);
  assert.is(ca.rootPem, brainpool);
  assert.match(
    warningsOf(ca),
    /"O=House, CN=pool" has a key that some clients reject: the key's curve/,
  );
});

test('RFC 5280 §7.1: a name in another string type is the same name', () => {
  const config = (mask: string): string => {
    const name = `${mask}.cnf`;
    writeFileSync(at(name), `[req]\nstring_mask = ${mask}\ndistinguished_name = dn\n[dn]\n`);
    return name;
  };
  make('typed', { more: ['-config', config('utf8only')] });
  const below = make('child', { by: 'typed', key: 'issuing.key' });
  const printable = make('typed-again', { key: 'typed.key', more: ['-config', config('default')] });
  const ca = open(below + printable);
  assert.is(ca.rootPem, printable);
  assert.match(warningsOf(ca), /"O=House, CN=child" encodes its issuer name differently.*GnuTLS/);
});

test('an expired or not yet valid certificate is reported with its date', () => {
  const brief = make('root-brief', { key: 'root.key', days: 10 });
  assert.is(warningsOf(open(direct + brief)), '');
  assert.match(
    warningsOf(open(direct + brief, '', 20), 20),
    /^the certificate of "O=House, CN=root" expired at 20/,
  );
  assert.match(
    warningsOf(open(direct + root), -2),
    /direct" is not valid until 20.*; check this machine's clock/,
  );
});

test('only what strict clients reject gives a warning', () => {
  const cases: readonly (readonly [extensions: readonly string[], lacks: RegExp])[] = [
    [[...CA, ...IDS], /^$/],
    [
      [...CA, 'subjectKeyIdentifier=hash', 'authorityKeyIdentifier=none'],
      /is missing authorityKeyIdentifier,/,
    ],
    [
      [...CA, 'subjectKeyIdentifier=none', 'authorityKeyIdentifier=keyid'],
      /is missing subjectKeyIdentifier,/,
    ],
    [['basicConstraints=CA:TRUE', CA[1]!, ...IDS], /is missing critical basicConstraints,/],
    [[CA[0]!, ...IDS], /is missing keyUsage,/],
  ];
  for (const [extensions, lacks] of cases) {
    const cert = make('direct', { by: 'root', key: 'issuing.key', extensions });
    const warnings = warningsOf(open(cert + root));
    assert.match(warnings, lacks);
    assert.is(verifies(cert, ['-x509_strict']), warnings === '', warnings);
  }
});

test('a root whose path length limit is exceeded gives a warning', () => {
  const narrow = make('root', {
    key: 'root.key',
    extensions: ['basicConstraints=critical,CA:TRUE,pathlen:1', CA[1]!, ...IDS],
  });
  assert.match(
    warningsOf(open(issuing + policy + narrow)),
    /allows 1 intermediate CAs below it but has 2/,
  );
  assert.is(warningsOf(open(direct + narrow)), '');
});

/** Whether openssl accepts a leaf under this certificate and the root. */
function verifies(cert: string, options: readonly string[]): boolean {
  writeFileSync(at('direct.pem'), cert);
  writeFileSync(at('direct.key'), readFileSync(at('issuing.key')));
  const ids = ['subjectKeyIdentifier=hash', 'authorityKeyIdentifier=keyid,issuer'];
  const usage = ['subjectAltName=DNS:a.test', 'basicConstraints=CA:FALSE', ...ids];
  make('leaf', { by: 'direct', extensions: usage });
  return openssl(
    'verify',
    ...options,
    '-CAfile',
    'root.pem',
    '-untrusted',
    'direct.pem',
    'leaf.pem',
  ).ok;
}

test.run();
