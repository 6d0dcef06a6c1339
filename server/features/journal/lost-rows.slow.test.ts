// What the commands and OCSP show after a single node has lost the row of a revoked certificate.

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { akamu, createCertificate } from './testing/host.ts';

const test = skipIf(suite(), NO_OPENSSL);

const status = async (): Promise<string> => (await runCommand(['status', '--json'])).out;

test('OCSP still says revoked, and the last intact backup is kept until the loss is accepted', async () => {
  allowWarnings(
    'a restore would be refused',
    'the backup is missing some rows',
    'this backup is incomplete',
  );
  const home = process.cwd();
  const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
  const node = await AkamuProcess.create({ directory: join(tempDir(), 'node'), validation });
  process.chdir(node.directory);
  try {
    await node.start();
    await akamu(`cert revoke ${await createCertificate('a')} --yes`);
    await akamu('backup ../night');
    await node.stop();
    const connection = connectSqlite(node.databaseFile, 5000);
    connection.exec("DELETE FROM records WHERE state = 'revoked'");
    connection.close();
    await node.start();
    const query = `ocsp -noverify -issuer ca/cert.pem -cert a.crt -url ${node.baseUrl}/ca/ocsp`;
    assert.match(execFileSync('openssl', query.split(' '), { encoding: 'utf8' }), 'a.crt: revoked');
    assert.match(await status(), 'data-loss');
    assert.match(await akamu('backup ../night --force', 1), 'that the database has lost');
    assert.match(await akamu('backup ../noon'), 'this backup is incomplete');
    assert.match(await akamu('restore ../noon --force --dry-run'), 'is missing some rows');
    assert.match(await akamu('node accept-loss --yes'), 'lost: rows that were deleted or changed');
    assert.not.match(await status(), 'data-loss');
    await akamu('backup ../night --force');
  } finally {
    await node.kill();
    process.chdir(home);
  }
});

test.run();
