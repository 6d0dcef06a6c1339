import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, read } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { encodeCsr, plainIssue, Rig } from '../../../testing/rig.ts';

test("the server's own certificate is found, revoked and listed like any other", () => {
  const rig = new Rig();
  const identifiers = [{ type: 'dns', value: 'ca.test' }] as const;
  const csr = encodeCsr({ names: identifiers, spkiHash: 'own' });
  const about = { ca: 'default', order: 'server/1', identifiers };
  const result = plainIssue({ ...about, csr, notBeforeMs: rig.now.wallMs });
  if (!result.ok) throw new Error(result.detail);
  const { certificate } = result;
  accepted(read(rig.administer({ kind: 'own-certificate', ...about, certificate })!));
  const [found] = rig.select({ kind: 'certificate', name: 'ca.test', limit: 1 });
  assert.is(found?.id, certificate.serial);
  assert.ok(
    rig.logs.some(({ message, fields }) => {
      return message === 'certificate issued' && fields['names'] === 'ca.test';
    }),
  );
  accepted(read(rig.administer({ kind: 'revoke', serial: certificate.serial })!));
  const list = rig.request({ method: 'GET', target: '/ca/crl', contentType: '', body: '' });
  assert.match(read(list.response!).text, certificate.serial);
});

test("no account can revoke the CA's own certificates, whatever names it controls", () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  client.certificate(['ca.test']);
  for (const identifiers of [[], [{ type: 'dns', value: 'ca.test' }]] as const) {
    const about = { ca: 'default', order: `own/${identifiers.length}`, identifiers };
    const csr = encodeCsr({ names: identifiers, spkiHash: 'own' });
    const result = plainIssue({ ...about, csr, notBeforeMs: rig.now.wallMs });
    if (!result.ok) throw new Error(result.detail);
    const { certificate } = result;
    rig.administer({ kind: 'own-certificate', ...about, certificate });
    const pem = `-----BEGIN CERTIFICATE-----${certificate.der}-----END CERTIFICATE-----`;
    refused(
      client.revoke(pem),
      'unauthorized',
      /only be revoked by an operator or with its own key/,
    );
    assert.is(rig.record('certificate', certificate.serial).fields['status'], 'valid');
  }
});

test.run();
