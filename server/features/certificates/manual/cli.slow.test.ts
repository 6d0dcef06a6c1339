// `cert sign` against real nodes, and what happens to its certificate.

import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../../io/pki/x509/make-csr.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import { ApiClient, Coverage, type Loose } from '../../../api/testing/api-client.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import type { Member } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';

/** Creates the first administrator, and returns a way to get a token for another role. */
async function loadOperators(node: Member) {
  const anonymous = new ApiClient(node.url, new Coverage());
  const first = node.first.open(Date.now());
  const { token } = await anonymous.ok('POST', '/admin/session', { first });
  const create = async (name: string, role: string): Promise<string> => {
    return (await anonymous.as(token).ok('POST', '/admin/operators', { name, role }))['token'];
  };
  return { token: token as string, create };
}

function akamu(node: Member, token: string, ...args: readonly string[]) {
  return runCommand(args, { env: { AKAMU_SERVER: node.url, AKAMU_TOKEN: token } });
}

test('a signed CSR is replicated, audited, logged, watched for expiry and revocable', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('access denied', 'issuance failed');
    const a = await start('a', { gossip: {}, logFounder: 'a' });
    const b = await start('b', { gossip: { peers: [a.url] }, logFounder: 'a' });
    const key = generateCaKey('ec:P-256', () => new Uint8Array());
    const der = makeCsr({ key, names: [], commonName: 'ilo.example.com' });
    const file = join(directory, 'ilo.req');
    writeFileSync(file, der);
    const body = { csr: Buffer.from(der).toString('base64') };
    const anonymous = new ApiClient(a.url, new Coverage());
    await anonymous.fails('unauthenticated', 'POST', '/admin/certs/sign', body);

    const { token, create } = await loadOperators(a);
    const [jane, auditor] = [await create('jane', 'ca_ra'), await create('joe', 'auditor')];
    assert.match((await akamu(a, auditor, 'cert', 'sign', file)).err, /requires the ca_ra role/);
    const args = ['cert', 'sign', file, '--name', 'ilo', '--name', '192.0.2.7', '--days', '10'];
    assert.match((await akamu(a, jane, ...args, '-o', `${file}.pfx`)).err, /the output is PEM/);
    const preview = await akamu(a, jane, ...args, '--dry-run');
    assert.match(preview.out, /names +ilo, ilo\.example\.com, 192\.0\.2\.7\n/);
    const replaced = await akamu(a, jane, ...args, '--dry-run', '--replace-names');
    assert.match(replaced.out, /subject +CN "ilo"\n.*\nleft out +CN "ilo\.example\.com"\n/);
    const { out, err, code } = await akamu(a, jane, ...args);
    assert.is(code, 0, err);
    const certificate = new X509Certificate(out);
    assert.is(certificate.subject, 'CN=ilo.example.com');
    assert.is(certificate.subjectAltName, 'DNS:ilo, DNS:ilo.example.com, IP Address:192.0.2.7');
    assert.ok(certificate.verify(new X509Certificate(fromPem(out)[1]!.der).publicKey));

    const serial = certificate.serialNumber.toLowerCase();
    const api = new ApiClient(b.url, new Coverage()).as(token);
    const eventually = (target: string, holds: (answer: Loose) => boolean) => {
      return until(
        async () => holds(await api.ok('GET', target)),
        () => `${target} lacks it`,
      );
    };
    const soon = new Date(Date.now() + 14 * DAY_MS).toISOString();
    await eventually(
      `/admin/certs?source=manual&notRenewed=true&endsBefore=${soon}`,
      ({ items }) => {
        return items.length === 1 && items[0].serial === serial && items[0].operator === 'jane';
      },
    );
    assert.equal((await api.ok('GET', '/admin/certs?source=acme'))['items'], []);
    await eventually(`/admin/audit?text=${serial}`, ({ items }) => items[0]?.event.by === 'jane');
    await eventually('/admin/log/entries/0', ({ entries }) => {
      return entries.some((entry: Loose) => entry['der'] === certificate.raw.toString('base64'));
    });
    assert.is(
      (await akamu(b, jane, 'cert', 'revoke', serial, '--reason', 'keyCompromise')).code,
      0,
    );
    assert.match(
      (await akamu(b, jane, 'cert', 'sign', file)).err,
      /compromised; generate a new key\n$/,
    );
  }));

test.run();
