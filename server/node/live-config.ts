// The active configuration of a running server. SIGHUP and `akamu reload` both reload the file in
// the same way. Invariant: an invalid or truncated file changes nothing. Never here: which settings
// can be reloaded (reload.ts).

import type { Drift } from '../../core/gossip/versions/settings-drift.ts';
import type { Report } from '../../core/lib/event.ts';
import type { Log } from '../../io/log.ts';
import type { Config } from '../config/config.ts';
import { effectiveConfig } from '../config/effective.ts';
import { type ConfigError, renderErrors } from '../config/error.ts';
import type { LoadResult } from '../config/load.ts';
import { reloadChanges, reloadErrors } from '../config/reload.ts';
import { nodeEvent } from './events.ts';

/** The result of a reload. Settings are named as in the file: `section.key`. */
export type Reloaded =
  | {
      readonly ok: true;
      /** Null for the built-in defaults. */
      readonly file: string | null;
      /** The settings that changed, with their new values. */
      readonly changed: { readonly [key: string]: unknown };
      /** Changed settings that take effect only after a restart. */
      readonly needRestart: readonly string[];
      /** In a cluster: the shared settings that now differ on other nodes. */
      readonly settingsDrift?: readonly Drift[];
    }
  | { readonly ok: false; readonly errors: readonly ConfigError[] };

/** Reasons to reject a reload that depend on the running node, and not only on the file. */
export type ReloadCheck = typeof reloadErrors;

interface ReloadPorts {
  readonly read: () => LoadResult;
  readonly check: ReloadCheck;
  readonly apply: (config: Config) => void;
  readonly log: Log;
  readonly report: Report;
}

export class LiveConfig {
  #current: Config;
  readonly #started: Config;
  readonly #ports: ReloadPorts;

  constructor(current: Config, ports: ReloadPorts) {
    this.#current = current;
    this.#started = current;
    this.#ports = ports;
  }

  get current(): Config {
    return this.#current;
  }

  /** `by` is the operator who requested the reload; absent for a signal. */
  readonly reload = (by?: string): Reloaded => {
    const { read, check, apply, log, report } = this.#ports;
    const loaded = read();
    const errors = loaded.ok
      ? [...reloadErrors(this.#current, loaded), ...check(this.#current, loaded)]
      : loaded.errors;
    if (!loaded.ok || errors.length > 0) {
      const reason = renderErrors(errors);
      log.error('config', 'reload failed; keeping the previous configuration', { reason });
      return { ok: false, errors };
    }
    // Moving a secret to another source is not a change of its setting.
    const current = { ...this.#current, externalSecrets: loaded.config.externalSecrets };
    const { next, changed, needRestart } = reloadChanges(current, loaded.config, this.#started);
    apply(next);
    this.#current = next;
    log.setLevel(next.log.level);
    report(nodeEvent({ kind: 'config-reloaded', changed: changed.join(', ') || undefined, by }));
    for (const key of needRestart) {
      log.warn('config', 'setting changed; restart to apply it', { key });
    }
    const shown = effectiveConfig(next);
    const values = changed.map((key) => [key, valueAt(shown, key)] as const);
    return {
      ok: true,
      file: loaded.file ?? null,
      changed: Object.fromEntries(values),
      needRestart,
    };
  };
}

/** Null for a setting that was removed from the file. */
function valueAt(shown: unknown, key: string): unknown {
  const inside = (branch: unknown, name: string): unknown => {
    return (branch as { readonly [name: string]: unknown } | undefined)?.[name];
  };
  return key.split('.').reduce(inside, shown) ?? null;
}
