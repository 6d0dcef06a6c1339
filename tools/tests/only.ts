// `--only NAME`. uvu cannot select a test by name, so test files get this module in its place. The
// name is part of this module's URL, because Node.js runs `resolve` on another thread.

import type { ResolveHook } from 'node:module';
import * as uvu from 'uvu';

const wanted = words(new URL(import.meta.url).searchParams.get('name')!);

export const resolve: ResolveHook = (specifier, context, next) => {
  const isReplaced = specifier === 'uvu' && context.parentURL !== import.meta.url;
  return next(isReplaced ? import.meta.url : specifier, context);
};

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
