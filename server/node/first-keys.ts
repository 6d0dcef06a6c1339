// Stores the copies that let a CA outlive the replacement of its files (ca/replaced-key.ts).
// Invariant: while a CA's files hold its first key, the copy of that key stays on this node.

import type { CaFile } from '../../core/ca/files.ts';
import type { ClusterSecret } from '../../io/identity/cluster-secret.ts';
import type { Log } from '../../io/log.ts';
import type { KeyCopy } from '../ca/maker.ts';
import { copyOf } from '../ca/replaced-key.ts';
import type { OperatorSide } from './engine.ts';
import type { Authorities } from './policy.ts';

/** The metadata entry `ca-key/ID` holds this node's copy, as JSON. */
const LOCAL = 'ca-key/';

/** The copy that a node has shared, if any. */
export function sharedCopy(id: string, files: readonly CaFile[]): KeyCopy | undefined {
  return files.filter(({ ca }) => ca === sharedName(id)).sort((a, b) => a.atMs - b.atMs)[0];
}

export function localCopy(id: string, meta: ReadonlyMap<string, string>): KeyCopy | undefined {
  const text = meta.get(LOCAL + id);
  return text === undefined ? undefined : JSON.parse(text);
}

/** The metadata with this node's copies. The copy of a key that has moved to a token is dropped. */
export function localCopies(
  ids: readonly string[],
  authorities: Authorities,
  secret: ClusterSecret,
): Map<string, string> {
  const copies = ids.map((id) => [id, copyOf(authorities.get(id)!.issuer, secret)] as const);
  return new Map(copies.map(([id, copy]) => [LOCAL + id, JSON.stringify(copy)]));
}

/** Sends the other nodes both keys of each CA whose files were replaced. It is idempotent. */
export async function shareReplacements(
  authorities: Authorities,
  { command }: Pick<OperatorSide, 'command'>,
  log: Log,
): Promise<void> {
  for (const { id, replacement } of authorities.values()) {
    if (replacement === undefined) continue;
    const { first, next } = replacement;
    const share = async (ca: string, { pem, key }: KeyCopy): Promise<void> => {
      const result = await command({ kind: 'add-ca-file', ca, pem, ...(key && { key }) });
      if (result?.ok) return;
      log.warn('ca', 'cannot share the new intermediate with the other nodes', {
        id,
        reason: result?.error,
      });
    };
    await share(sharedName(id), first);
    if (next === undefined) continue;
    await share(id, next);
    const message =
      'found a new intermediate, which takes over in two minutes; the previous one keeps ' +
      'serving its CRL and OCSP';
    log.info('ca', message, { id });
  }
}

/** No CA can have this ID, so older nodes ignore the file. */
function sharedName(id: string): string {
  return `${id}/first`;
}
