// The check that this node has the keys of each token issuer. It also keeps them fresh.

import { type Check, check } from '../../health/check.ts';

const issuers = check({
  finds: {
    'token-keys-unavailable': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'The node cannot load the keys of a [token issuer](tokens.md#the-issuers-keys), so workloads get 503, at once or when its copy is too old. ACME still works.',
    },
  },
  // An issuer that hangs must delay neither the start nor every status request.
  isCostly: true,
  run: async ({ config: { tokens, estListenAddr }, issuerKeys, self }) => {
    if (estListenAddr === undefined) return [];
    const found = [...tokens].map(async ([name, section]) => {
      const keys = await issuerKeys.refresh(section, 'routine');
      if (!(keys instanceof Error)) return [];
      return {
        code: 'token-keys-unavailable',
        subject: name,
        message: `The issuer's keys for [tokens.${name}] are unavailable on ${self.name}`,
        details: [keys.message],
        fix: section.jwksFile
          ? 'correct that file, or jwks_file'
          : 'check that the issuer is up, and the URL and proxy in that section',
      } as const;
    });
    return (await Promise.all(found)).flat();
  },
});

export const ENROLLMENT_CHECKS: readonly Check[] = [issuers];
