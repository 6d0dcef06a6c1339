import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { comparedText } from '../../config/compared-text.ts';
import { comparedValues, fingerprints } from '../../config/fingerprints.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { reloadChanges, reloadErrors } from '../../config/reload.ts';
import { collectWarnings } from '../../config/warnings.ts';
import { readConfig } from '../../testing/config.ts';
import { joinedConfig } from '../cluster/joined-config.ts';
import { sharedSettings } from '../cluster/shared-settings.ts';
import { sectionWarnings, tokenRules } from './settings.ts';
import { PROFILE, section } from './testing/issuer.ts';
import { peopleSettings } from './testing/person.ts';

const ISSUER = 'https://issuer.test';
const ENTRA = 'https://login.microsoftonline.com';
const PERSONAL = '9188040d-6c67-4c5b-b112-36a304b66dad';
const GOOD = section(ISSUER);

function read(text: string) {
  return readConfig(
    `base_url = "https://ca.test"\nest_listen_addr = "127.0.0.1:9443"\n${PROFILE}${text}`,
    'akamu.toml',
  );
}

function errors(text: string): string {
  const result = read(text);
  return result.ok ? '' : result.errors.map(({ message, fix }) => `${message}: ${fix}`).join('\n');
}

function loaded(text: string): LoadedConfig {
  const result = read(text);
  assert.ok(result.ok, errors(text));
  return { ...result, file: 'akamu.toml', text: PROFILE + text };
}

function warnings(text: string): string {
  const found = collectWarnings(loaded(text));
  return found.map(({ message, fix }) => `${message}: ${fix}`).join('\n');
}

function missingClaim(text: string): string | undefined {
  return tokenRules(loaded(text).config).get('ci')!.missingClaim;
}

test('a dangerous or useless section is refused', () => {
  const names = (...templates: string[]) =>
    GOOD.replace(/^names.*/m, `names = ${JSON.stringify(templates)}`);
  for (const [text, error] of [
    [section(ISSUER, '', ''), 'every token of this issuer could enroll'],
    [section(ISSUER, '', 'aud = "a", iss = "b"'), 'every token of this issuer could enroll'],
    [GOOD.replace(/^claims.*/m, ''), 'claims'],
    [GOOD.replace(/^audience.*/m, ''), 'audience'],
    [GOOD.replace('hidden-audience', ''), 'audience'],
    [section(ISSUER, '', 'owner = ""'), 'owner'],
    [section(ISSUER, '', 'a.io.namespace = "prod"'), 'put it in quotes'],
    [GOOD.replace('tokens.ci', 'tokens.cd'), 'there is no profile "cd"'],
    [section('http://issuer.test'), 'cannot be fetched securely'],
    [section('issuer.test'), 'cannot be fetched securely'],
    [section('ftp://127.0.0.1'), 'cannot be fetched securely'],
    [section(ISSUER, 'jwks_url = "http://10.0.0.1/keys"'), 'cannot be fetched securely'],
    [section(ISSUER, 'jwks_url = "https://a.test"\njwks_file = "a"'), 'are both set'],
    [GOOD.replace('audience =', 'client_id ='), 'use audience instead'],
    [names(), 'has 0 elements'],
    [names('dns:{a}'), 'lower-case domain'],
    [names('email:{a}@ci.test'), 'has no "email:" pattern'],
    [names('uri:spiffe://ci.test/{a}', 'uri:https://ci.test/{a}'), 'no other URI'],
  ] as const) {
    assert.match(errors(text), error, text);
  }
  assert.is(errors(section('kubernetes/serviceaccount', 'jwks_file = "jwks.json"')), '');
  assert.is(errors(section('http://[::1]:7000')), '');
});

