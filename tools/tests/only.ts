// `--only NAME`: a uvu that skips all other tests. The name is part of this module's URL.

import * as uvu from 'uvu';

const wanted = words(new URL(import.meta.url).searchParams.get('name')!);

export const test: uvu.Test = filtered(uvu.test);
export const suite: typeof uvu.suite = (name, context) => filtered(uvu.suite(name, context));
export { exec } from 'uvu';

function filtered<Context>(tests: uvu.Test<Context>): uvu.Test<Context> {
  const define = (name: string, body: uvu.Callback<Context>): void => {
    if (words(name) === wanted) tests(name, body);
    else tests.skip(name);
  };
  return Object.assign(define, tests);
}

/** A printed command wraps a long name. */
function words(name: string): string {
  return name.trim().replace(/\s+/g, ' ');
}
