// `akamu cluster balancer`. The real programs run its output in .ci/stages/pages.

import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../../core/lib/errors.ts';
import { explanationText } from '../../../../core/lib/explanation.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { put } from '../../../cli/testing/node-directory.ts';
import { type ResolvedHost, resolveCluster, resolveListed } from '../setup/node-addresses.ts';

const directory = tempDir();
const CLUSTER = `listen_addr = "[::]:8443"
base_url = "https://ca.test"
ca_listen_addr = "[::]:8080"
[[ca]]
crl_url = "http://ca.test/ca/crl"
`;

function balancer(
  program: string,
  config: string,
  nodes = '10.0.0.2, [fd00::1]',
): Promise<CommandRun> {
  const file = join(directory, 'akamu.toml');
  put({ [file]: config });
  return runCommand([
    'cluster',
    'balancer',
    program,
    '-c',
    file,
    ...(nodes ? ['--nodes', nodes] : []),
  ]);
}

test('the ports in URLs map to the ports of the nodes, with health checks', async () => {
  for (const [program, ...parts] of [
    [
      'haproxy',
      'bind :443\n',
      'bind :80\n',
      'httpchk GET /readyz',
      'node2 [fd00::1]:8443 check check-ssl',
      'node1 10.0.0.2:8080 check',
    ],
    [
      'nginx',
      'stream {',
      '[server] listen_only_when_ready = true',
      'listen 443;',
      'listen 80;',
      'server [fd00::1]:8443 max_fails=1',
      'server 10.0.0.2:8080 ',
    ],
    [
      'caddy',
      'https://:443 {',
      'http://:80 {',
      '10.0.0.2:8443 [fd00::1]:8443',
      'health_uri /readyz',
      'tls_server_name ca.test',
    ],
  ]) {
    const { out, err } = await balancer(program!, CLUSTER);
    for (const part of parts) assert.ok(out.includes(part), `${part} in ${out}${err}`);
  }
});

test('the balancer listens on IPv6 only if the cluster uses it', async () => {
  const ipv4 = CLUSTER.replaceAll('[::]', '0.0.0.0');
  for (const program of ['haproxy', 'nginx']) {
    const ipv6Ports = async (config: string, nodes: string) => {
      const { out } = await balancer(program, config, nodes);
      assert.match(out, '443');
      return [...out.matchAll(/(?:bind ::|listen \[::\]):(\d+)/g)].map(([, port]) => port);
    };
    assert.equal(await ipv6Ports(CLUSTER, '10.0.0.2'), ['443', '80']);
    assert.equal(await ipv6Ports(ipv4, 'fd00::1'), ['443', '80']);
    assert.equal(await ipv6Ports(ipv4, '10.0.0.2'), []);
    assert.equal(await ipv6Ports(CLUSTER, '127.0.0.11'), []);
  }
});

test('for nodes without TLS, the balancer terminates it', async () => {
  const config = `${CLUSTER}[tls]\nenabled = false\n`;
  assert.match(
    (await balancer('haproxy', config)).out,
    /:443 ssl crt .*\n.*:443 v6only ssl crt .*\n {2}mode http\n.*\n.*8443 check\n/,
  );
  assert.match(
    (await balancer('nginx', config)).out,
    /^(?![\s\S]*stream \{)[\s\S]*listen 443 ssl;/,
  );
  assert.not.match((await balancer('caddy', config)).out, 'tls_server_name');
});

test('EST is passed through, whichever side has the TLS of ACME', async () => {
  const est = `est_listen_addr = "[::]:9443"\n${CLUSTER}`;
  const proxied = '[server]\nproxy_protocol = true\ntrusted_proxies = ["10.0.0.1"]\n';
  for (const config of [est + proxied, `${est}${proxied}[tls]\nenabled = false\n`]) {
    assert.match(
      (await balancer('haproxy', config)).out,
      /listen est\n {2}bind :9443\n.*v6only\n.*:9443 check check-ssl verify none send-proxy-v2\n.*\n$/,
    );
    assert.match(
      (await balancer('nginx', config)).out,
      /\nstream \{[\s\S]*listen 9443;[^}]*proxy_pass akamu_est;[^}]*proxy_protocol on;/,
    );
    assert.match((await balancer('caddy', config)).out, '# EST is left out');
  }
  for (const program of ['haproxy', 'nginx', 'caddy']) {
    assert.not.match((await balancer(program, CLUSTER)).out, /\best\b|_est/i);
  }
});