test('a section that cannot work loads, but fails the check', () => {
  const staff = peopleSettings(ISSUER);
  const verdict = (text: string, { config } = loaded(text)) =>
    sectionWarnings(config)
      .map(({ blocksClients, message }) => `${blocksClients ? 'fails' : 'warns'}: ${message}`)
      .join();
  for (const [old, written, expected] of [
    ['"ec:P-256"', '"ed25519", "rsa:3072"', /^$/],
    ['"ec:P-256"', '"ed25519", "ml-dsa-65"', /^fails: browsers cannot import/],
    ['eku = ["client_auth"]', '', /^fails: servers will reject/],
    ['"client_auth"', '"email_protection"', /^warns: servers will reject/],
    ['eku =', 'key_usage = ["key_encipherment"]\neku =', /^fails: .*key_usage suits none/],
    ['hidden-secret', 'hidden-secret ', /^fails: client_secret in \S+ has white space/],
    ['hidden-client', ' hidden-client', /^fails: audience/],
    ['["hidden-group", "hidden-other"]', '"vpn "', /^fails: groups/],
    ['hidden-other', 'hidden-other ', /^warns: groups/],
  ] as const) {
    assert.match(verdict(staff.replace(old, written)), expected, written);
  }
  const { config, ...file } = loaded(GOOD);
  const withoutEst = { ...config, estListenAddr: undefined };
  assert.match(verdict('', { ...file, config: withoutEst }), /^fails: .*EST is off/);
});

test('a public issuer needs a numeric ID that no one else can have', () => {
  const github = 'https://token.actions.githubusercontent.com';
  const keys = 'jwks_file = "jwks.json"';
  const weak = [
    'ref = "main"',
    'repository_owner = "acme"',
    'project_path = "a/b"',
    'actor_id = "1"',
  ];
  for (const [issuers, ids] of [
    [
      [github, `${github}/`, `${github}/acme`, github.toUpperCase()],
      ['repository_owner_id', 'repository_id'],
    ],
    [
      ['https://gitlab.com', 'https://gitlab.com.:443/', 'gitlab.com'],
      ['namespace_id', 'project_id'],
    ],
  ] as const) {
    for (const issuer of issuers) {
      for (const claims of [...weak, `${ids[0]} = "acme"`]) {
        assert.match(errors(section(issuer, keys, claims)), `numeric ${ids.join(' or ')}`);
      }
      for (const id of ids) assert.is(errors(section(issuer, keys, `${id} = "42"`)), '');
    }
  }
  assert.match(errors(section(github, '', 'project_id = "42"')), 'repository_id');
  assert.is(errors(section('https://gitlab.com.example.test', '', weak[0])), '');
});

test('another public issuer refuses every token, unless a claim identifies the tenant', () => {
  const terraform = (...claims: string[]) => claims.map((claim) => `terraform_${claim}`);
  for (const { issuers, strong, weak } of [
    {
      issuers: [
        'https://agent.buildkite.com',
        'https://Agent.Buildkite.com.:443/',
        'Agent.Buildkite.com/',
      ],
      strong: ['organization_id', 'organization_slug', 'pipeline_id', 'cluster_id', 'queue_id'],
      weak: ['pipeline_slug', 'build_branch', 'cluster_name', 'agent_tag:pipeline_id'],
    },
    {
      issuers: ['https://accounts.google.com', 'accounts.google.com'],
      strong: ['sub', 'hd', 'email', 'google.compute_engine.project_number'],
      weak: ['email_verified', 'azp', 'google.compute_engine.instance_name'],
    },
    {
      issuers: ['https://app.terraform.io', 'https://app.eu.terraform.io'],
      strong: terraform('organization_id', 'organization_name', 'workspace_id', 'full_workspace'),
      weak: terraform('project_name', 'workspace_name', 'run_phase'),
    },
    {
      issuers: ['https://oidc.codefresh.io'],
      strong: ['account_id', 'account_name', 'pipeline_id'],
      weak: ['pipeline_name', 'scm_ref'],
    },
    {
      issuers: ['https://oidc.circleci.com', 'https://oidc.circleci.com/'],
      strong: ['oidc.circleci.com/org-id', 'oidc.circleci.com/project-id'],
      weak: ['oidc.circleci.com/vcs-ref', 'oidc.circleci.com/ssh-rerun'],
    },
    {
      issuers: ['https://identity.depot.dev'],
      strong: ['org_id', 'repository_id', 'repository_owner_id', 'repository'],
      weak: ['ref', 'event_name', 'actor_id'],
    },
    {
      issuers: ['https://login.app.env0.com/'],
      strong: ['organizationId', 'projectId', 'environmentId'],
      weak: ['projectName', 'env0Tag', 'apiKeyType'],
    },
    {
      issuers: ['https://api.pulumi.com/oidc/v2'],
      strong: ['org_id', 'org', 'current_env_id'].map((claim) => `https://pulumi.com/${claim}`),
      weak: ['https://pulumi.com/current_env'],
    },
    {
      issuers: ['https://scalr.io'],
      strong: ['sub', 'scalr_account_id'],
      weak: ['scalr_workspace_name'],
    },
    {
      issuers: [`${ENTRA}/common/v2.0`, `${ENTRA}/${PERSONAL}/v2.0`, 'https://login.live.com'],
      strong: ['sub', 'oid', 'tid'],
      weak: ['name', 'azp', 'roles'],
    },
  ]) {
    for (const issuer of issuers) {
      const requiring = (...claims: string[]) =>
        section(issuer, 'jwks_file = "a"', claims.map((claim) => `"${claim}" = "a"`).join(', '));
      assert.match(warnings(requiring(...weak)), `also require the claim "${strong[0]}"`);
      assert.is(missingClaim(requiring(...weak)), strong[0]);
      for (const claim of new Set([...strong, 'sub'])) {
        assert.is(missingClaim(requiring(...weak, claim)), undefined, claim);
        assert.not.match(warnings(requiring(...weak, claim)), 'for anyone', claim);
      }
    }
  }
});

