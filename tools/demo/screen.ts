// The demo's output: instructions, and below them a table of the nodes.
// Invariant: it fits 80 columns and 24 rows, unless the directory's path is long. Only the table is
// redrawn, so the command can be selected and copied at any time.

import { relative } from 'node:path';
import { shellWord } from '../../io/printable.ts';
import type { Demo } from './cluster.ts';
import type { NodeStatus } from './node.ts';

interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

export function instructions(demo: Omit<Demo, 'nodes'>): string {
  const trustFile = relative(demo.directory, demo.trustFile);
  return `
Paste this into another terminal to get a certificate, and again to renew it:

  (cd ${shellWord(demo.directory)} &&
  REQUESTS_CA_BUNDLE=${trustFile} certbot certonly -n -d demo.test \\
    --server ${demo.directoryUrl} --force-renewal \\
    --standalone --http-01-address 127.0.0.1 --http-01-port ${demo.challengePort} \\
    --config-dir certbot --work-dir certbot --logs-dir certbot \\
    --agree-tos --register-unsafely-without-email)

Or enroll a device over EST with curl and OpenSSL, and run it again to renew:
  sh ${shellWord(demo.estScript)}

Log in to any node's console with this token:
  ${demo.token}

Press 1, 2 or 3 to kill or restart that node, and Ctrl+C to quit.`;
}

export class StatusTable {
  readonly #output: Output;
  #shown: readonly string[] = [];

  constructor(output: Output) {
    this.#output = output;
  }

  /** If the table has changed, replaces it on a terminal, and appends it to any other output. */
  show(nodes: readonly NodeStatus[]): void {
    const { isTTY, columns } = this.#output;
    const header = row('NODE', 'STATE', 'CERTIFICATES', 'CONSOLE');
    // A wrapped line would put the next redraw on the wrong row.
    const lines = ['', header, ...nodes.map(nodeRow), summary(nodes)].map((line) =>
      line.slice(0, columns || undefined),
    );
    if (lines.every((line, index) => line === this.#shown[index])) return;
    const erase = isTTY && this.#shown.length > 0 ? `\x1b[${this.#shown.length}A\x1b[J` : '';
    this.#output.write(`${erase}${lines.join('\n')}\n`);
    this.#shown = lines;
  }
}

function nodeRow(node: NodeStatus): string {
  const { name, state } = node;
  if (state === 'ready') return row(name, state, node.certificates, node.consoleUrl);
  const isExpected = state === 'killed' || state === 'starting';
  return row(name, state, isExpected ? '' : `see ${name}/akamu.log`, '');
}

function row(name: string, state: string, certificates: string, link: string): string {
  return `  ${name.padEnd(7)}${state.padEnd(11)}${certificates.padEnd(14)}${link}`.trimEnd();
}

function summary(nodes: readonly NodeStatus[]): string {
  const isUp = nodes.some(({ state }) => state === 'ready');
  return isUp ? '' : 'The CA is down until a node is ready.';
}
