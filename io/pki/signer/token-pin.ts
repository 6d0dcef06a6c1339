// Reads a token's PIN, and remembers across restarts that the token rejected it. Many tokens lock
// after three failed logins, without warning.
// Invariant: a rejected PIN is not sent again until its file changes or the marker file is deleted.
// Never here: the PIN's hash or length on disk, because PINs are short enough to guess.

import { hash } from 'node:crypto';
import { lstatSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { orUndefined } from '../../../core/lib/errors.ts';
import type { Explanation } from '../../../core/lib/explanation.ts';
import { syncName } from '../../files/sync.ts';
import { SignerUnavailable } from '../x509/signer.ts';
import { readPassword } from './password.ts';
import { loginId, type TokenUri } from './token-uri.ts';

export interface Pin {
  readonly value: string;
  /** Records that the token rejected it, and returns the message for the operator. */
  reject(reason: string): Explanation;
}

interface Rejection {
  /** The PIN file's modification time; undefined if that does not show whether the PIN changed. */
  readonly modifiedMs?: number | undefined;
  readonly reason: string;
}

/** The rejections that could not be saved, by the marker's name. */
const unsaved = new Map<string, Rejection>();

/** Undefined if the URI names no PIN. Throws an OperatorError if it is unreadable or was rejected. */
export function readPin(uri: TokenUri): Pin | undefined {
  const { pinFile } = uri;
  if (pinFile === undefined) return undefined;
  const id = hash('sha256', loginId(uri)).slice(0, 12);
  const name = `akamu-rejected-pin-${id}`;
  const modifiedMs = modificationTime(pinFile);
  const value = readPassword(pinFile);
  const explain = (reason: string, marker: string | undefined): Explanation => {
    const reset = marker === undefined ? 'restart' : `delete ${marker}`;
    const fix = modifiedMs === undefined ? `the PIN, then ${reset}` : `${pinFile}, or ${reset}`;
    return {
      problem: `the token rejected the PIN (${reason})`,
      fix: `to try again, correct ${fix}`,
    };
  };
  const isCurrent = (rejection: Rejection): boolean =>
    [modifiedMs, rejection.modifiedMs].includes(undefined) || rejection.modifiedMs === modifiedMs;

  const inMemory = unsaved.get(name);
  if (inMemory && isCurrent(inMemory))
    throw new SignerUnavailable(explain(inMemory.reason, undefined));
  // The working directory is the service's state directory, unless it was set up by hand.
  const markers = [resolve(name), resolve(tmpdir(), name)];
  for (const marker of markers) {
    const saved = readMarker(marker);
    if (saved === undefined) continue;
    if (isCurrent(saved)) throw new SignerUnavailable(explain(saved.reason, marker));
    succeeds(() => rmSync(marker));
  }
  const reject = (reason: string): Explanation => {
    const marker = markers.find((each) => writeMarker(each, { modifiedMs, reason }));
    if (marker === undefined) unsaved.set(name, { modifiedMs, reason });
    return explain(reason, marker);
  };
  return { value, reject };
}

/** Undefined for a pipe or a systemd credential, which is new at every start. */
function modificationTime(file: string): number | undefined {
  const credentials = process.env['CREDENTIALS_DIRECTORY'] || '/run/credentials';
  if (file.startsWith(`${credentials}/`)) return undefined;
  const stats = orUndefined(() => statSync(file));
  return stats?.isFile() ? stats.mtimeMs : undefined;
}

/** Ignores the files of unrelated users, who could otherwise keep the server from starting. */
function readMarker(file: string): Rejection | undefined {
  const trusted = () => [0, process.geteuid?.(), statSync(dirname(file)).uid];
  if (!orUndefined(() => trusted().includes(lstatSync(file).uid))) return undefined;
  try {
    const { modifiedMs, reason } = JSON.parse(readFileSync(file, 'utf8'));
    return { modifiedMs, reason };
  } catch {
    return { reason: 'at an earlier login' };
  }
}

function writeMarker(file: string, rejection: Rejection): boolean {
  return succeeds(() => {
    rmSync(file, { force: true });
    writeFileSync(file, `${JSON.stringify(rejection)}\n`, { flag: 'wx', flush: true });
    syncName(file);
  });
}

function succeeds(action: () => void): boolean {
  try {
    action();
    return true;
  } catch {
    return false;
  }
}
