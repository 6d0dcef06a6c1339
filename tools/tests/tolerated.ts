// Reports the failures that the server tolerates without a log line: those that it passes to a
// `.catch(() => …)`, which does not look at the error. Such a fallback can hide a broken query.

import { getCallSites } from 'node:util';
import { reportWarning } from '../../io/testing/warnings.ts';

const SERVER = new URL('../../server/', import.meta.url).href;
const TEST_CODE = /\.test\.ts$|\/testing\//;

export function reportToleratedFailures(): void {
  Promise.prototype.catch = function (this: Promise<unknown>, handler) {
    const caller = handler?.length === 0 ? (getCallSites(2)[1]?.scriptName ?? '') : '';
    if (!caller.startsWith(SERVER) || TEST_CODE.test(caller)) return this.then(undefined, handler);
    return this.then(undefined, (error) => {
      // That a file does not exist is a result.
      if (error?.code !== 'ENOENT')
        reportWarning(`TOLERATED ${caller.slice(SERVER.length)}: ${error}`);
      return handler!(error);
    });
  } as Promise<unknown>['catch'];
}
