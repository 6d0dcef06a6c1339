// The tokens of workloads and people, and the rules by which nodes accept them. A token is only its
// claims, because the host verifies the signature.

import type { TokenRule } from '../../../core/features/enrollment/contract.ts';
import { readTemplate } from '../../../core/features/enrollment/name-template.ts';
import { assert } from '../../../core/lib/assert.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import { EPOCH_MS, SECOND } from '../../lib/clock.ts';
import { PEOPLE, WORKLOADS } from '../acme/profiles.ts';

export const ISSUER = 'https://issuer.sim';
export const AUDIENCE = 'https://ca.sim';
export const OWNER = '42';
const SECOND_OWNER = '43';
/** A person's mailbox has each ending in turn. A workload's may have only the empty one. */
const ENDINGS = ['', "'s", '', '+VPN'];
const ENDING_SECS = 15;

/** By profile. */
export const TOKEN_RULES: ReadonlyMap<string, TokenRule> = new Map([
  [
    WORKLOADS,
    ruleFor('token', 'dns:{job}.ci.example', 'uri:spiffe://corp.example/ci/{repository:path}'),
  ],
  [PEOPLE, ruleFor('login', 'email:{email:user}@corp.example')],
]);

/** The claims that each mistake changes. Nodes tolerate 60 seconds, so the times are at the limit. */
export const WRONG_CLAIMS: { readonly [mistake: string]: (nowSecs: number) => JsonObject } = {
  'another issuer': () => ({ iss: `${ISSUER}.example` }),
  'another audience': () => ({ aud: [ISSUER] }),
  'another owner': () => ({ owner: `${OWNER}0` }),
  'an expired token': (nowSecs) => ({ exp: nowSecs - 60 }),
  'an expiring token': (nowSecs) => ({ exp: nowSecs - 59 }),
  'an early token': (nowSecs) => ({ nbf: nowSecs + 61 }),
  'a dot in a claim': () => ({ job: 'www.admin' }),
  'a claim with two values': () => ({ job: ['build', 'admin'] }),
  'a path that leaves its prefix': () => ({ repository: 'team/../../admin' }),
  'a slash in a claim': () => ({ job: 'x/cn=admin' }),
  'another domain': () => ({ email: 'admin@mail.corp.example' }),
};

/** Each site is one subject. The issuer's clock is correct. */
export function claimsOf(site: number, mistake: string, nowUs: number): JsonObject {
  const nowSecs = EPOCH_MS / 1000 + Math.floor(nowUs / SECOND);
  const registered = { iss: ISSUER, aud: [AUDIENCE], sub: `site:${site}`, exp: nowSecs + 300 };
  const owner = site % 5 === 4 ? SECOND_OWNER : OWNER;
  const own = { owner, job: `job-${site}`, repository: `team/site-${site}` };
  const wrong = WRONG_CLAIMS[mistake]?.(nowSecs);
  const ending = ENDINGS[(site + Math.floor(nowSecs / ENDING_SECS)) % ENDINGS.length];
  const domain = site % 3 === 1 ? 'Corp.EXAMPLE' : 'corp.example';
  const email = [wrong?.['job'] ?? own.job].flat().map((user) => `${user}${ending}@${domain}`);
  return { ...registered, ...own, email, email_verified: true, ...wrong };
}

export function otherThan(credential: TokenRule['credential']): TokenRule['credential'] {
  return credential === 'login' ? 'token' : 'login';
}

function ruleFor(credential: TokenRule['credential'], ...templates: readonly string[]): TokenRule {
  const names = templates.map(readTemplate).map((reading) => {
    assert(reading.ok, 'a template must be valid');
    return reading.value;
  });
  return {
    credential,
    issuer: ISSUER,
    audience: AUDIENCE,
    claims: new Map([['owner', [OWNER, SECOND_OWNER]]]),
    names,
  };
}
