// A node that becomes a service, on a host where no two files, users or groups are the same.

import childProcess from 'node:child_process';
import { chownSync, existsSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import type { Context } from '../../cli/command.ts';
import { enter, put } from '../../cli/testing/node-directory.ts';
import { fileSettings } from '../../config/file-settings.ts';
import { SCHEMA } from '../../testing/config.ts';
import {
  configIn,
  contentsIn,
  createHost,
  distinct,
  pathsOn,
  without,
} from '../../testing/distinct-host.ts';
import { dataOwner, processUser, serviceUser } from './server-user.ts';
import { installOn } from './service.ts';
import { InstalledService } from './systemd/installed-service.ts';
import { type System, servicePaths } from './systemd/system.ts';

const TEMPLATE = readFileSync(new URL('../../../deploy/akamu.service', import.meta.url), 'utf8');
const home = process.cwd();
const { USER, LOGIN, MEMBER, GROUP, EXTRA } = distinct({
  USER: { name: 'pki', id: 1001 },
  /** The user's groups: the primary one, and another. */
  LOGIN: { name: 'staff', id: 1002 },
  MEMBER: { name: 'hsm', id: 1003 },
  /** The unit's groups. */
  GROUP: { name: 'keys', id: 1004 },
  EXTRA: { name: 'tls', id: 1005 },
});
const LOOKUPS: Readonly<Record<string, string>> = Object.fromEntries([
  [`id -u ${USER.name}`, `${USER.id}`],
  [`id -g ${USER.name}`, `${LOGIN.id}`],
  [`id -G ${USER.name}`, `${LOGIN.id} ${MEMBER.id}`],
  [`getent passwd ${USER.id}`, `${USER.name}:x:${USER.id}:${LOGIN.id}::/:`],
  ...[LOGIN, MEMBER, GROUP, EXTRA].flatMap(({ name, id }) =>
    [name, id].map((key) => [`getent group ${key}`, `${name}:x:${id}:${USER.name}`]),
  ),
]);

/** A scratch root with this drop-in. Its programs only record their command lines. */
function hostWith(dropIn: string): { readonly system: System; readonly calls: string[] } {
  const root = realpathSync(tempDir());
  enter(root, {
    'usr/bin/node': 'node',
    'usr/lib/akamu/package.json': '{}',
    'usr/lib/akamu/dist/server/main.js': 'main',
    'usr/lib/akamu/deploy/akamu.service': TEMPLATE,
    'etc/systemd/system/akamu.service.d/user.conf': dropIn,
  });
  const calls: string[] = [];
  const run: System['run'] = (...words) => void calls.push(words.join(' ').replaceAll(root, ''));
  return {
    system: { root, node: `${root}/usr/bin/node`, package: `${root}/usr/lib/akamu`, run },
    calls,
  };
}

function withLookups(body: () => unknown): Promise<void> {
  const lookUp = (program: string, args: readonly string[]) => {
    const stdout = LOOKUPS[[program, ...args].join(' ')];
    return { status: stdout === undefined ? 2 : 0, stdout };
  };
  return withStub(
    childProcess,
    'spawnSync',
    lookUp as unknown as typeof childProcess.spawnSync,
    body,
  );
}

useCheapPassphrases(test);
test.after.each(() => process.chdir(home));

test('each setting keeps its own file, and each file goes to the right user and group', async () => {
  const { system, calls } = hostWith(`User=${USER.name}\nGroup=${GROUP.name}`);
  const directory = join(system.root, 'home/me');
  const logs = join(system.root, 'var/log/ca');
  const contents = createHost(directory, 'old', {
    listen_addr: `127.0.0.1:${await freeStablePort()}`,
    'debug.record_dir': logs,
  });
  put({ 'old-database/old': 'records', 'old-database/old-wal': 'latest records' });
  const context = { stderr: () => {}, schema: async () => SCHEMA } as unknown as Context;
  await installOn(system, new Map(), context);

  const { config, state } = servicePaths(system);
  enter(join(system.root, 'elsewhere'));
  assert.equal(contentsIn(config), contents);
  const files = fileSettings(configIn(config)).map(({ file }) => file);
  assert.equal(
    files.filter((file) => file.startsWith(directory)),
    [],
  );
  const database = ['', '-wal'].map((end) =>
    readFileSync(`${state}/old-database/old${end}`, 'utf8'),
  );
  assert.equal(database, ['records', 'latest records']);
  const kept = Object.entries(pathsOn('old')).filter(([, path]) =>
    existsSync(join(directory, path)),
  );
  assert.equal(
    kept.map(([setting]) => setting).sort(),
    Object.keys(
      without(contents, /^ca\..\.(?!key_password)/, /^admin|signing_key|cluster_secret|audit_log/),
    ).sort(),
    'only the inputs, which other programs may read, must also stay in place',
  );
  const [owner, reader] = [`${USER.name}:${GROUP.name}`, `root:${GROUP.name}`];
  assert.equal([...new Set(calls.filter((call) => /^chown(?!.*trial)/.test(call)))].sort(), [
    `chown -R -h ${owner} /var/lib/akamu`,
    `chown ${owner} /var/log/ca`,
    `chown ${reader} /etc/akamu`,
    `chown ${reader} /etc/akamu-key-password`,
    `chown ${reader} /etc/akamu/akamu.toml`,
    `chown ${reader} /etc/akamu/old-ca.1.key_password_file-old`,
  ]);
  assert.equal(
    calls.filter(
      (call) => call.startsWith('runuser') && !call.startsWith(`runuser -u ${USER.name} `),
    ),
    [],
  );
});

for (const by of ['name', 'id'] as const) {
  test(`the service's user and groups are found by ${by}`, () =>
    withLookups(() => {
      const dropIn = `User=${USER[by]}\nGroup=${GROUP[by]}\nSupplementaryGroups=${EXTRA[by]}`;
      const { system, calls } = hostWith(dropIn);
      const service = InstalledService.planned({
        ...system,
        run: (...words) => system.run(...words) ?? 'denied',
      });
      const { gids, ...user } = serviceUser(service)!;
      assert.equal(user, { uid: USER.id, name: USER.name, group: `${GROUP[by]}` });
      assert.equal(new Set(gids), new Set([MEMBER.id, GROUP.id, EXTRA.id]));
      service.run('true');
      assert.equal(calls, [
        `runuser -u ${USER.name} -- true`,
        `runuser -u ${USER.name} -G ${GROUP.name} -G ${EXTRA.name} -- true`,
      ]);
    }));
}

test("a unit without a group has its user's primary one", () =>
  withLookups(() => {
    const { system } = hostWith(`User=${USER.name}\nGroup=`);
    assert.equal(serviceUser(InstalledService.planned(system))!.gids, [MEMBER.id, LOGIN.id]);
  }));

test('the server knows its own user and groups', () => {
  const { getuid, getgid, getgroups } = process;
  Object.assign(process, {
    getuid: () => USER.id,
    getgid: () => GROUP.id,
    getgroups: () => [EXTRA.id],
  });
  try {
    assert.equal(processUser(), { uid: USER.id, group: `${GROUP.id}`, gids: [EXTRA.id] });
  } finally {
    Object.assign(process, { getuid, getgid, getgroups });
  }
});

skipIf(test, process.getuid?.() === 0 ? undefined : 'needs root')(
  "without a service, the server's user is the owner of the database",
  () => {
    enter(tempDir(), { 'akamu.toml': '', 'data/akamu.db': '' });
    chownSync('data', MEMBER.id, EXTRA.id);
    chownSync('data/akamu.db', USER.id, GROUP.id);
    assert.equal(dataOwner(configIn()), { uid: USER.id });
  },
);

test.run();
