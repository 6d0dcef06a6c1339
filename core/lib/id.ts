// Writes random bytes as an ID or key that people will paste into command lines.
// Invariant: the text never begins with a dash, which programs take for an option.

import { toBase64Url } from './bytes.ts';

/** Base64url of the same length, with a leading dash replaced. This costs at most one bit. */
export function toId(random: Uint8Array): string {
  const text = toBase64Url(random);
  return text.startsWith('-') ? `0${text.slice(1)}` : text;
}

export const NODE_TAG_LENGTH = 4;

/** The prefix of an ID that names the node that created it. Two nodes may share one. */
export function nodeTag(node: string): string {
  return node.slice(0, NODE_TAG_LENGTH).padEnd(NODE_TAG_LENGTH, '-');
}
