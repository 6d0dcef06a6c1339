// Reads the demo's keys from a terminal or a pipe. The end of the input does not end the demo.

const CTRL_C = '\x03';

/** Node.js restores the terminal's mode when the process exits. */
export function listenForKeys(onNode: (index: number) => void): void {
  const { stdin } = process;
  if (stdin.isTTY) stdin.setRawMode(true);
  // Under nohup, the input cannot be read.
  stdin.on('error', () => {});
  stdin.setEncoding('utf8').on('data', (input: string) => {
    if (input.includes(CTRL_C)) process.exit(0);
    for (const index of selectedNodes(input)) onNode(index);
  });
}

/** Ignores the digits of an escape sequence, or of a command pasted into the wrong terminal. */
export function selectedNodes(input: string): readonly number[] {
  const keys = input.replace(/\s/g, '');
  return /^[123]*$/.test(keys) ? [...keys].map((key) => Number(key) - 1) : [];
}
