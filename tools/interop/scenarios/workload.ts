// Workloads that enroll over EST with a token, using only curl and OpenSSL.
// Invariant: every token comes from a real issuer, which knows nothing of Akamu.

import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runAkamu } from '../../rig/akamu-command.ts';
import type { AkamuProcess } from '../../rig/akamu-process.ts';
import { makeTlsIdentity } from '../../rig/tls-identity.ts';
import { tokenSettings } from '../../rig/token-issuer.ts';
import { startNginx } from '../checks/nginx.ts';
import type { Identity } from '../clients/est/client.ts';
import { enrollWithToken } from '../clients/est/curl.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { startKubernetes } from '../fixture/kubernetes.ts';
import { startProvider } from '../fixture/oidc-provider.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const AUDIENCE = 'https://ca.example.test';
const PATTERNS = ['uri:spiffe://example\\.test/.+', 'dns:.+\\.svc'];

export const WORKLOAD_SCENARIOS: readonly Scenario[] = [
  {
    title: 'a Kubernetes service account enrolls with its token, only from the allowed namespace',
    programs: ['kube-apiserver', 'etcd', 'curl', 'openssl'],
    play: serviceAccounts,
  },
  {
    title: "nginx accepts the SPIFFE ID from oidc-provider's token until its revocation",
    programs: ['nginx', 'curl', 'openssl'],
    oneServer: 'the CRL must show a revocation at once',
    play: mutualTls,
  },
];

async function mutualTls(fixture: Fixture): Promise<void> {
  const { issuer, tokenOf } = await startProvider(fixture, AUDIENCE, ['web', 'control']);
  const names = ['uri:spiffe://example.test/{client_id}'];
  const section = { issuer, audience: AUDIENCE, claims: { scope: 'enroll' }, names };
  const more = tokenSettings({ jobs: section }, PATTERNS);
  const akamu = await fixture.server({ hasEst: true, more });
  const web = await enroll(fixture, akamu, 'jobs', await tokenOf('web'));
  const control = await enroll(fixture, akamu, 'jobs', await tokenOf('control'));

  const before = await nginxWithFreshCrl(fixture, akamu);
  expect('before the revocation', await before(web), '200 URI:spiffe://example.test/web');
  const { serialNumber } = certificateOf(web);
  await runAkamu(['revoke', serialNumber, '--config', akamu.configFile], akamu.directory);
  const after = await nginxWithFreshCrl(fixture, akamu);
  expect('after the revocation', await after(web), '400 FAILED:certificate revoked');
  expect('another workload', await after(control), '200 URI:spiffe://example.test/control');
}

/** Returns a client. nginx has no variable for SANs, so they are read from what it sends back. */
async function nginxWithFreshCrl(fixture: Fixture, { rootFile, baseUrl }: AkamuProcess) {
  const folder = mkdtempSync(fixture.path('site-'));
  const crlFile = join(folder, 'crl.pem');
  await succeed('curl', ['-fsS', '--cacert', rootFile, '-o', crlFile, `${baseUrl}/ca/crl.pem`]);
  const own = makeTlsIdentity(folder, Date.now());
  const port = await startNginx(fixture, own, rootFile, crlFile);
  return async ({ certificateFile, keyFile }: Identity): Promise<string> => {
    const output = await succeed('curl', [
      ...['-sS', '--cacert', own.certificateFile, '--cert', certificateFile, '--key', keyFile],
      ...['-w', '\n%{http_code}', `https://127.0.0.1:${port}/`],
    ]);
    const [body = '', status] = output.split('\n');
    if (status !== '200') return `${status} ${body}`;
    return `200 ${new X509Certificate(decodeURIComponent(body)).subjectAltName}`;
  };
}

async function serviceAccounts(fixture: Fixture): Promise<void> {
  const { issuer, caFile, call } = await startKubernetes(fixture);
  for (const name of ['prod', 'dev']) {
    await call('/api/v1/namespaces', { metadata: { name } });
    await call(`/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'api' } });
  }
  const tokenOf = async (namespace: string, audiences: readonly string[]): Promise<string> => {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/api/token`;
    return JSON.parse(await call(path, { spec: { audiences } })).status.token;
  };
  const jwksFile = fixture.path('jwks.json');
  writeFileSync(jwksFile, await call('/openid/v1/jwks'));
  // Akamu has no credential for the API server.
  await call('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'public-issuer-discovery' },
    roleRef: { kind: 'ClusterRole', name: 'system:service-account-issuer-discovery' },
    subjects: [{ kind: 'Group', name: 'system:unauthenticated' }],
  });
  const retry = ['--retry', '60', '--retry-all-errors', '--retry-delay', '1'];
  await succeed('curl', ['-fsS', ...retry, '--cacert', caFile, `${issuer}/openid/v1/jwks`]);

  const discovery = {
    issuer,
    audience: AUDIENCE,
    claims: { 'kubernetes.io.namespace': 'prod' },
    names: [
      'dns:{kubernetes.io.serviceaccount.name}.{kubernetes.io.namespace}.svc',
      'uri:spiffe://example.test/ns/{kubernetes.io.namespace}/sa/{kubernetes.io.serviceaccount.name}',
    ],
  };
  const sections = { discovery, file: { ...discovery, jwks_file: jwksFile } };
  const more = tokenSettings(sections, PATTERNS);
  const environment = { NODE_EXTRA_CA_CERTS: caFile };
  const akamu = await fixture.server({ hasEst: true, more, environment });
  for (const profile of Object.keys(sections)) {
    const outcomeOf = async (namespace: string, audiences: readonly string[]) =>
      enroll(fixture, akamu, profile, await tokenOf(namespace, audiences)).then(
        (pod) => certificateOf(pod).subjectAltName,
        ({ message }: Error) => refusalIn(message),
      );
    const names = 'DNS:api.prod.svc, URI:spiffe://example.test/ns/prod/sa/api';
    expect(`${profile}: the allowed namespace`, await outcomeOf('prod', [AUDIENCE]), names);
    const other = await outcomeOf('dev', [AUDIENCE]);
    expect(`${profile}: another namespace`, other, '403 kubernetes.io.namespace');
    expect(`${profile}: the default audience`, await outcomeOf('prod', []), '401 aud');
  }
}

/** The HTTP status and the claim that curl has reported, or else its whole message. */
function refusalIn(message: string): string {
  const status = /returned error: (\d+)/.exec(message)?.[1];
  const claim = /claim "(.+?)"/.exec(message)?.[1];
  return status && claim ? `${status} ${claim}` : message;
}

/** The CSR has no names. The certificate's file also has the CAs. */
async function enroll(
  fixture: Fixture,
  { estPort, rootFile }: AkamuProcess,
  label: string,
  token: string,
): Promise<Identity> {
  const directory = mkdtempSync(fixture.path('workload-'));
  const keyFile = join(directory, 'key.pem');
  const csrFile = join(directory, 'request.der');
  await succeed('openssl', [
    ...['req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'],
    ...['-subj', '/', '-keyout', keyFile, '-outform', 'DER', '-out', csrFile],
  ]);
  const call = { server: `localhost:${estPort}`, label, trustFiles: [rootFile], directory };
  const certificateFile = join(directory, 'chain.pem');
  writeFileSync(certificateFile, await enrollWithToken(call, csrFile, token));
  return { certificateFile, keyFile };
}

function certificateOf({ certificateFile }: Identity): X509Certificate {
  return new X509Certificate(readFileSync(certificateFile));
}
