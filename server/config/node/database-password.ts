// Lets a running node follow a change of the file that holds the database password.

import { isServer, parseDatabaseUrl } from '../../../io/address.ts';
import { labelOf } from '../../../io/store/database-url.ts';
import type { Config, Reload } from '../config.ts';
import { readSecret } from '../secret-source.ts';

/** `rereadPassword` returns undefined while the file is unusable. */
export function passwordReader({ externalSecrets, database }: Config) {
  const key = database.password === undefined ? 'url' : 'password';
  const setting = externalSecrets.find(({ path }) => path.join('.') === `database.${key}`);
  if (setting === undefined) return undefined;
  const rereadPassword = (): string | undefined => {
    const secret = readSecret(setting.source);
    if (typeof secret !== 'string') return undefined;
    if (key === 'password') return secret;
    const [before, now] = [database.url, secret].map(parseDatabaseUrl).filter(isServer);
    // The password of another server or user must not be sent to this one.
    return now && labelOf(now) === labelOf(before!) ? now.password : undefined;
  };
  return { rereadPassword };
}

/** A password that new connections already use needs no restart. */
export function reloadPassword(next: Config, { loaded }: Reload): Config {
  const { password } = loaded.database;
  const isInUse = password !== undefined && password === passwordReader(next)?.rereadPassword();
  return isInUse ? { ...next, database: { ...next.database, password } } : next;
}
