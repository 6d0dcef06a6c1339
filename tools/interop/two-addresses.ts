// `npm run interop:addresses`: measures what each client does when the CA's name has two addresses,
// and the first one refuses connections or is silent. Needs root and nftables.
// Invariant: each trial has its own network and /etc/hosts, and counts only if the firewall saw the
// client try the bad address first.

import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { readCommandLine } from '../rig/command-line.ts';
import { atExit } from '../rig/scope.ts';
import { Certbot } from './clients/certbot.ts';
import { Lego } from './clients/lego.ts';
import { DnsApi } from './fixture/dns-api.ts';
import { Fixture } from './fixture/fixture.ts';
import { CLIENTS, visit } from './scenarios/client.ts';

type Order = (fixture: Fixture, akamu: AkamuProcess) => Promise<unknown>;

interface Trial {
  readonly title: string;
  readonly order: Order;
  /** What nftables does with packets to the bad address. */
  readonly verdict: string;
}

const USAGE = `Usage: npm run interop:addresses -- [WORD]

  WORD   run only the trials with this word in their title`;

const NAME = 'ca.example.test';
/** Both share as long a prefix with 127.0.0.1, so resolvers keep their order (RFC 6724 §6). */
const BAD = '127.0.0.2';
const GOOD = '127.0.0.3';
const AT_A_TIME = 3;
/** Set only for a child process, which is inside its namespaces. */
const TRIAL_VARIABLE = 'AKAMU_INTEROP_TRIAL';

const ORDERS: Readonly<Record<string, Order>> = {
  certbot: (fixture, akamu) => {
    const certbot = new Certbot(fixture, akamu);
    return certbot.run(...certbot.http01([fixture.host('www')]));
  },
  lego: (fixture, akamu) =>
    new Lego(fixture, akamu).run([fixture.host('www')], 'http-01', [], 'run'),
  ...Object.fromEntries<Order>(
    CLIENTS.map((client) => [client.title, (fixture, akamu) => visit(fixture, client, akamu)]),
  ),
};

const TRIALS: readonly Trial[] = Object.entries(ORDERS).flatMap(([client, order]) => [
  { title: `${client}, refusing`, order, verdict: 'reject with tcp reset' },
  { title: `${client}, silent`, order, verdict: 'drop' },
]);

const own = TRIALS.find(({ title }) => title === process.env[TRIAL_VARIABLE]);
await (own === undefined ? runAll() : runTrial(own));

async function runAll(): Promise<void> {
  const word = readCommandLine(USAGE, (args) =>
    parseArgs({ args: [...args], allowPositionals: true }).positionals.join(' '),
  );
  const queue = TRIALS.filter(({ title }) => title.toLowerCase().includes(word.toLowerCase()));
  const isolated = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const args = [...isolated, process.execPath, fileURLToPath(import.meta.url)];
  const runInTurn = async (): Promise<void> => {
    for (let trial = queue.shift(); trial; trial = queue.shift()) {
      const env = { ...process.env, [TRIAL_VARIABLE]: trial.title };
      process.stdout.write((await promisify(execFile)('unshare', args, { env })).stdout);
    }
  };
  await Promise.all(Array.from({ length: AT_A_TIME }, runInTurn));
}

async function runTrial({ title, order, verdict }: Trial): Promise<void> {
  const parent = mkdtempSync(join(tmpdir(), 'akamu-interop-'));
  atExit(() => rmSync(parent, { recursive: true, force: true }));
  createNetwork(join(parent, 'hosts'), verdict);
  const dnsApi = new DnsApi();
  await dnsApi.open();
  const fixture = await Fixture.open('trial', parent, dnsApi, 1);
  const akamu = await fixture.server({ listen: `${GOOD}:443`, baseUrl: `https://${NAME}` });
  const startedMs = performance.now();
  const outcome = await order(fixture, akamu).then(
    () => 'a certificate',
    (error: Error) => `no certificate (${error.message.replace(/\s+/g, ' ').slice(-200)})`,
  );
  const secs = Math.round((performance.now() - startedMs) / 1000);
  console.log(`${title}: ${describeConnections()}; after ${secs} s, ${outcome}`);
  await fixture.close();
  await dnsApi.close();
  // A program that the client started may still be waiting for the silent address.
  process.exit(0);
}

function createNetwork(hostsFile: string, verdict: string): void {
  writeFileSync(hostsFile, `127.0.0.1 localhost\n${BAD} ${NAME}\n${GOOD} ${NAME}\n`);
  execFileSync('mount', ['--bind', hostsFile, '/etc/hosts']);
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  execFileSync('nft', [
    `table ip trial {
      set connections { type ipv4_addr . inet_service; flags dynamic; timeout 59m; }
      chain input {
        type filter hook input priority 0
        tcp dport 443 tcp flags syn add @connections { ip daddr . tcp sport }
        ip daddr ${BAD} tcp dport 443 ${verdict}
      }
    }`,
  ]);
}

/** Each entry of the set expires a fixed time after its first packet, which dates that packet. */
function describeConnections(): string {
  const set = execFileSync('nft', ['list set ip trial connections'], { encoding: 'utf8' });
  const entries = [...set.matchAll(/(\S+) \. \d+ expires (\d+)m(?:(\d+)s)?(?:(\d+)ms)?/g)];
  const startSecs = (address: string): number[] =>
    entries
      .filter((entry) => entry[1] === address)
      .map(
        ([, , minutes, secs = 0, ms = 0]) =>
          60 * Number(minutes) + Number(secs) + Number(ms) / 1000,
      );
  const bad = startSecs(BAD);
  const good = startSecs(GOOD);
  const delaySecs = Math.min(...good) - Math.min(...bad);
  if (bad.length === 0 || delaySecs < 0) throw new Error('the bad address was not tried first');
  const move = good.length === 0 ? 'did not move on' : `moved on after ${delaySecs.toFixed(1)} s`;
  return `${move}; connections to the bad address: ${bad.length}`;
}
