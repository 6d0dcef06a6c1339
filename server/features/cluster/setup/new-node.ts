// Turns an invitation into the config file and the files of a new node.
// Invariant: it writes only under `data/`, and never overwrites a file.

import { existsSync } from 'node:fs';
import { stringify } from 'smol-toml';
import {
  collide,
  isLoopback,
  isWildcard,
  listenText,
  parseListenAddress,
  urlOf,
} from '../../../../io/address.ts';
import {
  dropPending,
  type NewFile,
  readIfPresent,
  settle,
  writePending,
} from '../../../../io/files/durable-files.ts';
import { makeDurable } from '../../../../io/files/sync.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { printable } from '../../../../io/printable.ts';
import type { Config, Schema } from '../../../config/config.ts';
import { parseTable, setAt } from '../../../config/edit.ts';
import { renderErrors } from '../../../config/error.ts';
import { clientAddresses } from '../../../config/node/client-listeners.ts';
import { readConfig } from '../../../config/read.ts';
import { GOSSIP_PORT, SHORT_FILE_HEADER } from '../../../config/starter.ts';
import type { Invitation } from './invitation-file.ts';

export interface NewHost {
  /** The IP address at which the other nodes reach it. */
  readonly address: string;
  readonly hasIpv6: boolean;
}

const UNDER_DATA = /^data(?:\/\w[\w.-]*)+$/;
const HEADER = `# Created by: akamu cluster join\n${SHORT_FILE_HEADER}\n`;

/** The new node's config file, its parsed form, and that of the inviting node's settings. */
export function newConfig(schema: Schema, { settings, urls }: Invitation, host: NewHost) {
  const table = parseTable(settings);
  const theirs = parsed(schema, stringify({ ...table, gossip: undefined }));
  for (const [key, text] of clientAddresses(theirs)) setAt(table, [key], onHost(text, host));
  setAt(table, ['admin', 'listen_addr'], onHost(theirs.admin.listenAddr, host));
  const port = Number(new URL(urls[0]!).port || GOSSIP_PORT);
  const own = { kind: 'tcp', host: host.address, port } as const;
  const url = urlOf(own, host.address);
  const peers = urls.filter((each) => each !== url);
  if (url === urls[0]) {
    throw new OperatorError({
      problem: `${url} is the node that wrote the invitation`,
      fix: 'run this command on the new host, or choose another address with --address',
    });
  }
  // Where the admin listener already covers that address, it carries gossip too.
  const isShared = collide(parseListenAddress(onHost(theirs.admin.listenAddr, host))!, own);
  setAt(table, ['gossip', 'listen_addr'], isShared ? undefined : listenText(host.address, port));
  setAt(table, ['gossip', 'advertise_url'], isShared ? url : undefined);
  setAt(table, ['gossip', 'discovery'], true);
  setAt(table, ['gossip', 'existing_cluster'], true);
  setAt(table, ['gossip', 'peers'], peers);
  const text = HEADER + stringify(table);
  return { text, config: parsed(schema, text), theirs };
}

/** The files that are still to be written. Throws an OperatorError if another is in the way. */
export function missingFiles({ files }: Invitation): readonly NewFile[] {
  return files.flatMap(({ path, content: encoded }) => {
    if (!UNDER_DATA.test(path)) {
      throw new OperatorError(`the invitation has a file outside data/: ${printable(path)}`);
    }
    const content = Buffer.from(encoded, 'base64').toString('latin1');
    const mode = path.endsWith('/root.pem') ? 0o644 : 0o600;
    if (!existsSync(path)) return [{ path, content, mode }];
    // An interrupted join can be repeated.
    makeDurable(path);
    if (readIfPresent(path) === content) return [];
    throw new OperatorError({
      problem: `${path} already exists with different contents`,
      fix: 'join in an empty directory, or move data/ away',
    });
  });
}

export function writeFiles(files: readonly NewFile[]): void {
  for (const file of files) {
    dropPending(file.path);
    writePending(file);
    settle(file.path);
  }
}

/** Replaces an address of the inviting host. Nodes on loopback share a host, so all must differ. */
function onHost(text: string, { address, hasIpv6 }: NewHost): string {
  const listener = parseListenAddress(text);
  if (listener?.kind !== 'tcp') return text;
  const { host, port } = listener;
  if (isLoopback(address) || !(isWildcard(host) || isLoopback(host))) {
    return listenText(address, port);
  }
  return host === '::' && !hasIpv6 ? listenText('0.0.0.0', port) : text;
}

function parsed(schema: Schema, text: string): Config {
  const read = readConfig(schema, text, 'the invitation', 'none');
  if (read.ok) return read.config;
  throw new OperatorError({
    problem: "the invitation's settings do not work here",
    fix: 'check that both hosts run the same version of Akamu',
    details: [renderErrors(read.errors)],
  });
}
