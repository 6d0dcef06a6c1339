// Words notifications as one message. Invariant: untrusted text cannot add lines or headers.
// Never here: delivery (channels.ts).

import { hash } from 'node:crypto';
import { printable } from '../../../io/printable.ts';
import type { Severity } from '../../health/check.ts';

/** A finding as receivers get it. */
export interface Alert {
  /** Identifies the problem, and is the same on every node. */
  readonly id: string;
  readonly severity: Severity;
  readonly title: string;
  readonly lines: readonly string[];
}

export interface Message {
  /** Lets receivers detect duplicates. A problem that recurs after resolving gets a new ID. */
  readonly id: string;
  readonly server: string;
  readonly findings: readonly Alert[];
}

/** `occurrence` tells this message from others with the same alert IDs. */
export function buildMessage(
  server: string,
  findings: readonly Alert[],
  occurrence: readonly unknown[] = [],
): Message {
  const content = JSON.stringify([server, findings.map(({ id }) => id), occurrence]);
  return { id: hash('sha256', content).slice(0, 32), server, findings };
}

/** Includes the time, so that receivers do not drop a second test as a duplicate. */
export function testMessage(server: string, by: string, nowMs: number): Message {
  const lines = [`Requested by ${by} at ${new Date(nowMs).toISOString()}. No action is needed.`];
  return buildMessage(server, [
    { id: `test/${nowMs}`, severity: 'warning', title: 'Test notification', lines },
  ]);
}

export function subjectOf({ findings, server }: Message): string {
  const [first] = findings;
  const host = new URL(server).host;
  const title = findings.length === 1 ? first!.title : `${findings.length} notifications`;
  return printable(`Akamu ${host}: ${title}`);
}

export function textOf({ findings, server }: Message): string {
  const parts = findings.map(({ title, lines }) => {
    return [title, ...lines.map((line) => `  ${line}`)].map((line) => printable(line)).join('\n');
  });
  return `${parts.join('\n\n')}\n\n${server}\n`;
}
