// The check that this node can reach the OIDC provider, and that the provider accepts its secret.

import { type Check, check } from '../../health/check.ts';
import { clientRejection } from '../../openid/client-auth.ts';
import { explain } from '../../openid/errors.ts';
import { discover } from '../../openid/provider.ts';

/** Less than `akamu status` waits for a check. */
const TIMEOUT_SECS = 4;

const provider = check({
  finds: {
    'oidc-unavailable': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'Check the [single sign-on](single-sign-on.md) provider. Tokens and open sessions still work.',
    },
  },
  // A provider that hangs must delay neither the start nor every status request.
  isCostly: true,
  isRemote: true,
  run: async ({ config: { oidc }, tlsFor, self }) => {
    if (oidc === undefined) return [];
    const thrown = await discover(oidc, tlsFor('oidc'), TIMEOUT_SECS).then(
      () => clientRejection(oidc),
      (error: unknown) => error,
    );
    if (thrown === undefined) return [];
    const { error, fix } = explain(thrown, oidc);
    const message = `Single sign-on is unavailable on ${self.name}`;
    return [{ code: 'oidc-unavailable', message, details: [error], fix }];
  },
});

export const OIDC_CHECKS: readonly Check[] = [provider];
