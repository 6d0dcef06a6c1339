// Lets a running node follow a change of the file that holds the database password.

import type { Config, Reload } from '../config.ts';
import { readSecret } from '../secret-source.ts';

/** `rereadPassword` returns undefined while the file is unusable. */
export function passwordReader({ externalSecrets }: Config) {
  const setting = externalSecrets.find(({ path }) => path.join('.') === 'database.password');
  if (setting === undefined) return undefined;
  const rereadPassword = (): string | undefined => {
    const secret = readSecret(setting.source);
    return typeof secret === 'string' ? secret : undefined;
  };
  return { rereadPassword };
}

/** A password that new connections already use needs no restart. */
export function reloadPassword(next: Config, { loaded }: Reload): Config {
  const { password } = loaded.database;
  const isInUse = password !== undefined && password === passwordReader(next)?.rereadPassword();
  return isInUse ? { ...next, database: { ...next.database, password } } : next;
}
