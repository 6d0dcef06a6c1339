// Parsers that are quadratic on purpose, to show that the work meter notices each kind.

import { type Parser, text } from './growing-inputs.ts';

const PARSERS = {
  loop: (input: string) =>
    input.split(',').map((word, _, all) => all.filter((other) => other === word).length),
  search: (input: string) => input.split(',').filter((word, at, all) => all.indexOf(word) === at),
  copy: (input: string) =>
    input.split(',').reduce((all, word) => Buffer.concat([all, Buffer.from(word)]), Buffer.of()),
  rescan: (input: string) => input.split(',').map((_, at) => /;/.test(input.slice(at))),
  arithmetic: (input: string) =>
    Buffer.from(input).reduce((sum, byte) => sum * 256n + BigInt(byte), 0n),
};

export const QUADRATIC_PARSERS: readonly Parser[] = Object.entries(PARSERS).map(([name, parse]) =>
  text(name, parse, '«§,»'),
);
