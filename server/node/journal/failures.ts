// The ways in which a node can fail to use its journal, each with its next step.

import type { Failure } from '../../../io/failure.ts';

const READ_ACTION = 'read its journal, so a restore may have undone revocations';

export function unwritable(reason: string): Failure {
  return {
    action: 'write its journal, so a restore could undo revocations',
    reason,
    fix:
      'if its directory was deleted, restart the node. Otherwise mount or repair its volume and ' +
      'make the directory writable, or change [server] journal_dir; restart the node if this ' +
      'persists',
  };
}

export function unreadable(reason: string): Failure {
  const fix =
    'repair its volume or make the file readable, then restart the node; move the file away only if it is beyond repair';
  return { action: READ_ACTION, reason, fix };
}

export function missing(file: string): Failure {
  const fix = 'mount its volume, then restart the node';
  return { action: READ_ACTION, reason: `${file} was missing`, fix };
}

export function appeared(directory: string): Failure {
  return {
    action: 'apply its earlier journal, so a restore may have undone revocations',
    reason: `that journal has appeared in ${directory} since the node started`,
    fix: 'restart the node',
  };
}
