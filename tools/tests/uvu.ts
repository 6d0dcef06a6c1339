// The uvu that test files get. Each test also fails on a warning that it has not allowed. With
// `--only NAME`, which is part of this module's URL, all other tests are skipped.

import * as uvu from 'uvu';
import { watchTest } from '../../io/testing/warnings.ts';

const only = new URL(import.meta.url).searchParams.get('only');

export const test: uvu.Test = wrapped(uvu.test);
export const suite: typeof uvu.suite = (name, context) => wrapped(uvu.suite(name, context));
export { exec } from 'uvu';

function wrapped<Context>(tests: uvu.Test<Context>): uvu.Test<Context> {
  const define = (name: string, body: uvu.Callback<Context>): void => {
    if (only !== null && words(name) !== words(only)) tests.skip(name);
    else tests(name, (context) => watchTest(() => body(context)));
  };
  return Object.assign(define, tests);
}

/** A printed command wraps a long name. */
function words(name: string): string {
  return name.trim().replace(/\s+/g, ' ');
}
