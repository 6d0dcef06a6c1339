// The token issuers that sign for anyone, and the claims that identify one organization there.

type Claims = ReadonlyMap<string, string | readonly string[]>;

/** Issuers that sign tokens for anyone, and their claims that no one else can ever have. */
export const PUBLIC_ISSUERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['token.actions.githubusercontent.com', ['repository_owner_id', 'repository_id']],
  ['gitlab.com', ['namespace_id', 'project_id']],
]);

const TERRAFORM = /^terraform_(organization_name|full_workspace|(project|workspace|stack)_id)$/;
/**
 * More public issuers, with the claim to advise and the others that also identify a tenant, as
 * `sub` does. A key with a slash matches only that path. Without such a claim, a section refuses
 * every token, but it loads, because a backup may have it.
 */
const TENANT_CLAIMS: ReadonlyMap<string, readonly [advised: string, others: RegExp]> = new Map([
  ['accounts.google.com', ['sub', /^(hd|email|google\.compute_engine\.project_(id|number))$/]],
  ['agent.buildkite.com', ['organization_id', /^(organization_slug|(pipeline|cluster|queue)_id)$/]],
  [
    'api.pulumi.com/oidc/v2',
    ['https://pulumi.com/org_id', /^https:\/\/pulumi\.com\/(org|\w+_id)$/],
  ],
  ['app.terraform.io', ['terraform_organization_id', TERRAFORM]],
  ['app.eu.terraform.io', ['terraform_organization_id', TERRAFORM]],
  ['identity.depot.dev', ['org_id', /^repository(_id|_owner|_owner_id)?$/]],
  ['login.app.env0.com', ['organizationId', /^(organization|(project|template|environment)Id)$/]],
  ['oidc.circleci.com/', ['oidc.circleci.com/org-id', /^oidc\.circleci\.com\/project-id$/]],
  ['oidc.codefresh.io', ['account_id', /^(account_name|pipeline_id)$/]],
  ['scalr.io', ['sub', /^scalr_(account_name|(account|environment|workspace)_id)$/]],
]);
/** Microsoft's tenant of all personal accounts. */
const PERSONAL_TENANT = '9188040d-6c67-4c5b-b112-36a304b66dad';

/** Microsoft's issuers for any tenant, and for personal accounts. */
const ENTRA_HOST = /^(login|sts)\.(partner\.)?(microsoft(online)?|windows|chinacloudapi)\.\w+$/;
const ANY_TENANT = ['common', 'organizations', 'consumers', '{tenantid}', PERSONAL_TENANT];

export function hostOf(issuer: string): string {
  return (URL.canParse(issuer) ? new URL(issuer).hostname : issuer).replace(/\.$/, '');
}

export function isForAnyMicrosoftTenant(issuer: string): boolean {
  const host = hostOf(issuer);
  const isShared = issuer.split('/').some((part) => ANY_TENANT.includes(part.toLowerCase()));
  return host === 'login.live.com' || (ENTRA_HOST.test(host) && isShared);
}

/** The claim to add, if the issuer signs tokens for anyone and no claim identifies a tenant. */
export function missingClaimOf(issuer: string, claims: Claims): string | undefined {
  const url = issuer.includes('://') ? issuer : `https://${issuer}`;
  const known = isForAnyMicrosoftTenant(url)
    ? (['sub', /^[ot]id$/] as const)
    : (TENANT_CLAIMS.get(hostOf(url)) ?? TENANT_CLAIMS.get(hostOf(url) + URL.parse(url)?.pathname));
  if (known === undefined) return undefined;
  const [advised, others] = known;
  const identifies = ([claim, values]: [string, string | readonly string[]]) =>
    (claim === 'sub' || claim === advised || others.test(claim)) &&
    ![values].flat().some((each) => each.toLowerCase() === PERSONAL_TENANT);
  return [...claims].some(identifies) ? undefined : advised;
}
