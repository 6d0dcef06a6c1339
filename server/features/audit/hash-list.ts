// The SHA-256 hashes of a chain's lines by line number, in 32 bytes each and outside the heap.
// A log can have millions of lines, and any of them may be repeated later in the file.

const HASH_BYTES = 32;
const BLOCK_LINES = 256;
const ABSENT = Buffer.alloc(HASH_BYTES).toString('base64url');

export class HashList {
  readonly #blocks = new Map<number, Buffer>();
  readonly #reserve: (bytes: number) => void;

  /** Calls `reserve` before each allocation. */
  constructor(reserve: (bytes: number) => void) {
    this.#reserve = reserve;
  }

  get(line: number): string | undefined {
    const start = (line % BLOCK_LINES) * HASH_BYTES;
    const block = this.#blocks.get(Math.floor(line / BLOCK_LINES));
    const hash = block?.toString('base64url', start, start + HASH_BYTES);
    return hash === ABSENT ? undefined : hash;
  }

  set(line: number, hash: string): void {
    const block = this.#blocks.getOrInsertComputed(Math.floor(line / BLOCK_LINES), () => {
      this.#reserve(BLOCK_LINES * HASH_BYTES);
      return Buffer.alloc(BLOCK_LINES * HASH_BYTES);
    });
    block.write(hash, (line % BLOCK_LINES) * HASH_BYTES, 'base64url');
  }

  /** In ascending order. */
  *entries(): Generator<{ readonly line: number; readonly hash: string }> {
    for (const index of [...this.#blocks.keys()].sort((a, b) => a - b)) {
      for (let line = index * BLOCK_LINES; line < (index + 1) * BLOCK_LINES; line++) {
        const hash = this.get(line);
        if (hash !== undefined) yield { line, hash };
      }
    }
  }
}
