// Questions to whoever sits at the terminal.
// Invariant: nothing waits for an answer where nobody can give one; and a question takes its line and no
// more, so that what was pasted with it is there for the next question, or for the shell.

import { isatty, ReadStream } from 'node:tty';
import { printable } from '../../io/printable.ts';

/** The answer, without a line break; undefined when the reader gives up (Ctrl-C, Ctrl-D). */
export type Ask = (question: string) => Promise<string | undefined>;

const [STDIN, STDERR] = [0, 2];
/** Ctrl-C, Ctrl-D and the end of a line, as they are when somebody typed ahead at the shell. */
const [CTRL_C, CTRL_D, LINE_FEED, CARRIAGE_RETURN] = [3, 4, 10, 13];
const ENDS: readonly number[] = [LINE_FEED, CARRIAGE_RETURN];

/** Undefined unless both ends of the conversation are a terminal. */
export function terminal(): Ask | undefined {
  if (!isatty(STDIN) || !isatty(STDERR)) return undefined;
  return async (question) => {
    const { answer, isEarly } = await readLine(question);
    // The terminal has shown it, if at all, before the question.
    if (answer === undefined || isEarly) process.stderr.write(`${printable(answer ?? '')}\n`);
    return answer;
  };
}

interface Line {
  readonly answer: string | undefined;
  /** It was there before the question. */
  readonly isEarly: boolean;
}

/** The terminal itself lets people correct the line, and keeps what is not read. */
function readLine(question: string): Promise<Line> {
  return new Promise((resolve) => {
    const line: number[] = [];
    let isEarly = true;
    const end = (answer: string | undefined): void => {
      process.off('SIGINT', giveUp);
      input.destroy();
      resolve({ answer, isEarly });
    };
    const giveUp = (): void => end(undefined);
    const take = (length: number, [byte = CTRL_D]: Uint8Array): boolean => {
      if (length === 0) return true;
      if (byte === CTRL_C || byte === CTRL_D) giveUp();
      else if (ENDS.includes(byte)) end(Buffer.from(line).toString('utf8'));
      else line.push(byte);
      return !input.destroyed;
    };
    // One byte at a time: what was read cannot be given back.
    const onread = { buffer: new Uint8Array(1), callback: take };
    const input = new ReadStream(STDIN, { onread } as ConstructorParameters<typeof ReadStream>[1]);
    process.once('SIGINT', giveUp);
    input.once('end', giveUp);
    input.once('error', giveUp);
    // Whoever sees the question can answer, or give up.
    process.stderr.write(question);
    input.resume();
    // What waits already is read before the second of these.
    setImmediate(() =>
      setImmediate(() => {
        if (line.length === 0) isEarly = false;
      }),
    );
  });
}
