// Interactive prompts on the terminal.
// Invariant: it never waits for input without a terminal. A prompt consumes only its own line, so
// the rest of a paste is left for the next prompt or the shell.

import { isatty, ReadStream } from 'node:tty';
import { printable } from '../../io/printable.ts';

/** The answer without its newline; undefined if the user cancels (Ctrl-C, Ctrl-D). */
export type Prompt = (
  question: string,
  how?: { readonly isSecret: boolean },
) => Promise<string | undefined>;

const STDIN = 0;
const STDERR = 2;
/** The raw bytes of Ctrl-C, Ctrl-D and Enter, as they arrive in type-ahead from the shell. */
const CTRL_C = 3;
const CTRL_D = 4;
const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
/** Backspace and Ctrl-U, which the terminal passes on while it does not echo. */
const ERASE_KEYS: readonly number[] = [8, 127];
const CTRL_U = 21;
const ENDS: readonly number[] = [LINE_FEED, CARRIAGE_RETURN];

/** Undefined unless both input and output are terminals. */
export function terminal(): Prompt | undefined {
  if (!isatty(STDIN) || !isatty(STDERR)) return undefined;
  return async (question, { isSecret } = { isSecret: false }) => {
    const { answer, isEarly } = await readLine(question, isSecret);
    if (isSecret) process.stderr.write('\n');
    // Type-ahead was echoed before the prompt, if at all.
    else if (answer === undefined || isEarly) process.stderr.write(`${printable(answer ?? '')}\n`);
    return answer;
  };
}

/**
 * Relies on the terminal's own line editing, and leaves unread input in its buffer.
 * `isEarly`: the line was typed before the prompt appeared.
 */
function readLine(question: string, isSecret: boolean) {
  return new Promise<{ answer: string | undefined; isEarly: boolean }>((resolve) => {
    const line: number[] = [];
    let isEarly = true;
    const end = (answer: string | undefined): void => {
      process.off('SIGINT', giveUp);
      if (isSecret && !input.destroyed) input.setRawMode(false);
      input.destroy();
      resolve({ answer, isEarly });
    };
    const giveUp = (): void => end(undefined);
    const take = (length: number, [byte = CTRL_D]: Uint8Array): boolean => {
      if (length === 0) return true;
      if (byte === CTRL_C || byte === CTRL_D) giveUp();
      else if (ENDS.includes(byte)) end(Buffer.from(line).toString('utf8'));
      else if (isSecret && ERASE_KEYS.includes(byte)) line.pop();
      else if (isSecret && byte === CTRL_U) line.length = 0;
      else line.push(byte);
      return !input.destroyed;
    };
    // Read one byte at a time, since input cannot be pushed back.
    const onread = { buffer: new Uint8Array(1), callback: take };
    const input = new ReadStream(STDIN, { onread } as ConstructorParameters<typeof ReadStream>[1]);
    process.once('SIGINT', giveUp);
    input.once('end', giveUp);
    input.once('error', giveUp);
    if (isSecret) input.setRawMode(true);
    // Prompt only now that an answer or a cancellation can be handled.
    process.stderr.write(question);
    input.resume();
    // Input that is already buffered is read before the second callback runs.
    setImmediate(() =>
      setImmediate(() => {
        if (line.length === 0) isEarly = false;
      }),
    );
  });
}
