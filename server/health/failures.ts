// Turns the current failures of a node's components into findings.

import type { Fallible } from '../../io/failure.ts';
import { type Check, check, type Finding } from './check.ts';

declare module './check.ts' {
  interface CheckContext {
    /** The components that have no finding of their own. */
    readonly components: readonly Fallible[];
  }
}

export const TASK_CHECK: Check = check({
  finds: {
    'task-failing': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'Background work fails, such as renewing a TLS certificate or writing the journal.',
    },
  },
  run: async ({ components, self }) => {
    await Promise.all(components.map((each) => each.probe?.()));
    return failureFindings('task-failing', components, self.name);
  },
});

export function failureFindings<Code extends string>(
  code: Code,
  components: readonly Fallible[],
  nodeName: string,
): readonly Finding<Code>[] {
  return components
    .flatMap(({ failures }) => failures)
    .map(({ action, reason, ...advice }) => {
      const message = `Node ${nodeName} cannot ${action}`;
      return { code, subject: action, message, details: [reason], ...advice };
    });
}
