// Checks that the native modules which a configuration needs can be loaded on this host.
// Invariant: a module that the start does not need is not loaded, and no file is touched.

import { existsSync } from 'node:fs';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { loadKoffi } from '../../../io/pki/signer/native-library.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { chooseDriver } from '../../../io/store/sql/sqlite-driver.ts';
import type { Config } from '../../config/config.ts';
import type { FileCheck } from '../../config/file-settings.ts';

export function nativeModuleChecks(config: Config): readonly FileCheck[] {
  return [...sqliteCheck(config), ...koffiCheck(config)];
}

function sqliteCheck({ database }: Config): FileCheck[] {
  if (parseDatabaseUrl(database.url)?.kind !== 'sqlite') return [];
  return [{ settings: [[['database', 'url'], '']], run: () => void chooseDriver() }];
}

export function koffiCheck({ ca }: Config): FileCheck[] {
  const keys = ca.flatMap((each, index): FileCheck['settings'] => [
    [['ca', index, 'key_file'], each.keyFile],
    [['ca', index, 'next_key_files'], each.nextKeyFiles.find(isTokenUri) ?? ''],
    // Only the CA's creation needs the root key.
    [['ca', index, 'root_key_file'], existsSync(each.certFile) ? '' : each.rootKeyFile],
  ]);
  const settings = keys.filter(([, location]) => isTokenUri(location));
  return settings.length === 0 ? [] : [{ settings, run: () => void loadKoffi() }];
}