test("an organization's own issuer needs no claim for the tenant", () => {
  for (const issuer of [
    'https://app.terraform.io.example.test',
    'https://gitlab.example.test',
    'https://oidc.circleci.com/org/42',
    `${ENTRA}/72f988bf-0000-41af-91ab-2d7cd011db47/v2.0`,
    // Its audience is the organization.
    'https://api.pulumi.com/oidc',
  ]) {
    assert.is(missingClaim(section(issuer, '', 'ref = "main"')), undefined, issuer);
  }
});

test("Microsoft's tenant of all personal accounts identifies no organization", () => {
  const at = (claims: string) => missingClaim(section(`${ENTRA}/${PERSONAL}/v2.0`, '', claims));
  assert.is(at(`tid = "${PERSONAL}"`), 'sub');
  assert.is(at(`tid = ["ours", "${PERSONAL.toUpperCase()}"]`), 'sub');
  assert.is(at(`tid = "${PERSONAL}", oid = "1"`), undefined);
});

test('a "*" in the value of a claim gets a warning', () => {
  for (const claim of ['ref', 'a.io.ref']) {
    const text = section(ISSUER, '', `owner = "1", "${claim}" = "refs/tags/*"`);
    assert.match(warnings(text), `not a wildcard, so the claim "${claim}"`);
  }
  assert.match(
    warnings(`${GOOD.replace(/^claims.*/m, '')}[tokens.ci.claims]\na = "*"`),
    'wildcard',
  );
  assert.not.match(warnings(GOOD), 'wildcard');
});

test('an invalid claim causes one error, which shows its line', () => {
  const result = read(section('https://gitlab.com', '', 'project_id = "7", protected = true'));
  const found = result.ok ? [] : result.errors;
  assert.is(found.length, 1);
  assert.match(found[0]!.excerpt[0]!, 'project_id = "7", protected = true');
});

test('the fix for missing claims is valid TOML', () => {
  const text = GOOD.replace(/^claims.*/m, '');
  assert.is(errors(text + errors(text).split(': add ')[1]), '');
});

test('a section without the EST listener gets a warning', () => {
  const withEst = loaded(GOOD);
  const without = { ...withEst, config: { ...withEst.config, estListenAddr: undefined } };
  assert.match(JSON.stringify(collectWarnings(without)), 'accepts no tokens');
  assert.not.match(JSON.stringify(collectWarnings(withEst)), 'accepts no tokens');
});

