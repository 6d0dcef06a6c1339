// A parent's CRL among the files of `akamu cert import`.

import { mkdirSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { EXPIRED, manyEntries, OWN_SERIAL, withOldRoot } from './testing/old-root.ts';

allowWarnings('this CA was created with');

const test = skipIf(suite(), NO_OPENSSL);

test("an import keeps the root's CRLs, and root-list publishes all their entries", () =>
  withOldRoot(async (old) => {
    allowWarnings('it may omit revocations', 'revocations from the CRL', 'intermediate revoked');
    await old.start();
    mkdirSync(old.pki.path('export'));
    old.crl('export/new.crl', { '0a': 'CACompromise' });
    assert.match(await old.run('cert import @export --dry-run'), /would import .* 1 revocation/);
    assert.is(await old.served(), undefined);
    assert.not.match(await old.run('cert import @export'), 'warning');
    old.crl('export/old.crl', { '0b': '', '0c': '' }, { flags: EXPIRED });
    assert.match(await old.run('cert import @export'), /2 revocations .* expired/);
    assert.equal(await old.served(), ['0a/2']);
    assert.not.match(await old.run('ca root-list --root-key @root.key'), 'warning');
    assert.equal(await old.served(), ['0a/2', '0b/0', '0c/0']);
  }));

test('an import fails on a CRL that revokes the intermediate, which ca import applies', () =>
  withOldRoot(async (old) => {
    allowWarnings(
      'this permanently revokes',
      'this stops CA main from issuing',
      'ca-revoked',
      'intermediate revoked',
    );
    const node = await old.start();
    const revocation = () => node.authorities.get('main')!.revocation;
    old.crl('root.crl', { [OWN_SERIAL]: 'CACompromise' });
    assert.match(await old.run('cert import @root.crl', 1), /may stop issuance.* akamu ca import/);
    assert.equal([await old.served(), revocation()], [undefined, undefined]);
    assert.match(await old.run('ca import @root.crl'), 'warning: this stops CA main');
    assert.equal([await old.served(), revocation()?.serial], [[`${OWN_SERIAL}/2`], OWN_SERIAL]);
  }));

test("an import fails on a parent's CRL that is too large, and skips a stranger's", () =>
  withOldRoot(async (old) => {
    await old.start();
    old.crl('huge.crl', manyEntries(6000));
    assert.match(await old.run('cert import @huge.crl', 1), 'too large');
    old.pki.certify('stranger');
    old.crl('other.crl', { '0a': '' }, { by: 'stranger' });
    assert.match(await old.run('cert import @other.crl', 1), 'signed by another issuer');
  }));

test('an import accepts a large CRL once it is in cert_file, as its error advises', () =>
  withOldRoot(async (old) => {
    old.appendToCertFile(old.crl('huge.crl', manyEntries(6000)));
    await old.start();
    await old.run('cert import @huge.crl');
  }));

test.run();
