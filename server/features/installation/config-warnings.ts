// Shows the warnings of `akamu config check` as findings, unless they have one of their own.
// Never here: which warning is how severe, which its declaration says (config/violation.ts).

import { ACCOUNT } from '../../../core/features/acme/records/kinds.ts';
import { NODE } from '../../../core/gossip/members/descriptor.ts';
import { type Check, check } from '../../health/check.ts';
import type { OperatorView } from '../../node/engine.ts';
import { closedSections } from '../enrollment/closed-sections.ts';
import { plainSecretWarnings } from './ca-check.ts';
import { ServedClients } from './served-clients.ts';
import { InstalledService } from './systemd/installed-service.ts';
import { thisSystem } from './systemd/system.ts';
import { unitWarnings } from './volume-check.ts';

export const CONFIG_WARNINGS_CHECK: Check = check({
  finds: {
    'config-blocks-clients': {
      severity: 'warning',
      scope: 'node',
      doc:
        'A setting keeps clients out, such as a `listen_addr` that does not match `base_url`. ' +
        'Behind a proxy, it ends once a client gets a certificate. A proxy that passes TLS ' +
        'through needs [`proxy_protocol`](proxies.md#client-addresses).',
    },
    'config-doubtful': {
      severity: 'advice',
      scope: 'node',
      minRole: 'ca_operations',
      doc: '`akamu config check` warns that a setting has no effect, or may be a mistake.',
    },
  },
  run: async (context) => {
    const { live, config, self, node, slots } = context;
    const file = config.sourceFile;
    const service = config.server.journalDir
      ? InstalledService.find(file, thisSystem())
      : undefined;
    const ofHost = [...plainSecretWarnings(config), ...unitWarnings(config, service)];
    const unlocated = [...ofHost, ...closedSections(config, context.policy, context.nowMs)];
    const shown = [...live.warnings, ...unlocated.map((each) => ({ ...each, line: 0 }))].filter(
      (each) => each.reportedAs !== 'own finding',
    );
    const blocking = new Set<string | undefined>(['warning']);
    const levels = shown.map(({ reportedAs }) => reportedAs);
    if (levels.includes('warning if unused') && (await hasNoPast(node)))
      blocking.add('warning if unused');
    const served = slots.get(ServedClients);
    if (levels.includes('warning until served') && !(await served.provesProxy(context)))
      blocking.add('warning until served');
    // Several settings can have the same warning, and their lines change with every edit.
    return [...Map.groupBy(shown, ({ message }) => message)].map(([subject, same]) => {
      const { reportedAs, fix } = same[0]!;
      const places = same.map(({ line }) => (line === 0 ? file : `${file}:${line}`));
      return {
        code: blocking.has(reportedAs) ? 'config-blocks-clients' : 'config-doubtful',
        subject,
        message: `In the config of ${self.name}, ${subject}`,
        details: [places.join(', ')],
        fix,
      };
    });
  },
});

async function hasNoPast(node: OperatorView): Promise<boolean> {
  if (node === 'stopped') return false;
  const found = [ACCOUNT, NODE].map(({ name }) => node.records.select({ kind: name, limit: 1 }));
  return (await Promise.all(found)).flat().length === 0;
}
