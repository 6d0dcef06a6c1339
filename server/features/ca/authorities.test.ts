// What a database stores about its CA, on every kind of database.

import { randomBytes, X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import type { Log } from '../../../io/log.ts';
import type { Store } from '../../../io/store/store.ts';
import { MARIADB, POSTGRES, suiteOn } from '../../../io/store/testing/test-database.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { CaError } from '../../ca/config.ts';
import { firstSecret } from '../../ca/files/cluster-secret-file.ts';
import { rootListFile } from '../../ca/testing/ceremony.ts';
import { createCas } from '../../cli/testing/node-directory.ts';
import type { Config } from '../../config/config.ts';
import { openStore } from '../../node/store.ts';
import { readConfig } from '../../testing/config.ts';
import { openAuthorities, rebuildAuthorities, rememberAuthorities } from './authorities.ts';
import type { Authorities } from './issuers.ts';
import { NextKeys } from './next-keys.ts';
import { plainConfig } from './plain-config.ts';
import { EMPTY_DATABASE } from './stored.ts';

interface Fixture {
  readonly directory: string;
  readonly config: Config;
  readonly store: Store;
  readonly lines: string[];
  readonly log: Log;
  readonly open: (ids?: readonly string[]) => Promise<Authorities>;
}

async function withFixture(url: string | undefined, run: (fixture: Fixture) => Promise<void>) {
  const directory = tempDir();
  const database = url ?? `sqlite://${join(directory, 'akamu.db')}`;
  const config = configOf(directory, database, ['default']);
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line));
  const store = await openStore(SCHEMA, config.database, { mustExist: false });
  const open: Fixture['open'] = async (ids = ['default']) => {
    const withIds = configOf(directory, database, ids);
    createCas(withIds);
    return (await openAuthorities(withIds, store, log)).authorities;
  };
  try {
    await run({ directory, config, store, lines, log, open });
  } finally {
    await store.close();
  }
}

function configOf(directory: string, database: string, ids: readonly string[]): Config {
  const cas = ids.map((id, at) => {
    const files = `key_file = "${directory}/${id}/key.pem"\ncert_file = "${directory}/${id}/cert.pem"\n`;
    return `[[ca]]\nid = "${id}"\nis_default = ${at === 0}\n${files}`;
  });
  const read = readConfig(`[database]\nurl = "${database}"\n${cas.join('')}`, 'test');
  if (!read.ok) throw new Error(JSON.stringify(read.errors));
  return read.config;
}

async function refuses(opening: Promise<unknown>, pattern: RegExp): Promise<void> {
  const error = await opening.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  assert.instance(error, CaError);
  assert.match((error as CaError).message, pattern);
}

type Define = (title: string, run: () => Promise<void>) => void;

function tests(
  test: Define,
  fixture: (run: (fixture: Fixture) => Promise<void>) => Promise<void>,
): void {
  test('a CA is remembered once, and neither recreated nor replaced after its files are deleted', () =>
    fixture(async ({ directory, config, store, log, open }) => {
      await rememberAuthorities(store, await open());
      const metadata = await store.meta();
      await rememberAuthorities(store, await open());
      assert.equal(await store.meta(), metadata);
      rmSync(join(directory, 'default'), { recursive: true });
      await refuses(openAuthorities(config, store, log), /CA "default" does not exist here/);
      assert.not.ok(readdirSync(directory).includes('default'));
      await refuses(open(), /is not the CA that the database .* knows as "default"/);
    }));

  test('a running node keeps its CA, and applies a revocation, if the files are deleted or replaced', () =>
    fixture(async ({ directory, config, log, open }) => {
      const authorities = new Map(await open());
      const { issuer, chainPem } = authorities.get('default')!;
      const entry = { serial: issuer.certificate.serial, atMs: Date.now(), reason: 2 };
      const crl = rootListFile(
        plainConfig(config, config.ca[0]!),
        { nowMs: Date.now(), random: randomBytes },
        [entry],
      );
      const files = [{ ...crl, ca: 'default' }];
      const stored = { ...EMPTY_DATABASE, files, planned: [] };
      const source = { ...stored, nextKeys: new NextKeys(log), secret: firstSecret(issuer.key) };
      const folder = join(directory, 'default');
      rmSync(folder, { recursive: true });
      rebuildAuthorities(config, authorities, source, log);
      assert.is(authorities.get('default')!.revocation?.serial, entry.serial);
      assert.not(existsSync(folder));
      await open(['other']);
      renameSync(join(directory, 'other'), folder);
      rebuildAuthorities(config, authorities, source, log);
      assert.is(authorities.get('default')!.chainPem, chainPem);
    }));

  test('RFC 5280 §5: CRLs belong to a name, so new CAs get distinct names, and existing duplicates a warning', () =>
    fixture(async ({ lines, open }) => {
      allowWarnings('two CAs have the same name');
      const subjects = async (ids: readonly string[]): Promise<readonly string[]> => {
        return [...(await open(ids)).values()].map(({ chainPem }) => {
          return new X509Certificate(chainPem).subject.replace('O=ACME Server\n', '');
        });
      };
      assert.equal(await subjects(['default', 'lab']), [
        'CN=ACME Server CA',
        'CN=ACME Server CA lab',
      ]);
      assert.not.match(lines.join(''), /have the same name/);
      // Earlier versions gave every CA the same name.
      await open(['old']);
      assert.equal(await subjects(['default', 'old']), ['CN=ACME Server CA', 'CN=ACME Server CA']);
      assert.match(
        lines.at(-1)!,
        /^WARN ca: two CAs have the same name, .* id="old" other="default" fix="akamu ca renew --new-key --ca old"/,
      );
    }));
}

const onSqlite = suite('sqlite: authorities');
tests(onSqlite, (run) => withFixture(undefined, run));

const onServers = [POSTGRES, MARIADB].map((server) =>
  suiteOn(server, 'authorities', (test) => {
    tests(test, async (run) => {
      const database = await server.create();
      try {
        await withFixture(database.url, run);
      } finally {
        await database.dispose();
      }
    });
  }),
);

for (const each of [onSqlite, ...onServers]) each.run();
