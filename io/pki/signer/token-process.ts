// The child process that talks to a token. It reads lines of JSON from standard input: a `Login`,
// then any number of `Request`s. It writes one `Reply` for each request to descriptor 3, because
// modules may print to standard output.
// Invariant: it exits after the first error, and when its parent closes standard input.

import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type Explanation, explainError } from '../../../core/lib/explanation.ts';
import { PinRejected, Session } from './cryptoki.ts';
import { TokenObjects } from './token-objects.ts';
import type { TokenUri } from './token-uri.ts';

export interface Login {
  readonly uri: TokenUri;
  readonly pin: string | undefined;
  readonly isWriting: boolean;
}

/** A method of TokenObjects, followed by its arguments. */
export type Request = {
  [M in keyof TokenObjects]: readonly [M, ...Parameters<TokenObjects[M]>];
}[keyof TokenObjects];

export type Result<R extends Request> = Awaited<ReturnType<TokenObjects[R[0]]>>;

export type Reply =
  | { readonly value: Result<Request> }
  | { readonly error: Explanation; readonly isPinRejected?: boolean };

function reply(message: Reply): void {
  writeFileSync(3, `${JSON.stringify(message)}\n`);
}

let session: Session | undefined;
let objects: TokenObjects | undefined;
try {
  for await (const line of createInterface({ input: process.stdin })) {
    if (objects === undefined) {
      const { uri, pin, isWriting } = JSON.parse(line) as Login;
      session = new Session(uri, pin, isWriting);
      objects = new TokenObjects(session, uri);
    } else {
      const [method, ...values] = JSON.parse(line) as Request;
      reply({ value: await Reflect.apply(objects[method], objects, values) });
    }
  }
} catch (error) {
  reply({ error: explainError(error), isPinRejected: error instanceof PinRejected });
}
session?.close();
process.exit();
