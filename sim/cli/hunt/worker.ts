// A hunt's worker thread, as its main thread sees it.

import type { Trial } from '../../hunt/tally.ts';
import { SupervisedThread, type Supervision } from '../jobs/supervised-thread.ts';
import type { HuntTask, ShrunkSeed } from './work.ts';

const DEFAULTS: Supervision = {
  module: new URL('./thread.ts', import.meta.url),
  heapMb: 2048,
  hungSecs: 120,
};

export class HuntWorker extends SupervisedThread {
  constructor(supervision: Partial<Supervision> = {}) {
    super({ ...DEFAULTS, ...supervision });
  }

  trial(task: HuntTask): Promise<Trial | Error> {
    return this.perform(['trial', task]);
  }

  shrink(task: HuntTask): Promise<ShrunkSeed | Error> {
    return this.perform(['shrink', task]);
  }
}
