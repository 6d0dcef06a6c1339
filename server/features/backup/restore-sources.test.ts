// What a restore takes from the backup, and what from the host, if both have it.

import { realpathSync, rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA as RECORDS } from '../../../core/modules.ts';
import { subsets } from '../../../core/testing/combinations.ts';
import { readBackup } from '../../../io/store/sql/sqlite-backup.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { requireConfig } from '../../cli/server-command.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configAt, createCas, enter, put } from '../../cli/testing/node-directory.ts';
import { openStore } from '../../node/store.ts';
import { SCHEMA } from '../../testing/config.ts';
import { servicePaths, thisSystem } from '../installation/systemd/system.ts';
import { missingFiles, sealFiles, unsealFiles } from './node-files.ts';
import { planRestore } from './restore-plan.ts';

const PASSPHRASE = 'a passphrase for this test';
const home = process.cwd();

useCheapPassphrases(test);
test.after(() => process.chdir(home));

const configNamed = (name: string): string => `base_url = "https://${name}.test"\n`;

test("the config file is that of --config, of this directory, of the service, or else the backup's", async () => {
  const root = realpathSync(tempDir());
  const system = { ...thisSystem(), root };
  const service = servicePaths(system);
  enter(`${root}/old`, {
    'akamu.toml': configNamed('backup'),
    [service.config]: configNamed('backup'),
    [service.unit]: '',
  });
  createCas();
  await (await openStore(RECORDS, configAt().database, { mustExist: false })).close();
  assert.is((await runCommand(['backup', 'backup'])).code, 0);
  const [ofService, byHand] = [service.config, 'akamu.toml'].map((file) =>
    sealFiles(system, requireConfig(SCHEMA, file), PASSPHRASE, () => {}),
  );
  enter(`${root}/new`);
  const files = { option: 'option.toml', directory: 'akamu.toml', service: service.config };

  await readBackup(`${root}/old/backup`, async (backup) => {
    for (const sealed of [ofService!, byHand!]) {
      const usual = sealed === ofService ? service.config : 'akamu.toml';
      const saved = unsealFiles({ ...backup, sealed }, { text: PASSPHRASE, file: 'passphrase' });
      for (const present of subsets(['option', 'directory', 'service'] as const)) {
        // Whether a command is meant for an installed service is decided in find-node.ts.
        if (sealed === byHand && present.includes('service')) continue;
        for (const file of Object.values(files)) rmSync(file, { force: true });
        for (const source of present) put({ [files[source]]: configNamed(source) });
        const configFile = present.includes('option') ? files.option : undefined;
        const options = { system, schema: SCHEMA, saved, configFile, isForced: false };
        const { config, target } = await planRestore(backup, options);
        const [winner] = present;
        assert.equal(
          [config.baseUrl, target.file, target.isNew],
          [`https://${winner ?? 'backup'}.test`, winner ? files[winner] : usual, !winner],
          `with ${present}`,
        );
      }
    }
  });
});

test("files go where the host's config file says, and the host's newer secrets stay", () => {
  const text = `ca.key_file = "host/key.pem"
tls = { cert_file = "tls.pem", key_file = "tls-key.pem" }`;
  enter(tempDir(), { 'akamu.toml': text });
  const paths = {
    'default/key': 'host/key.pem',
    '.cluster/secret': 'host/cluster-secret.pem',
    '.cluster/file/tls-key.pem': 'tls-key.pem',
  };
  const contents = new Map(Object.keys(paths).map((name) => [name, 'from the backup']));
  const written = () => missingFiles(configAt(), { contents }).map(({ path }) => path);
  assert.equal(written(), Object.values(paths));
  put({ 'host/cluster-secret.pem': 'rotated', 'tls-key.pem': 'renewed' });
  assert.equal(written(), ['host/key.pem']);
});

test.run();
