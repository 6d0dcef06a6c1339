// The advice about file permissions, followed on an installed service with a real user. The host's
// directories are overlaid in a mount namespace, so nothing outside the test changes.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { freeStablePorts } from '../../../tools/rig/ports.ts';
import { ServerProcess } from '../../../tools/rig/server-process.ts';

const MOUNTS = `for each in /etc /var/lib /var/log /usr/local; do
  mkdir -p "upper$each" "work$each"
  mount -t overlay overlay -o "lowerdir=$each,upperdir=$PWD/upper$each,workdir=$PWD/work$each" "$each"
done
mount -t tmpfs tmpfs /run`;
const AS_SERVICE = 'setpriv --reuid akamu --regid akamu --init-groups';
const NODE_PREFIX = '/var/lib/test-node';
const CONFIG = '/etc/akamu/akamu.toml';
const UNIT = '/etc/systemd/system/akamu.service';
const DATA = '/var/lib/akamu/data';
const PASSWORD = `"/etc/Jo's key password"`;
/** The setting names a link to the password, and has a relative path for the token. */
const SECRETS = [
  PASSWORD,
  `${DATA}/ca/key.pem`,
  `${DATA}/ca/cluster-secret.pem`,
  '/var/lib/akamu/-token',
];
/** Owners and modes with which the service can read a file, but others can too. */
const EXPOSED = ['root:root 644', 'root:akamu 664', 'akamu:root 644', 'nobody:daemon 604'];

const canRun =
  spawnSync('unshare', ['-m', 'sh', '-ec', `${MOUNTS}; setfacl -m u:0:r .`], { cwd: tempDir() })
    .status === 0;
const test = skipIf(
  suite('permissions'),
  canRun ? undefined : 'needs root, overlay mounts and setfacl',
);
const directory = tempDir();
let holder: ChildProcess | undefined;
let server: ServerProcess | undefined;

/** The arguments of nsenter. */
function inside(script: string): string[] {
  const prelude = 'umask 022; PATH=/usr/local/bin:/usr/sbin:$PATH';
  return ['-m', '-t', String(holder!.pid), 'sh', '-ec', `${prelude}\n${script}`];
}

/** Runs as root, in the root directory. */
function sh(script: string): string {
  const options = { encoding: 'utf8', timeout: 300_000 } as const;
  const { status, stdout, stderr } = spawnSync('nsenter', inside(script), options);
  assert.is(status, 0, `${script}\n${stdout}${stderr}`);
  return stdout;
}

function setPermissions(file: string, ownerAndMode: string): void {
  const [owner, mode] = ownerAndMode.split(' ');
  sh(`setfacl -b ${file}; chown ${owner} ${file}; chmod ${mode} ${file}`);
}

/** Each `shift` pairs the secrets with other owners. */
function exposeSecrets(shift: number): void {
  for (const [index, file] of SECRETS.entries())
    setPermissions(file, EXPOSED[(index + shift) % EXPOSED.length]!);
}

function commandsFrom(line: string, count: number): readonly string[] {
  const output = sh(`${line} 2>&1 || true`);
  const commands =
    output.match(/\b(?:chmod|chgrp|chown|setfacl|akamu service install --config) .*/g) ?? [];
  assert.is(commands.length, count, output);
  return commands;
}

/** Runs the commands that `line` prints. The service must then restart without a warning. */
async function follow(line: string, count: number): Promise<void> {
  for (const command of commandsFrom(line, count)) sh(command);
  await server!.stop();
  await server!.start();
  assert.not.match(sh(`${line} 2>&1`), /other users/i);
  assert.not.match(sh('akamu status --json'), 'secret-readable');
}

test('the service is installed, and its keys are encrypted', async () => {
  // `cat` ends with this process.
  holder = spawn('unshare', ['-m', 'sh', '-ec', `${MOUNTS}; echo; exec cat`], { cwd: directory });
  await once(holder.stdout!, 'data');
  const [port, adminPort] = await freeStablePorts(2);
  // The installer would copy a Node.js in a private directory, but not its shared libraries.
  sh(`mkdir -p ${NODE_PREFIX}; mount --bind '${dirname(process.execPath)}/..' ${NODE_PREFIX}`);
  sh(`cd ${directory}; mkdir node; cd node
    mkdir -p -m 700 /etc/akamu; setfacl -d -m u:daemon:r /etc/akamu
    printf 'listen_addr = "127.0.0.1:${port}"\n[admin]\nlisten_addr = "127.0.0.1:${adminPort}"\n[[ca]]\n' > akamu.toml
    ${NODE_PREFIX}/bin/node '${ENTRY_POINT}' service install
    akamu ca create`);
  const owners = sh('find /var/lib/akamu -printf "%u\\n" | sort -u');
  assert.is(owners.trim(), 'akamu', "a CA that root creates must belong to the service's user");
  server = await ServerProcess.start({
    name: 'the service',
    command: 'nsenter',
    args: inside(`cd /var/lib/akamu; exec ${AS_SERVICE} akamu serve --config ${CONFIG}`),
    cwd: directory,
    logFile: `${directory}/log`,
    readyUrl: `http://127.0.0.1:${adminPort}/readyz`,
  });
  sh(`echo a-long-enough-password | tee ${PASSWORD} > /var/lib/akamu/-token
    ln -s ${PASSWORD} /etc/akamu/password
    sed -i '/^..ca..$/a key_password_file = "/etc/akamu/password"' ${CONFIG}
    echo '[notices]
      webhook_url = "http://127.0.0.1:${adminPort}/hook"
      webhook_token = { file = "-token" }' >> ${CONFIG}
    akamu ca encrypt`);
});

