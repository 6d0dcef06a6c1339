// The ports of ACME's effects in a simulated process: the internet and the signer.

import type { AcmePorts } from '../../../core/features/acme/effects.ts';
import { assert } from '../../../core/lib/assert.ts';
import type { Environment } from '../../world/environment.ts';
import type { Machine } from '../../world/machine.ts';
import type { Process } from '../../world/shell.ts';
import type { Effect } from '../../world/types.ts';
import { issueOrLog } from '../issuance-log/ca.ts';
import type { Internet, InternetActor } from './internet.ts';
import { signingOutcome } from './signer.ts';

export function acmePorts(
  running: Process,
  machine: Machine,
  env: Environment,
): Omit<AcmePorts, 'buildCrl'> {
  const { index } = machine;
  return {
    validate: (request, done) => {
      findInternet(env).validate(index, request, (result) => running.later(0, () => done(result)));
    },
    // The internet is consulted even without a CAA check, so any issuance can stall or fail.
    checkCaa: ({ request }, done) => {
      findInternet(env).permit(index, request.order, (refusal) => {
        running.whenAwake(() => done(refusal ?? { ok: true }));
      });
    },
    issue: (request, done) => {
      const signing = signingOutcome(env, machine.index, request.ca);
      const fails = signing?.fails || running.distrustsClock;
      const entropy = `n${index} at ${env.queue.nowUs}`;
      const finish = (): void =>
        done(fails ? 'unavailable' : issueOrLog(env.crypto, request, entropy));
      if (signing === undefined) finish();
      else running.later(signing.afterUs, finish);
    },
  };
}

/** Signing and probing reveal nothing that the node has written. */
export function isInternal(effect: Effect, { host }: Process): boolean {
  return effect.kind === 'issue' || (effect.kind === 'validate' && !host.waitsForDisk(effect));
}

function findInternet({ actors }: Environment): Internet {
  const actor = actors.find((each): each is InternetActor => 'internet' in each);
  assert(actor !== undefined, 'the setup must include the simulated internet');
  return actor.internet;
}
