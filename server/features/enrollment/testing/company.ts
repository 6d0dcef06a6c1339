// A company's servers, on loopback: two nodes behind HAProxy, an identity provider, and nginx and
// OpenVPN, which require client certificates.
// Invariant: every verdict on a certificate comes from nginx or OpenVPN.

import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startNginx } from '../../../../tools/interop/checks/nginx.ts';
import { isInstalled, runUntil, succeed } from '../../../../tools/interop/program.ts';
import { runAkamu } from '../../../../tools/rig/akamu-command.ts';
import { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { NO_LOOPBACK_RANGE } from '../../../../tools/rig/requirements.ts';
import { ServerProcess } from '../../../../tools/rig/server-process.ts';
import { openTestbed, type Testbed } from '../../../../tools/rig/testbed.ts';
import { tokenSettings } from '../../../../tools/rig/token-issuer.ts';
import { startProvider } from '../../../openid/testing/real-provider.ts';

export interface Download {
  /** The path of the PKCS#12 file. */
  readonly file: string;
  readonly password: string;
}

export type Company = Awaited<ReturnType<typeof startCompany>>;
type AtEnd = (close: () => unknown) => void;

const MISSING = ['haproxy', 'nginx', 'openvpn', 'curl', 'openssl'].filter(
  (name) => !isInstalled(name),
);
/** The reason to skip, or undefined. */
export const NO_COMPANY = MISSING.length > 0 ? `needs ${MISSING.join(', ')}` : NO_LOOPBACK_RANGE;

const HOSTS = ['127.0.0.2', '127.0.0.3'];
/** Only the handshake matters, so the machine needs no /dev/net/tun. */
const NO_TUNNEL = '--dev null --dev-type tun --ifconfig-noexec --route-noexec';

/** `accounts` has the provider's claims for each subject. The profile is `staff`. */
export async function startCompany(accounts: Readonly<Record<string, object>>, atEnd: AtEnd) {
  const testbed = await openTestbed();
  atEnd(testbed.close);
  const { directory, validation, tls } = testbed;
  const baseUrl = `https://127.0.0.1:${await freeStablePort()}`;
  const client = {
    id: 'people',
    secret: 'hunter2',
    redirectUri: `${baseUrl}/login/staff/callback`,
  };
  const { issuer, close } = await startProvider(client, accounts);
  atEnd(close);
  const names = ['email:{email:user}@example.com'];
  const staff = { issuer, audience: client.id, client_secret: client.secret, names };
  const more = tokenSettings({ staff: { ...staff, claims: { groups: 'vpn' } } }, ['email:.+']);

  // The printed configuration expects the same port on every node.
  const port = await freeStablePort();
  const nodes: AkamuProcess[] = [];
  for (const host of HOSTS) {
    const own = { directory: join(directory, host), listen: `${host}:${port}` };
    const shared = { validation, baseUrl, more, gossip: { interval_secs: 1 } };
    nodes.push(await AkamuProcess.create({ ...own, ...shared, tls: false }));
  }
  for (const node of nodes) atEnd(() => node.kill());
  const [first, second] = nodes.map((node) => node.setPeers(nodes)) as [AkamuProcess, AkamuProcess];
  await first.startListening();
  second.copyCa(first.caDirectory);
  await Promise.all([second.start(), first.untilReady()]);
  const akamu = (...args: string[]) => runAkamu(args, first.directory);

  // HAProxy terminates TLS, so it balances each request, even on a connection that stays open.
  const printed = await akamu('cluster', 'balancer', 'haproxy', '--nodes', HOSTS.join());
  const pemFile = join(directory, 'haproxy.pem');
  writeFileSync(pemFile, `${readFileSync(tls.certificateFile)}${readFileSync(tls.keyFile)}`);
  // Its log has the node, the status and the path of each request.
  const log = '$&\n  log stdout format raw local0\n  log-format "%s %ST %HP"';
  const config = printed.replace(/\/etc\/haproxy\/\S+/, pemFile).replace(/^defaults$/m, log);
  writeFileSync(join(directory, 'haproxy.cfg'), config);
  const balancer = launch(directory, 'haproxy', '-db -f haproxy.cfg', atEnd, `${baseUrl}/readyz`);
  await balancer.untilReady();

  const crlUrls = HOSTS.map((host) => `http://${host}:${port}/ca/crl`);
  const gateways = await startGateways(testbed, first, atEnd);
  return { baseUrl, nodes, crlUrls, akamu, balancer, ...gateways };
}

async function startGateways({ directory, tls }: Testbed, node: AkamuProcess, atEnd: AtEnd) {
  const path = (name: string) => join(directory, name);
  const trust = ['-sS', '--cacert', tls.certificateFile];
  let nginxPort = 0;
  /** OpenVPN notices the new file, but nginx reads it only when it starts. */
  const refreshCrl = async (): Promise<void> => {
    await succeed('curl', [...trust, '-fo', path('crl.pem'), `${node.baseUrl}/ca/crl.pem`]);
    nginxPort = await startNginx({ path, onEnd: atEnd }, tls, node.rootFile, path('crl.pem'));
  };
  await refreshCrl();

  const vpnPort = await freeStablePort();
  const options = `${NO_TUNNEL} --server 10.8.0.0 255.255.255.0 --dh none
    --proto tcp-server --local 127.0.0.1 --port ${vpnPort} --cert tls-cert.pem --key tls-key.pem
    --ca ${node.rootFile} --crl-verify crl.pem --remote-cert-tls client`;
  const vpn = launch(directory, 'openvpn', options, atEnd);
  await vpn.until('listen', () => vpn.log().includes('Initialization Sequence Completed'));

  /** The common name that OpenVPN admits, or its reason to refuse. */
  const connect = async ({ file, password }: Download): Promise<string> => {
    writeFileSync(path('password'), password);
    const start = vpn.log().length;
    const verdict = () =>
      /\[(.*)\] Peer Connection Initiated|VERIFY ERROR.* error=([^:]*):/.exec(
        vpn.log().slice(start),
      );
    await runUntil(() => verdict() !== null, 'openvpn', [
      ...`${NO_TUNNEL} --client --nobind --remote 127.0.0.1 ${vpnPort} tcp-client`.split(' '),
      ...['--ca', tls.certificateFile, '--pkcs12', file, '--askpass', path('password')],
    ]);
    return verdict()![1] ?? verdict()![2]!;
  };

  /** The certificate that nginx admits, or its reason to refuse. */
  const visit = async ({ file, password }: Download): Promise<X509Certificate | string> => {
    const identity = ['--cert-type', 'P12', '--cert', file, '--pass', password];
    const body = await succeed('curl', [...trust, ...identity, `https://127.0.0.1:${nginxPort}/`]);
    return body.startsWith('-----BEGIN') ? new X509Certificate(decodeURIComponent(body)) : body;
  };
  return { refreshCrl, connect, visit };
}

function launch(cwd: string, name: string, options: string, atEnd: AtEnd, readyUrl = '') {
  const [args, logFile] = [options.split(/\s+/), join(cwd, `${name}.log`)];
  const server = new ServerProcess({ name, command: name, args, cwd, logFile, readyUrl });
  server.launch();
  atEnd(() => server.kill());
  return server;
}