test.after(async () => {
  await server?.kill();
  holder?.kill();
});

for (const [shift, [printer, line]] of Object.entries({
  'config check, run by root': 'akamu config check',
  'config check, run by the service user': `${AS_SERVICE} akamu config check`,
  'the finding': 'akamu status',
}).entries()) {
  test(`secrets become private as advised by ${printer}`, async () => {
    exposeSecrets(shift);
    await follow(line, SECRETS.length);
  });
}

test('the service is not given a root key that it could not read', async () => {
  setPermissions(`${DATA}/ca/root-key.pem`, 'root:daemon 640');
  await follow('akamu status', 1);
  sh(`${AS_SERVICE} test ! -r ${DATA}/ca/root-key.pem`);
});

test('the service gets access to its config file, secrets and database', async () => {
  await server!.stop();
  const files = [...SECRETS, CONFIG, `${DATA}/akamu.db`];
  for (const file of files) setPermissions(file, 'root:root 600');
  await follow('akamu config check', files.length);
  sh(`${AS_SERVICE} test ! -w ${CONFIG}`);
});

test('the service gets back a directory that root has copied', async () => {
  await server!.stop();
  sh(`chown -R root:root ${DATA}; chmod -R go= ${DATA}`);
  await follow(`${AS_SERVICE} akamu config check`, 1);
});

test('a directory that other programs use is not given to the service', () => {
  sh(`cp ${CONFIG} /etc/akamu/saved; mkdir -m 700 /etc/shared; echo token > /etc/shared/token
    sed -i 's,"-token","/etc/shared/token",' ${CONFIG}`);
  const output = sh(`akamu config check 2>&1 || true; cat /etc/akamu/saved > ${CONFIG}`);
  assert.match(output, 'namei -l /etc/shared/token');
});

test('the advice for a link of the service user lets root write through it', () => {
  sh(`mkdir /etc/tls; ${AS_SERVICE} ln -s /etc/tls "${DATA}/a link"`);
  const line = `akamu cert create host.test --out "${DATA}/a link/host.crt"`;
  sh(`${commandsFrom(line, 1)[0]}; ${line}`);
});

test('the installer shares the usual password file, however it was copied', () => {
  const usual = '/etc/akamu-key-password';
  sh(
    `cp ${PASSWORD} ${usual}; cp ${CONFIG} /etc/akamu/saved; sed -i 's,/etc/akamu/password,${usual},' ${CONFIG}`,
  );
  for (const permissions of [
    'root:root 640',
    'daemon:daemon 660',
    '4242:999 440',
    'root:root 400',
    'daemon:daemon 777',
  ]) {
    setPermissions(usual, permissions);
    sh(`akamu service install --config ${CONFIG}; ${AS_SERVICE} test -r ${usual} -a ! -w ${usual}`);
    sh(`runuser -u daemon -- test ! -r ${usual}`);
  }
  sh(`cat /etc/akamu/saved > ${CONFIG}`);
});

test('the installer says how to share a file that the service cannot read', async () => {
  await server!.stop();
  setPermissions(PASSWORD, 'root:daemon 640');
  await follow(`akamu service install --config ${CONFIG}`, 1);
});

test('another service keeps a secret that it reads through its group or an ACL', async () => {
  for (const [permissions, acl] of [
    ['root:daemon 640'],
    ['root:daemon 644'],
    ['root:root 600', 'u:daemon:r'],
  ]) {
    setPermissions(PASSWORD, permissions!);
    if (acl) sh(`setfacl -m ${acl} ${PASSWORD}`);
    await follow('akamu config check', 1);
    sh(`runuser -u daemon -- test -r ${PASSWORD}; runuser -u nobody -- test ! -r ${PASSWORD}`);
  }
});

test('the files follow a numeric user and group in a drop-in, and come back', async () => {
  await server!.stop();
  sh(`mkdir ${UNIT}.d
    printf '[Service]\nUser=%s\nGroup=%s\n' $(id -u daemon) $(id -g daemon) > ${UNIT}.d/user.conf
    akamu service install; runuser -u daemon -- akamu config check; rm -r ${UNIT}.d`);
  await follow('akamu config check', 3);
});

test('without a unit, secrets stay readable for the owner of the database', async () => {
  sh(`rm ${UNIT}`);
  exposeSecrets(0);
  await follow(`cd /var/lib/akamu; akamu config check --config ${CONFIG}`, SECRETS.length);
});

test.run();
