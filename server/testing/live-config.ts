// The configuration of a running node, with its file in memory.

import * as assert from 'uvu/assert';
import { SILENT_LOG } from '../../io/testing/logs.ts';
import { LiveConfig } from '../node/live-config.ts';
import { readConfig } from './config.ts';

/** `write` replaces the text of the file, and does not reload it. */
export function liveConfigOf(first: string) {
  let text = first;
  const read = () => {
    const result = readConfig(text, 'akamu.toml');
    return result.ok ? { ...result, file: 'akamu.toml', text } : result;
  };
  const loaded = read();
  assert.ok(loaded.ok, JSON.stringify(loaded));
  const ports = { read, check: () => [], apply() {}, log: SILENT_LOG, report() {} };
  return {
    live: new LiveConfig(loaded, ports),
    write: (next: string): void => {
      text = next;
    },
  };
}
