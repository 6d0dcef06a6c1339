// The parameters that admin routes share with the commands that call them.
// Invariant: every command loads this file, so it imports only small tables.

import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { isWithin } from '../../../../core/lib/role.ts';
import type { Api } from '../../../api/route.ts';
import { optionalFlag, optionalText } from '../../../api/shape.ts';
import {
  ACCOUNT_STATES,
  CERTIFICATE_SOURCES,
  CERTIFICATE_STATE_FILTERS,
  MISSED_DAYS,
  ORDER_STATES,
  RECALL_PROGRESS,
  RENEWAL_STATES,
} from '../queries/states.ts';

export type Query = Api['GET /admin/certs']['input'];

const NAME = {
  value: 'NAME',
  doc: "Filter by name: a substring, or a pattern such as '*.example.com'.",
};
const EXACT_NAME = {
  ...optionalText('www.example.com', 'Filter by a whole name. No character is a wildcard.', {
    value: 'NAME',
  }),
  // A script's unset variable must not select everything.
  refusesEmpty: true,
} as const;
const CLIENT = {
  address: optionalText('10.0.0.7', "Filter by the client's IP address.", { value: 'IP' }),
  userAgent: optionalText('certbot', "Filter by a substring of the client's user agent.", {
    value: 'TEXT',
  }),
};

export const CERTIFICATE_QUERY = {
  name: optionalText(
    '*.example.com',
    'Filter by SAN or common name. Matches a substring, or the whole value if it contains the wildcard `*`.',
    {
      ...NAME,
      doc: "Filter by SAN or common name: a substring, or a pattern such as '*.example.com'.",
    },
  ),
  exactName: EXACT_NAME,
  nearMisses: optionalFlag(
    false,
    'With `exactName`, list the certificates that it narrowly misses instead: those with a ' +
      'look-alike name, and those whose subject has the name only as an LDAP container (such as ' +
      '`CN=Users`) or as the contact email of a server or a CA.',
  ),
  serial: optionalText('0a1b', 'Filter by serial number prefix.', { value: 'SERIAL' }),
  account: optionalText('ID', 'Filter by account IDs, separated by commas, or `imported`.', {
    value: 'ID',
  }),
  source: {
    ...optionalText(
      'acme',
      'Requested over ACME or EST or with a login (acme), issued by operators (manual), either ' +
        'or imported (users), issued by Akamu to itself (server), or any (all, the default).',
      { value: 'SOURCE' },
    ),
    choices: CERTIFICATE_SOURCES,
  },
  key: optionalText(
    'hash',
    'Filter by the SHA-256 hash of the public key (SPKI), in base64url. Separate several with commas.',
    {
      value: 'HASH',
      doc: 'Filter by public key hash, as shown by `akamu cert show`. Separate several with commas.',
    },
  ),
  ...CLIENT,
  state: stateFilter(
    CERTIFICATE_STATE_FILTERS,
    'valid',
    'Filter by state. `valid` includes `renewed`.',
  ),
  endsAfter: optionalText(
    '2027-01-01',
    'Only certificates expiring at or after this UTC date or time.',
    {
      name: 'expires-after',
      value: 'TIME',
      doc: 'Only certificates that expire at or after TIME.',
    },
  ),
  endsBefore: optionalText(
    '2027-02-01',
    'Only certificates expiring before this UTC date or time.',
    { name: 'expires-before', value: 'TIME', doc: 'Only certificates that expire before TIME.' },
  ),
  ca: optionalText('default', 'Filter by the ID of the issuing CA. Includes its earlier keys.', {
    value: 'ID',
    doc: 'Filter by CA, including its earlier keys.',
  }),
  issuedAfter: optionalText(
    '2027-01-01',
    'Only certificates issued at or after this UTC date or time.',
    {
      value: 'TIME',
      doc: 'Only certificates issued after TIME, such as 2027-01-31 or 2027-01-31T12:00Z.',
    },
  ),
  issuedBefore: optionalText(
    '2027-02-01',
    'Only certificates issued before this UTC date or time.',
    { value: 'TIME', doc: 'Only certificates issued before TIME.' },
  ),
  notRenewed: optionalFlag(
    true,
    'Only unrevoked certificates with a SAN that no later certificate of the same holder covers.',
    { doc: 'Only certificates that their holder has not renewed.' },
  ),
  renewal: {
    ...optionalText(
      'overdue',
      `Only unrenewed certificates that need attention: those about to expire (overdue), or that expired in the last ${MISSED_DAYS} days (missed).`,
      { value: 'STATE' },
    ),
    choices: RENEWAL_STATES,
  },
  group: optionalText(
    '9f86d081884c7d65',
    'Only the certificates in the group that a finding names. They have the same issuer and CRL URLs.',
    { value: 'ID' },
  ),
  recall: optionalText('incident-7', 'Filter by the name of a recall.', { value: 'RECALL' }),
  progress: {
    ...optionalText('waiting', `Filter a recall's certificates: ${RECALL_PROGRESS.join(', ')}.`, {
      value: 'STATE',
    }),
    choices: RECALL_PROGRESS,
  },
  soonest: optionalFlag(true, 'Sort by earliest expiry first.'),
};

