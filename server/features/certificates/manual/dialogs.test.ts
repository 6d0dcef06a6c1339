// A manual renewal does not count for a client's certificate, and both the console and the command say so.

import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { adminConfig, runCommand } from '../../../cli/testing/command.ts';
import type { Viewer } from '../../../console/frame.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { withMembers } from '../../../testing/members.ts';
import type { CertificateDetails } from '../queries/certificates.ts';
import { renewalDialogs } from './dialogs.ts';
import { MANUAL_ROUTES } from './routes.ts';

const VIEWER = { caller: { role: 'administrator' }, routes: MANUAL_ROUTES } as unknown as Viewer;

test('a renewal warns exactly if the old certificate stays unrenewed', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('the old certificate belongs', 'the renewal adds extended key usage');
    const node = await start('a');
    const config = adminConfig(directory, node.port);
    const client = new AcmeClient();
    await client.register(node);
    const { pem } = await client.certificate([node], 'www.example.com');
    let serial = new X509Certificate(pem).serialNumber.toLowerCase();
    // The second round renews the result of the first, which is a manual certificate.
    for (const staysUnrenewed of [true, false]) {
      const old = (await (await node.admin(`/admin/certs/${serial}`)).json()) as CertificateDetails;
      const warnings = renewalDialogs(old, [], VIEWER)!.markup.match(/counts as unrenewed/g);
      assert.is(warnings?.length, staysUnrenewed ? 2 : undefined);
      const options = ['-o', join(directory, `${serial}.crt`), '--json', '--config', config];
      const { out, err } = await runCommand(['cert', 'renew', serial, ...options]);
      assert.is(/counts\s+as\s+unrenewed/.test(err), staysUnrenewed, err);
      const listed = await (await node.admin('/admin/certs?notRenewed=true')).text();
      assert.is(listed.includes(serial), staysUnrenewed);
      serial = JSON.parse(out).serial;
    }
  }));

test.run();
