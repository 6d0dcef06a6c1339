// A fast 64-bit hash for search terms. It is not secure.
// Invariant: its results never change, because databases store them.

/** 16 hex digits. */
export function shortHash(text: string, ...parts: readonly (Uint8Array | undefined)[]): string {
  let first = 0x811c9dc5;
  let second = 0x9e3779b9;
  const add = (byte: number): void => {
    first = Math.imul(first ^ byte, 0x01000193);
    second = Math.imul(second ^ byte, 0x85ebca6b);
    second ^= second >>> 13;
  };
  for (let at = 0; at < text.length; at++) add(text.charCodeAt(at));
  for (const part of parts) part?.forEach(add);
  return [first, second].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}