export const ACCOUNT_QUERY = {
  contact: optionalText(
    'ops@example.com',
    'Filter by contact or token subject. Matches a substring, or the whole value if it contains the wildcard `*`.',
    { value: 'TEXT', doc: 'Filter by contact or token subject: a substring, or a pattern with *.' },
  ),
  key: optionalText('thumbprint', 'Filter by account key thumbprint (RFC 7638, base64url).', {
    value: 'HASH',
    doc: 'Filter by account key thumbprint (RFC 7638).',
  }),
  eabKey: optionalText('web-1', 'Filter by the ID of the EAB key that registered the account.', {
    value: 'KID',
  }),
  ...CLIENT,
  state: stateFilter(ACCOUNT_STATES, 'valid', 'Filter by state.'),
};

export const ORDER_QUERY = {
  name: optionalText(
    'www.example.com',
    'Filter by identifier. Matches a substring, or the whole value if it contains the wildcard `*`.',
    NAME,
  ),
  exactName: EXACT_NAME,
  account: optionalText('ID', 'Filter by account ID.', { value: 'ID' }),
  ...CLIENT,
  state: stateFilter(ORDER_STATES, 'invalid', 'Filter by state. Failed orders are `invalid`.'),
};

export const EAB_KEY_BODY = {
  kid: optionalText('client-1', 'Key ID (default: random).', {
    value: 'KID',
    doc: 'Key ID. Default: random.',
  }),
  shared: optionalFlag(
    false,
    'Allow any number of accounts to register with this key (default: one account).',
    { doc: 'Allow any number of accounts to use the key, such as a fleet of hosts.' },
  ),
  grants: {
    type: 'texts',
    max: ACME_LIMITS.grants,
    optional: true,
    example: ['*.lab.example.com'],
    doc:
      'Names that its accounts get without a challenge until the key is revoked: exact names, ' +
      '`*.domain` for everything below a domain, IP addresses and networks.',
    option: {
      name: 'grant',
      value: 'NAMES',
      doc:
        "Issue these names without a challenge: a name, '*.domain' for everything below a " +
        'domain, or an IP address or network. Repeat the option, or separate them with commas.',
    },
  },
  profile: optionalText(
    'shortlived',
    'Profile to impose on all orders of its accounts. Only an administrator can override the one in `[policy]`.',
    { value: 'NAME', doc: 'Impose this profile on all orders of its accounts.' },
  ),
} as const;

/** Whether an issuer passes the filter --ca, which names a CA or one of its keys. */
export function isIssuedBy(ca: string | undefined, issuer: string): boolean {
  return ca === undefined || ca === issuer || isWithin([ca], issuer);
}

function stateFilter<State extends string>(choices: readonly State[], example: State, doc: string) {
  const option = { value: 'STATE', doc: `Filter by state: ${choices.join(', ')}.` };
  return { ...optionalText(example, doc, option), choices };
}