test('health checks avoid a listener that requires client certificates', async () => {
  const required = '[tls.client_auth]\nrequired = true\n';
  assert.match(
    (await balancer('haproxy', CLUSTER + required)).out,
    '10.0.0.2:8443 check port 8080',
  );
  assert.match(
    (await balancer('haproxy', `listen_addr = "[::]:1"\n${required}`)).err,
    'set ca_listen_addr',
  );
  assert.match((await balancer('caddy', CLUSTER + required)).err, 'use haproxy or nginx');
});

test('no configuration is printed for a setup that cannot be balanced', async () => {
  for (const [program, config, nodes, message] of [
    ['squid', CLUSTER, 'a', 'use haproxy, nginx or caddy'],
    ['nginx', CLUSTER, 'a;b', 'is not a hostname'],
    ['nginx', CLUSTER, 'a,', 'is not a hostname'],
    ['nginx', CLUSTER, '10.0.0.1:8443', 'without a port'],
    ['nginx', CLUSTER, '', 'single-node mode'],
    ['nginx', '[log]', 'a', 'cannot reach 127.0.0.1:8443'],
    ['nginx', `est_listen_addr = "127.0.0.1:9443"\n${CLUSTER}`, 'a', 'set est_listen_addr'],
    ['nginx', `est_listen_addr = "[::]:443"\n${CLUSTER}`, 'a', 'cannot use it for EST'],
  ] as const) {
    const { code, out, err } = await balancer(program, config, nodes);
    assert.equal([code === 0, out], [false, '']);
    assert.match(err, message);
  }
});

test('the PROXY protocol is sent only if the nodes accept it', async () => {
  const accepting = `${CLUSTER}[server]\nproxy_protocol = true\ntrusted_proxies = ["10.0.0.9"]\n`;
  const [sends, advice] = [/send-proxy-v2|proxy_protocol on/, /^#.*proxy_protocol = true/m];
  for (const program of ['haproxy', 'nginx']) {
    for (const config of [CLUSTER, accepting]) {
      const { out } = await balancer(program, config);
      assert.equal([sends.test(out), advice.test(out)], [config === accepting, config === CLUSTER]);
    }
  }
});

test('every port in a certificate is served', async () => {
  const { out } = await balancer(
    'haproxy',
    `${CLUSTER}ocsp_url = "http://ocsp.test:2560/ca/ocsp"\n`,
  );
  assert.match(out, /bind :80\n.*\n {2}bind :2560\n/);
});

const ADDRESSES = new Map([
  ['a', '10.0.0.1'],
  ['a.test', '10.0.0.1'],
  ['b.test', '10.0.0.2'],
]);

async function lookup(name: string): Promise<{ address: string }> {
  const address = ADDRESSES.get(name);
  if (address === undefined) throw new Error('ENOTFOUND');
  return { address };
}

function hostsOrError(resolved: Promise<readonly ResolvedHost[]>): Promise<string> {
  return resolved.then((all) => all.map(({ host }) => host).join(' '), errorMessage);
}

test('listed names that do not resolve are left out with a warning, and one must remain', async () => {
  const warnings: string[] = [];
  const resolve = (...hosts: string[]) =>
    resolveListed(hosts, (text) => warnings.push(explanationText(text)), lookup);
  assert.equal(await resolve('a', 'gone', 'fd00::1'), [
    { host: 'a', address: '10.0.0.1' },
    { host: 'fd00::1', address: 'fd00::1' },
  ]);
  assert.match(warnings.join(), 'gone, so it was left out');
  assert.match(await hostsOrError(resolve('gone')), /cannot resolve gone; .*--nodes/);
});

test('a node whose name does not resolve is listed as its peers reach it, or is an error', async () => {
  const url = (host: string) => `http://${host}:8082`;
  const hosts = ([own, ...ofOwn]: string[], [peer, ...ofPeer]: string[]) => {
    const members = [{ node: 'B', url: url(peer!) }];
    const aliases = { A: ofOwn.map(url), B: ofPeer.map(url) };
    return hostsOrError(resolveCluster({ node: 'A', url: url(own!), members, aliases }, lookup));
  };
  assert.is(await hosts(['gone', 'a.test'], ['b', 'gone.test', 'b.test']), 'a.test b.test');
  assert.is(await hosts(['a', '[fd00::1]'], ['b.test', '10.0.0.2']), 'fd00::1 b.test');
  assert.is(await hosts(['a.test', '10.0.0.1'], ['b.test']), 'a.test b.test');
  assert.is(await hosts(['a'], ['b.test']), 'a b.test');
  assert.is(await hosts(['gone', '127.0.0.11'], ['127.0.0.12']), '127.0.0.11 127.0.0.12');
  assert.match(await hosts(['a'], ['b', '127.0.0.1']), /cannot resolve b,.*; set .*advertise_url/);
});

test.run();
