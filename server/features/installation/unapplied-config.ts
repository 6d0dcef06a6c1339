// The check that a node runs with the config file that it was told to reload.

import { type Check, check, type Finding, listDetails } from '../../health/check.ts';
import type { LiveConfig, Unapplied } from '../../node/live-config.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly live: Pick<LiveConfig, 'unapplied' | 'warnings'>;
  }
}

const MAX_DETAILS = 5;

export const UNAPPLIED_CONFIG_CHECK: Check = check({
  finds: {
    'reload-needed': {
      severity: 'warning',
      scope: 'node',
      doc:
        'A [reload](../reference/configuration.md#reload) failed or applied only some changes, ' +
        'so the node does not run with the settings in its file. Correct the file, and reload.',
    },
    'restart-needed': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'A reload found a setting that needs a restart. Restart the node, or undo the change.',
    },
  },
  run: ({ live, self }) => {
    const unapplied = live.unapplied();
    if (unapplied === undefined) return [];
    const reload = reloadFindings(unapplied, self.name);
    if (unapplied.needRestart.length === 0) return reload;
    const restart: Finding<'restart-needed'> = {
      code: 'restart-needed',
      message: `The config file of ${self.name} has changes that need a restart`,
      details: [unapplied.needRestart.join(', ')],
      fix: 'undo them, or restart the node, for example with',
      command: 'systemctl restart akamu',
    };
    return [...reload, restart];
  },
});

function reloadFindings(
  { errors, needReload }: Unapplied,
  name: string,
): readonly Finding<'reload-needed'>[] {
  const found = { code: 'reload-needed', command: 'akamu reload' } as const;
  if (errors.length > 0) {
    const message = `Node ${name} cannot reload its config file, and runs with the previous one`;
    const lines = errors.map(
      ({ file, line, message }) => `${line === 0 ? file : `${file}:${line}`}: ${message}`,
    );
    const listed = listDetails(lines, MAX_DETAILS);
    return [{ ...found, message, ...listed, fix: 'correct the file, then run' }];
  }
  if (needReload.length === 0) return [];
  const message = `The config file of ${name} has changes that are not active`;
  return [{ ...found, message, details: [needReload.join(', ')], fix: 'apply them' }];
}
