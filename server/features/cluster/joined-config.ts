// Builds the short configuration that `akamu cluster join` writes: an existing node's shared
// settings, combined with this machine's addresses and file paths.
// Invariant: the other node cannot choose paths on this machine, except those of external secrets.

import { stringify } from 'smol-toml';
import { ATTESTATION_FORMATS } from '../../../core/lib/attestation.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import { isLoopback, isWildcard, listenText, parseListenAddress } from '../../../io/address.ts';
import { setAt } from '../../config/edit.ts';
import { portOf } from '../../config/node/checks.ts';
import { CLIENT_LISTENERS } from '../../config/node/client-listeners.ts';
import { SHORT_FILE_HEADER } from '../../config/starter.ts';
import { SECRET_FILE_NAME } from '../ca/settings/cas.ts';
import { LOG_KEY_NAME, withoutLogFiles } from '../issuance-log/settings.ts';
import type { CaLocations, SharedSettings } from './shared-settings.ts';

export interface JoinSettings extends SharedSettings {
  /** The nodes' gossip URLs: the responding node first, then all others. */
  readonly urls: readonly string[];
}

/** The route to the cluster, as observed by the join request. */
export interface JoinRoute {
  /** The URL of the node that was contacted. */
  readonly url: string;
  /** This machine's local address on that connection. */
  readonly ownAddress: string;
}

export interface PathMapping {
  readonly here: string;
  readonly there: string;
}

const CA_FOLDER = 'data/ca';

/** The issuance log key's path on this machine. It is the default, so it needs no setting. */
export const LOCAL_LOG_KEY: string = `${CA_FOLDER}/${LOG_KEY_NAME}`;

/** The cluster secret's path on this machine. It is the default too. */
export const LOCAL_SECRET: string = `${CA_FOLDER}/${SECRET_FILE_NAME}`;

export function localCaPaths({ id, isDefault }: Pick<CaLocations, 'id' | 'isDefault'>) {
  const folder = isDefault ? CA_FOLDER : `${CA_FOLDER}/${id}`;
  return { key: `${folder}/key.pem`, cert: `${folder}/cert.pem`, root: `${folder}/root.pem` };
}

/** The files of each `[attestation]` setting that lists any roots. */
export function attestationRootPaths({ attestationRoots }: SharedSettings) {
  return ATTESTATION_FORMATS.flatMap((format) => {
    const mappings = (attestationRoots[format] ?? []).map((there, index) => {
      return { here: `data/attestation/${format}-${index + 1}.pem`, there };
    });
    return mappings.length === 0 ? [] : [[`${format}_roots`, mappings] as const];
  });
}

/** The `jwks_file` of each `[tokens]` section that has one. */
export function jwksPaths({ jwksFiles }: SharedSettings): ReadonlyMap<string, PathMapping> {
  const mappings = Object.entries(jwksFiles).map(([profile, there], index) => {
    return [profile, { here: `data/tokens/jwks-${index + 1}.json`, there }] as const;
  });
  return new Map(mappings);
}

export function joinedConfig(shared: JoinSettings, route: JoinRoute): string {
  const { settings, cas, urls } = shared;
  const roots = attestationRootPaths(shared).map(([key, mappings]) => [
    key,
    mappings.map(({ here }) => here),
  ]);
  const [self, ...others] = urls;
  const peers = [...new Set([route.url, ...others])];
  const { ca, gossip, ...rest } = withoutLogFiles(settings);
  const listeners = CLIENT_LISTENERS.flatMap((key) => {
    const remote = rest[key];
    return typeof remote === 'string' ? [[key, onThisHost(remote, route.ownAddress)] as const] : [];
  });
  const table = {
    ...rest,
    ...Object.fromEntries(listeners),
    ...(roots.length > 0 && {
      attestation: { ...(rest['attestation'] as JsonObject), ...Object.fromEntries(roots) },
    }),
    gossip: {
      peers,
      existing_cluster: true,
      listen_addr: peerListener(route, self),
      ...(gossip as JsonObject | undefined),
    },
    ca: casHere(ca, cas),
  };
  for (const [profile, { here }] of jwksPaths(shared)) {
    setAt(table, ['tokens', profile, 'jwks_file'], here);
  }
  return `# Created by: akamu cluster join ${route.url}\n${SHORT_FILE_HEADER}\n${stringify(table)}`;
}

/** The gossip listen address: our address facing the cluster, with the port that peers use. */
function peerListener({ url, ownAddress }: JoinRoute, self: string = url): string {
  return listenText(ownAddress, portOf(new URL(self)));
}

/** Replaces an address that is specific to the other host with this machine's. */
function onThisHost(remote: string, ownAddress: string): string {
  const address = parseListenAddress(remote);
  if (address?.kind !== 'tcp' || isWildcard(address.host) || isLoopback(address.host))
    return remote;
  return listenText(ownAddress, String(address.port));
}

function casHere(remote: unknown, cas: readonly CaLocations[]): readonly object[] {
  const settings = (remote ?? []) as readonly JsonObject[];
  return cas.map((ca, index) => {
    const { key, cert } = localCaPaths(ca);
    return { ...settings[index], key_file: key, cert_file: cert };
  });
}
