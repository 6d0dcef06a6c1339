// Shows the warnings of `akamu config check` as findings, unless they have one of their own.
// Never here: which warning is how severe, which its declaration says (config/violation.ts).

import { groupBy } from '../../api/find.ts';
import { type Check, check } from '../../health/check.ts';
import { plainSecretWarnings } from './ca-check.ts';

export const CONFIG_WARNINGS_CHECK: Check = check({
  finds: {
    'config-blocks-clients': {
      severity: 'warning',
      scope: 'node',
      doc: 'A setting keeps clients out, such as a `listen_addr` that does not match `base_url`. If a proxy forwards clients, list it in `trusted_proxies`.',
    },
    'config-doubtful': {
      severity: 'advice',
      scope: 'node',
      minRole: 'ca_operations',
      doc: '`akamu config check` warns that a setting has no effect, or may be a mistake.',
    },
  },
  run: ({ live, config, self }) => {
    const file = config.sourceFile;
    const secret = plainSecretWarnings(config).map((each) => ({ ...each, line: 0 }));
    const shown = [...live.warnings, ...secret].filter((each) => each.reportedAs !== 'own finding');
    // Several settings can have the same warning, and their lines change with every edit.
    return [...groupBy(shown, ({ message }) => message)].map(([subject, same]) => {
      const { reportedAs, fix } = same[0]!;
      const places = same.map(({ line }) => (line === 0 ? file : `${file}:${line}`));
      return {
        code: reportedAs === 'warning' ? 'config-blocks-clients' : 'config-doubtful',
        subject,
        message: `In the config of ${self.name}, ${subject}`,
        details: [places.join(', ')],
        fix,
      };
    });
  },
});