test('a reload applies every change, except that it never drops a required claim', () => {
  const { config } = loaded(section(ISSUER, '', 'owner = "1", ref = "main"'));
  const truncated = `${GOOD.replace(/^claims.*/m, '')}[tokens.ci.claims]\nowner = "1"\n`;
  for (const text of [truncated, section(ISSUER, '', 'owner = "1", other = "main"')]) {
    const [error] = reloadErrors(config, loaded(text));
    assert.is(error?.message, 'deleting the claim "ref" would lift a restriction');
  }
  for (const text of ['', section('https://b.test', '', 'owner = "2", ref = "x", more = "y"')]) {
    const next = loaded(text);
    assert.equal(reloadErrors(config, next), []);
    const { changed, needRestart } = reloadChanges(config, next.config);
    assert.equal([changed, needRestart], [['tokens'], []]);
  }
});

test('nodes compare their sections, but not their files and proxies', () => {
  const differing = (a: string, b: string) => {
    const [ours, theirs] = [a, b].map((text) =>
      fingerprints(loaded(text).config, new Uint8Array(32)),
    );
    return Object.keys(ours!).filter((name) => ours![name] !== theirs![name]);
  };
  assert.equal(differing(GOOD, GOOD.replace('hidden-42', '43')), ['tokens.*.claims']);
  assert.equal(differing(GOOD, GOOD.replace('{repo:', '{ref:')), ['tokens.*.names']);
  assert.ok(differing(GOOD, '').includes('tokens'));
  const own = section(ISSUER, 'jwks_file = "a"\nproxy = "http://a.test"', 'a = "1", b = "2"');
  assert.equal(differing(own, section(ISSUER, 'jwks_file = "b"', 'b = "2", a = "1"')), []);
  assert.equal(comparedText(loaded(GOOD).config, 'tokens.*.claims'), [
    'owner = "hidden-42" in tokens.ci',
  ]);
});

test('a claim can list values, each of which must be sound', () => {
  const listing = (list: string, issuer = ISSUER) => section(issuer, '', `project_id = ${list}`);
  assert.match(errors(listing('[]')), 'list 1 to 64');
  assert.match(errors(listing('["1", ""]')), 'is empty');
  assert.match(errors(listing('["1", 2]')), 'a quoted string');
  assert.match(errors(listing('["1", ["2"]]')), 'a quoted string');
  assert.match(errors(listing('["1", "shop"]', 'https://gitlab.com')), 'your numeric');
  assert.is(errors(listing('["1", "2"]', 'https://gitlab.com')), '');
  assert.match(warnings(listing('["1", "2*"]')), 'not a wildcard');
});

test('nodes compare a list by its values, and a single value as 0.9 does', () => {
  const compared = (value: string) =>
    new Map(comparedValues(loaded(section(ISSUER, '', `a = ${value}`)).config)).get(
      'tokens.*.claims',
    );
  assert.equal(compared('"1"'), [['ci', [['a', '1']]]]);
  assert.equal(compared('["1"]'), compared('"1"'));
  assert.equal(compared('["1", "2"]'), compared('["2", "1"]'));
  assert.not.equal(compared('["1", "2"]'), compared('["1", "3"]'));
});

test('a node that joins gets lists and client_secret, but no default that 0.9 would reject', () => {
  const more = 'client_secret = "hunter2"\nscopes = ["groups"]';
  const { config } = loaded(section(ISSUER, more, 'a = ["1", "2"], b = "3"'));
  const route = { url: 'http://192.0.2.1:8082', ownAddress: '192.0.2.2' };
  const joined = readConfig(joinedConfig({ ...sharedSettings(config), urls: [] }, route), 'joined');
  assert.equal(joined.ok && joined.config.tokens, config.tokens);
  assert.not.match(JSON.stringify(sharedSettings(loaded(GOOD).config)), 'scopes');
});

test('a node that joins by URL also takes its keys from a file', () => {
  const { config } = loaded(section('kubernetes', 'jwks_file = "/etc/jwks.json"'));
  const route = { url: 'http://192.0.2.1:8082', ownAddress: '192.0.2.2' };
  const text = joinedConfig({ ...sharedSettings(config), urls: [route.url] }, route);
  const joined = readConfig(text, 'joined');
  assert.equal(joined.ok && joined.config.tokens.get('ci'), {
    ...config.tokens.get('ci'),
    jwksFile: 'data/tokens/jwks-1.json',
  });
});

test.run();
