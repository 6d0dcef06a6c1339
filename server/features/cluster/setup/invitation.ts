// What an invitation carries: this node's settings and the files they refer to, rewritten for a new
// node that keeps everything under `data/`.
// Invariant: it never includes the root key, the database or its credentials, an operator's key, or
// the issuance log's votes.

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { stringify } from 'smol-toml';
import { readFileBytes } from '../../../../io/files/operator-file.ts';
import { certificatesOnly } from '../../../../io/pki/credentials.ts';
import { isTokenUri } from '../../../../io/pki/signer/token-uri.ts';
import { caPaths } from '../../../ca/config.ts';
import { portableSecretFile } from '../../../ca/files/cluster-secret-file.ts';
import { loadIfPresent } from '../../../ca/files/open.ts';
import { parseTable, setAt } from '../../../config/edit.ts';
import { fileSettings, isCertificateSetting } from '../../../config/file-settings.ts';
import type { LoadedConfig } from '../../../config/load.ts';
import { missingCa } from '../../ca/existing.ts';
import { clusterSecretFile, isNextKeySetting } from '../../ca/settings/cas.ts';
import { sharedLogKey } from '../../issuance-log/files.ts';
import { LOG_KEY_SECTION } from '../../issuance-log/settings.ts';
import { LOCAL_LOG_KEY, LOCAL_SECRET, localCaPaths } from '../joined-config.ts';
import type { Invitation } from './invitation-file.ts';

/** Settings that describe one node and mean nothing on another. */
const OF_THIS_NODE = [
  ['database'],
  ['debug'],
  ['server', 'cluster_secret_file'],
  ['gossip', 'node_name'],
  ['gossip', 'peers'],
  ['gossip', 'existing_cluster'],
  ['gossip', 'advertise_url'],
  ['admin', 'bootstrap_operator_cert_file'],
  ['admin', 'bootstrap_operator_key_file'],
  LOG_KEY_SECTION,
] as const;
const CA_OF_THIS_NODE = ['existing', 'root_key_file', 'root_cert_file'];

export function invitationContent(loaded: LoadedConfig): Pick<Invitation, 'settings' | 'files'> {
  const { config } = loaded;
  const table = parseTable(loaded.text);
  const files: Invitation['files'][number][] = [];
  const carry = (source: string, path: string, { isCertificate = false } = {}): string => {
    const content = Buffer.from(readFileBytes(source)).toString('latin1');
    files.push({
      path,
      content: btoa(isCertificate ? certificatesOnly(source, content) : content),
    });
    return path;
  };
  for (const [index, { path, file, use }] of fileSettings(config).entries()) {
    if (use === 'state' || path[0] === 'database') continue;
    const isCertificate = isCertificateSetting(path);
    const name = basename(file).replace(/[^\w.-]/g, '_');
    const isCarried = use === 'input' && (existsSync(file) || !isNextKeySetting(path));
    setAt(
      table,
      path,
      isCarried ? carry(file, `data/files/${index}-${name}`, { isCertificate }) : `data/${name}`,
    );
  }
  for (const [index, ca] of config.ca.entries()) {
    if (loadIfPresent(caPaths(ca), Date.now()) === undefined) throw missingCa(config, ca);
    const { key, cert, root } = localCaPaths(ca);
    // The new node needs its own access to the token.
    if (!isTokenUri(ca.keyFile)) setAt(table, ['ca', index, 'key_file'], carry(ca.keyFile, key));
    setAt(table, ['ca', index, 'cert_file'], carry(ca.certFile, cert, { isCertificate: true }));
    for (const key of CA_OF_THIS_NODE) setAt(table, ['ca', index, key], undefined);
    if (existsSync(ca.rootCertFile)) carry(ca.rootCertFile, root, { isCertificate: true });
  }
  const secret = clusterSecretFile(config);
  const content = portableSecretFile(secret, config.ca);
  if (content !== undefined) files.push({ path: LOCAL_SECRET, content: btoa(content) });
  const logKey = sharedLogKey(config);
  if (logKey !== undefined) carry(logKey, LOCAL_LOG_KEY);
  for (const path of OF_THIS_NODE) setAt(table, path, undefined);
  return { settings: stringify(table), files };
}
