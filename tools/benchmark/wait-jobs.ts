// What the benchmark `waits` times on one node: commands, console pages, API routes and protocols.
// Invariant: a job that fails stops the benchmark, because an error is usually fast.
// Never here: jobs that need a cluster, a mail server or a token, or that have their own benchmark.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UI } from '../../server/console/paths.ts';
import { nameOf } from '../database/population.ts';
import { ariId, readCertificate } from '../drill/certificate.ts';
import { ocspStatus } from '../interop/scenarios/ocsp.ts';
import { requestFor } from '../load/csr-pool.ts';
import { issueAt } from '../load/load.ts';
import { runAkamu } from '../rig/akamu-command.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { enroll, renew } from '../rig/est-client.ts';
import type { Testbed } from '../rig/testbed.ts';

/** Runs a job, and notes how long it took. */
export type Time = <T>(what: string, job: () => Promise<T>) => Promise<T>;

export interface Subject {
  readonly testbed: Testbed;
  readonly node: AkamuProcess;
  readonly program: string;
  /** A digit that differs for each build on the same database, so that each has its own objects. */
  readonly turn: number;
}

/** Capitals are replaced by `values` in `timeCommands`. */
const COMMANDS = `ready; stats; config check; config show; reload; ca show
  cert list; cert list --name NAME; cert list --name *77*; cert list --not-renewed; cert show SERIAL
  cert create NAME --out FILE.crt --key-out FILE.key; cert renew SERIAL --dry-run
  cert export FILE.jsonl; cert prune --dry-run --retention 30; cert vouch --dry-run
  account list; account show ACCOUNT; order list; order show ORDER; eab create; eab list
  recall start --name HUNDREDTH --as TURN --yes; recall list; recall end TURN
  cert revoke --name HUNDREDTH --yes; revoke SERIAL --reason keyCompromise
  account deactivate ACCOUNT; operator list; audit list; audit export FILE.audit
  audit verify; journal held; cluster status; cluster changes --since 2020-01-01; node identity
  cluster balancer haproxy; ca renew --dry-run; ca new-root --dry-run --new-root-key FILE.root; ca csr; ca root-list`;

const MAX_PAGES = 200;

export async function timeJobs(subject: Subject, time: Time): Promise<void> {
  const { testbed, node, turn } = subject;
  const order = (name: string) => issueAt(testbed, node, requestFor(`${name}${turn}.bench.test`));
  const chain = await time('ACME: account and order', () => order('first'));
  // Its exit code is 1, because generated certificates have no valid signature.
  const status = await time('status', () => node.command('status'));
  if (!/^node +ready/.test(status)) throw new Error(status);
  await timeCommands(subject, readCertificate(chain).serial, time);
  await timeProtocols(subject, await order('second'), time);
  const { token } = await askJson(subject, `operator create bench${turn} --role administrator`);
  const get = (path: string) => fetchText(node.adminUrl + path, token);
  await timePages(get, time);
  await timeRoutes(get, time);
}

async function timeCommands(subject: Subject, serial: string, time: Time): Promise<void> {
  const { account, order } = await askJson(subject, `cert show ${serial}`);
  const { turn } = subject;
  const values: Readonly<Record<string, string>> = {
    SERIAL: serial,
    ACCOUNT: account,
    ORDER: order,
    NAME: nameOf(7),
    HUNDREDTH: `*4${turn}.bench.test`,
    TURN: `turn${turn}`,
    FILE: `file${turn}`,
  };
  for (const line of COMMANDS.split(/[;\n] +/)) {
    const filled = line.replace(/\b[A-Z]{4,}\b/g, (name) => values[name]!);
    await time(line.replace(/ --(?:out|as|yes|dry-run).*/, ''), () => run(subject, filled));
  }
}

async function timeProtocols(subject: Subject, chain: string, time: Time): Promise<void> {
  const { node, turn } = subject;
  const { issuerFile, rootFile, baseUrl } = node;
  const certificate = readCertificate(chain);
  const file = join(node.directory, 'leaf.pem');
  writeFileSync(file, certificate.pem);
  const { renewalInfo } = JSON.parse(await fetchText(node.directoryUrl));
  await time('ACME: renewal information', () => fetchText(`${renewalInfo}/${ariId(certificate)}`));
  const question = { url: `${baseUrl}/ca/ocsp`, issuerFile, rootFile, file };
  await time('OCSP, with openssl', () => ocspStatus(question));
  await time('status as JSON', () =>
    fetchText(`${baseUrl}/ca/default/status/${certificate.serial}`),
  );
  for (const path of ['/ca/crl', '/ca/crl.pem', '/ca/roots'])
    await time(path, () => fetchText(baseUrl + path));
  const key = await askJson(subject, 'eab create --shared --grant *.devices.test');
  const device = await time('EST: enrollment', () => enroll(node, `d${turn}.devices.test`, key));
  await time('EST: renewal', () => renew(node, device));
}

/** Follows the console's links, and visits one page for each path and first parameter. */
async function timePages(get: (path: string) => Promise<string>, time: Time): Promise<void> {
  const paths = new Map([[UI, UI]]);
  for (const [form, path] of paths.entries().take(MAX_PAGES)) {
    const page = await time(form, () => get(path));
    for (const [, href] of page.matchAll(new RegExp(`<a [^>]*?href="(${UI}/[^"#]*)`, 'g'))) {
      const link = href!.replaceAll('&amp;', '&');
      const { pathname, searchParams } = new URL(link, 'http://localhost');
      const withoutId = pathname.replace(new RegExp(`^(${UI}/[^/]+)/.+`), '$1/ID');
      paths.getOrInsert([withoutId, ...searchParams.keys().take(1)].join('?'), link);
    }
  }
}

/** The routes that only read, and need no parameter. */
async function timeRoutes(get: (path: string) => Promise<string>, time: Time): Promise<void> {
  type Operation = { readonly parameters?: readonly { readonly required?: boolean }[] };
  const { paths } = JSON.parse(await get('/admin/openapi.json'));
  for (const [path, { get: route }] of Object.entries<{ readonly get?: Operation }>(paths)) {
    if (route && !route.parameters?.some(({ required }) => required))
      await time(path, () => get(path));
  }
  await time('/metrics', () => get('/metrics'));
}

function run({ node, program }: Subject, line: string): Promise<string> {
  return runAkamu([...line.split(' '), '--config', node.configFile], node.directory, [], program);
}

async function askJson(subject: Subject, line: string) {
  return JSON.parse(await run(subject, `${line} --json`));
}

async function fetchText(url: string, token?: string): Promise<string> {
  const response = await fetch(url, { headers: token ? { Authorization: `Bearer ${token}` } : {} });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} returned ${response.status}: ${text.slice(0, 500)}`);
  return text;
}
