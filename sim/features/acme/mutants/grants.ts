// Mutants of pre-authorized names: grants that cover too much, or outlast their EAB key.
// The rules in sim/check/mutant.ts apply.

import type { Json } from '../../../../core/lib/json.ts';
import { asObject, type Members, type Mutant, reading, UNCHANGED } from '../../../check/mutant.ts';

const BUSY = { grants: 1, nodes: 1, clients: 10, flowsPerHour: 3600, safetySecs: 20 } as const;

export const GRANTS: readonly Mutant[] = [
  {
    name: 'lets any grant cover every name',
    what: 'an account with any grant gets all names and addresses without a challenge',
    catchers: ['grants'],
    seeds: 3,
    options: BUSY,
    build: UNCHANGED,
    patches: [
      reading('account', (fields) => {
        const { grants } = valueIn(fields['eab']);
        if (grants === undefined) return fields;
        return { ...fields, eab: edited(fields['eab']!, { grants: ['*.example', '0.0.0.0/0'] }) };
      }),
    ],
  },
  widened('lets an exact grant cover subdomains', (grant) => `*.${grant}`),
  widened('lets a wildcard grant cover its base domain', (grant) => grant.replace('*.', '')),
  {
    name: 'honors the grants of a revoked EAB key',
    what: 'a key with grants is read as active after it has been revoked',
    catchers: ['grants', 'answers'],
    seeds: 3,
    options: BUSY,
    build: UNCHANGED,
    patches: [
      reading('eab', (fields) => {
        return 'grants' in valueIn(fields['made']) ? { ...fields, status: 'active' } : fields;
      }),
    ],
  },
  {
    name: 'issues for an open order after its grant is revoked',
    what: 'the issuance gate does not see that an order relies on a grant',
    catchers: ['grants', 'answers'],
    seeds: 6,
    options: { ...BUSY, clients: 20 },
    build: UNCHANGED,
    patches: [
      reading('order', (fields) => {
        const { grantedBy: _, ...value } = valueIn(fields['made']);
        return { ...fields, made: { ...asObject(fields['made']), value } };
      }),
    ],
  },
];

function widened(name: string, widen: (grant: string) => string): Mutant {
  const patch = reading('account', (fields) => {
    const grants = valueIn(fields['eab'])['grants'] as readonly string[] | undefined;
    if (grants === undefined) return fields;
    return {
      ...fields,
      eab: edited(fields['eab']!, { grants: [...grants, ...grants.map(widen)] }),
    };
  });
  const what = 'each grant also matches names one level above or below it';
  return {
    name,
    what,
    catchers: ['grants'],
    seeds: 4,
    options: BUSY,
    build: UNCHANGED,
    patches: [patch],
  };
}

function valueIn(register: Json | undefined): Members {
  return asObject(asObject(register)?.['value']) ?? {};
}

function edited(register: Json, changes: Members): Json {
  return { ...asObject(register), value: { ...valueIn(register), ...changes } };
}
